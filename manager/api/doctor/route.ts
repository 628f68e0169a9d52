import type { Clock, Random } from "../../../base/clock.ts";
import { isIpAddress } from "../../../base/ip/address.ts";
import type { View } from "../../../model/cluster/view.ts";
import type { Destination } from "../../../model/network/doctor.ts";
import { splitHostPort } from "../../../model/network/host-port.ts";
import type { Node } from "../../../model/node/node.ts";
import { list, objectSchema, readDocument, text } from "../../../model/parse/schema.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import type { ManagerBackend } from "../backend.ts";
import { type ApiResponse, type Call, type ClusterRoute, json } from "../call.ts";
import { readJson } from "../http/body.ts";
import { findNode } from "../rows.ts";

const body = objectSchema({ Nodes: list(text), Egress: text }, { defaults: {} });

/** `POST /skein/v1/doctor`: runs network tests on the nodes and reports the problems found. */
export function doctorRoutes(clock: Clock, random: Random): readonly ClusterRoute[] {
  // Runs are serialized, because a node can take part in only one run at a time.
  let previousRun: Promise<unknown> = Promise.resolve();
  const handle = async (manager: ManagerBackend, call: Call): Promise<ApiResponse> => {
    const { Nodes = [], Egress } = call.body.length === 0 ? {} : readDocument(body, readJson(call));
    const egress = Egress === undefined ? undefined : parseDestination(Egress);
    const nodes = selectNodes(manager.view(), Nodes);
    const { runDoctor: examine } = await import("./run.ts");
    const report = previousRun.then(() => examine(nodes, { manager, egress, clock, random, signal: call.signal }));
    previousRun = report.catch(() => undefined); // Ignore the error here. The caller of this run receives the error through `report`.
    return json(200, await report);
  };
  // `streams` disables the request timeout, because testing a large swarm can take longer. Each step has its own
  // timeout.
  return [{ method: "POST", path: "/skein/v1/doctor", role: "admin", streams: true, handle }];
}

/**
 * Selects the nodes to test. If only one node is requested, the managers are added, so that the node has peers to test
 * against.
 */
function selectNodes(view: View, names: readonly string[]): readonly Node[] {
  const ids = new Set(names.map((name) => findNode(view, name).id));
  return [...view.nodes()].filter(({ id, manager }) => ids.size === 0 || ids.has(id) || (ids.size === 1 && manager));
}

function parseDestination(input: string): Destination {
  const { host, port = 0 } = splitHostPort(input);
  if ((/^[\w.-]{1,253}$/.test(host) || isIpAddress(host)) && port >= 1 && port <= 65_535) return { host, port };
  const reason = `invalid Egress ${JSON.stringify(input)}: use HOST:PORT, where HOST is a DNS name, an IPv4 address, or an IPv6 address in brackets`;
  throw new SkeinError("BAD_REQUEST", { reason });
}
