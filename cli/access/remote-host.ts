import type { Node } from "../../model/api/responses.ts";
import type { Api } from "../api/client.ts";
import { CliFailure } from "../failure.ts";
import { naturalOrder } from "../text/words.ts";

/** The label in which a node says at which addresses it serves the API to others, separated by commas. */
const apiLabel = "skein.api";

/** Where somebody on another machine reaches the managers: tcp://host:port, the best first. Throws if nowhere. */
export async function remoteHosts(api: Api): Promise<readonly [string, ...string[]]> {
  const nodes = await api.get<readonly Node[]>("/nodes");
  const listening = nodes
    .filter(({ ManagerStatus, Status }) => ManagerStatus !== undefined && Status.State === "ready")
    .toSorted((left, right) => naturalOrder(left.Description.Hostname ?? "", right.Description.Hostname ?? ""))
    .flatMap(({ Description }) => (Description.Engine?.Labels?.[apiLabel] ?? "").split(","))
    .filter((host) => host !== "");
  // Who comes over the network knows an address that works, perhaps that of a load balancer.
  const own = /^tcp:\/\/(?!localhost|127\.|\[::1\])/.test(api.endpoint) ? [withPort(api.endpoint)] : [];
  const [first, ...others] = new Set([...own, ...listening]);
  if (first !== undefined) return [first, ...others];
  throw new CliFailure(
    "no manager listens for clients on other machines: start skeind there with --host tcp://0.0.0.0:2376 " +
      "--tlsverify, or name the address to connect to with --host tcp://ADDRESS:PORT",
  );
}

/** Checks an address that a user gives. */
export function parseRemoteHost(text: string): string {
  if (/^tcp:\/\/(?:\[[0-9a-fA-F:]+\]|[\w.-]+)(?::\d{1,5})?$/.test(text)) return withPort(text);
  throw new CliFailure("write it as tcp://manager.example.com:2376");
}

/** Docker contexts have no default port. */
function withPort(host: string): string {
  return /:\d+$/.test(host) ? host : `${host.replace(/\/$/, "")}:2376`;
}
