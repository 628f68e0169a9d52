import { delay } from "../data/delay.ts";

/** A browser replacement for setTimeout of node:timers/promises. */
export function setTimeout(ms: number, _value?: undefined, options?: { readonly signal?: AbortSignal }): Promise<void> {
  return delay(ms, options?.signal);
}
