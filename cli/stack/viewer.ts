import type { Whoami } from "../../model/api/responses.ts";
import { type Api, ApiFailure } from "../api/client.ts";

/** Whether the caller gets specs without the values of variables and of drivers' options. */
export async function isViewer(api: Api): Promise<boolean> {
  try {
    return (await api.get<Whoami>("/skein/v1/access/whoami")).Role === "view";
  } catch (error) {
    if (error instanceof ApiFailure && error.status === 404) return false; // Docker's own swarm has no roles.
    throw error;
  }
}
