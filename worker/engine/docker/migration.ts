import { isEngineError } from "../../../base/docker/error.ts";
import type { DockerHttp } from "../../../base/io/docker-client.ts";
import type { NetworkResponse } from "./responses.ts";

/**
 * Removes the network if it is attachable, and returns whether it was removed. Older Skein versions created attachable
 * networks, and this setting can be changed only by recreating the network. The network is kept if any container refers
 * to it. A recreated network would have a new ID, so stopped containers that refer to the old ID could no longer start.
 */
export async function removeIfAttachable(
  http: DockerHttp,
  found: NetworkResponse,
  ownerLabel: string,
  remove: () => Promise<void>,
): Promise<boolean> {
  if (found.Attachable !== true || found.Labels?.[ownerLabel] === undefined) return false;
  const query = { all: "1", limit: "1", filters: JSON.stringify({ network: [found.Name, found.Id] }) };
  const users = (await http.call({ path: "/containers/json", query })) as readonly unknown[]; // The cast matches the Docker API.
  if (users.length > 0) return false;
  try {
    await remove();
    return true;
  } catch (error) {
    if (isEngineError(error, "conflict")) return false;
    throw error;
  }
}
