import type { Info } from "../../model/api/responses.ts";
import type { Api } from "../api/client.ts";
import { CliFailure } from "../failure.ts";

/** The node's name for the API: `self` is the node that answers. */
export async function nodeReference(api: Api, name: string): Promise<string> {
  if (name !== "self") return name;
  const info = await api.get<Info>("/info");
  if (info.Swarm.NodeID !== "") return info.Swarm.NodeID;
  throw new CliFailure("this node is not part of a swarm, so there is no node 'self'");
}
