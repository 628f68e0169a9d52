import type { Node } from "../../model/api/responses.ts";
import type { Api } from "../api/client.ts";
import { CliFailure } from "../failure.ts";
import { naturalOrder } from "../text/words.ts";

/** The label in which a node advertises its remote API addresses, separated by commas. */
const apiLabel = "skein.api";

/** Returns the managers' remote API addresses (tcp://host:port), preferred address first. Throws if there are none. */
export async function remoteHosts(api: Api): Promise<readonly [string, ...string[]]> {
  const nodes = await api.get<readonly Node[]>("/nodes");
  const listening = nodes
    .filter(({ ManagerStatus, Status }) => ManagerStatus !== undefined && Status.State === "ready")
    .toSorted((left, right) => naturalOrder(left.Description.Hostname ?? "", right.Description.Hostname ?? ""))
    .flatMap(({ Description }) => (Description.Engine?.Labels?.[apiLabel] ?? "").split(","))
    .filter((host) => host !== "");
  // A remote caller already uses a working address, which may belong to a load balancer.
  const own = /^tcp:\/\/(?!localhost|127\.|\[::1\])/.test(api.endpoint) ? [withPort(api.endpoint)] : [];
  const [first, ...others] = new Set([...own, ...listening]);
  if (first !== undefined) return [first, ...others];
  throw new CliFailure(
    "no manager has the remote API enabled: start skeind on a manager with --host tcp://0.0.0.0:2376 " +
      "--tlsverify, or specify the manager address with --host tcp://ADDRESS:PORT",
  );
}

/** Validates a --host value and adds the default port. */
export function parseRemoteHost(text: string): string {
  if (/^tcp:\/\/(?:\[[0-9a-fA-F:]+\]|[\w.-]+)(?::\d{1,5})?$/.test(text)) return withPort(text);
  throw new CliFailure("expected an address such as tcp://manager.example.com:2376");
}

/** Docker contexts have no default port. */
function withPort(host: string): string {
  return /:\d+$/.test(host) ? host : `${host.replace(/\/$/, "")}:2376`;
}
