/**
 * A browser replacement for setTimeout of node:timers/promises. It checks for an abort only after the delay, which is
 * acceptable because the CLI's delays are short.
 */
export async function setTimeout(
  ms: number,
  _value?: undefined,
  options?: { readonly signal?: AbortSignal },
): Promise<void> {
  await new Promise((resolve) => globalThis.setTimeout(resolve, ms));
  options?.signal?.throwIfAborted();
}
