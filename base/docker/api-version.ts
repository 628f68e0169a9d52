/** API 1.41, of Docker Engine 20.10: the oldest that Skein works with. */
export const engineMinorMin = 41;
/** API 1.52, of Docker Engine 29: the newest whose fields Skein knows. With a newer engine Skein speaks this version. */
const engineMinorMax = 52;

/**
 * The minor version to speak with an engine, by the header Api-Version of its answer to a ping, which names the newest
 * version that it offers. Undefined without that header, because then the engine is not ready.
 */
export function spokenMinor(apiVersion: unknown): number | undefined {
  const [, minor] = /^1\.(\d+)$/.exec(String(apiVersion)) ?? [];
  return minor === undefined ? undefined : Math.min(Number(minor), engineMinorMax);
}
