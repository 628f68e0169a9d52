import { ApiError } from "../api/api.ts";
import { isUnknownRoute } from "./routes.ts";

/**
 * Resolves to undefined if a manager is too old for stack revisions. The status alone does not show that: an invalid
 * deploy can get the same status, and must not be applied service by service instead.
 */
export async function ifRevisionsSupported<Body>(request: Promise<Body>): Promise<Body | undefined> {
  try {
    return await request;
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    const hasOlderPeer = error.status === 501 && error.reason.includes("does not support stack revisions");
    // Older versions reserve unknown routes for admins.
    const isDeniedRoute = error.status === 403 && /\/skein\/v1\/stacks\/.* admin\b/.test(error.reason);
    if (isUnknownRoute(error) || hasOlderPeer || isDeniedRoute) return undefined;
    throw error;
  }
}
