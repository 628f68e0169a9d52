/** The oldest supported API version: 1.41 (Docker Engine 20.10). */
export const minEngineApiMinor = 41;
/**
 * The newest API version that Skein implements: 1.52 (Docker Engine 29). Skein also uses this version with newer
 * engines.
 */
const maxEngineApiMinor = 52;

/**
 * Negotiates the API minor version from the Api-Version header of the engine's ping response. Returns undefined if the
 * header is missing, which means that the engine is not ready.
 */
export function negotiateMinorVersion(apiVersion: unknown): number | undefined {
  const [, minor] = /^1\.(\d+)$/.exec(String(apiVersion)) ?? [];
  return minor === undefined ? undefined : Math.min(Number(minor), maxEngineApiMinor);
}
