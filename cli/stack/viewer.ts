import { type Api, ignoreNotFound } from "../../client/api/api.ts";
import type { Whoami } from "../../model/api/responses.ts";

/** Returns undefined if the daemon is Docker Swarm, which has no roles. */
export function findCaller(api: Api): Promise<Whoami | undefined> {
  return ignoreNotFound(api.get("/skein/v1/access/whoami"));
}

/** Whether the caller has the `view` role. That role cannot see environment variable values or driver options. */
export async function isViewer(api: Api): Promise<boolean> {
  return (await findCaller(api))?.Role === "view";
}
