/** An abort is noticed when the time is over: the command's pauses are short. */
export async function setTimeout(
  ms: number,
  _value?: undefined,
  options?: { readonly signal?: AbortSignal },
): Promise<void> {
  await new Promise((resolve) => globalThis.setTimeout(resolve, ms));
  options?.signal?.throwIfAborted();
}
