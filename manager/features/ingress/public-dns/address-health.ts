import { getFamily } from "../../../../base/ip/address.ts";
import { getPublicAddresses } from "../../../../model/http/public-address.ts";
import type { AddressStatus } from "../../../../model/http/public-dns.ts";
import { getConditions } from "../../../../model/node/condition.ts";
import { isDownOrLocked, type Node } from "../../../../model/node/node.ts";
import type { NodeId } from "../../../../model/shared/id.ts";
import type { Targets } from "./targets.ts";

/** A response from any server other than a Skein proxy counts as `failed`. */
export type ProbeOutcome = "ok" | "out-of-service" | "failed";

interface ProbeHistory {
  readonly outcome: ProbeOutcome;
  readonly failures: number;
  readonly hasResponded: boolean;
}

type Evaluation = Omit<AddressStatus, "address">;

const maxFailures = 3;
/** Resolvers cache an address, so an address that keeps failing and recovering must not return to DNS at once. */
const stableAfterMs = 60_000;
const healthOrder: readonly AddressStatus["health"][] = ["stable", "serving", "uncertain", "failed"];

/** Combines one leader's probes with the nodes' reports. A new leader starts again, because its network differs. */
export class AddressHealth {
  readonly #leaderId: NodeId;
  #histories: ReadonlyMap<string, ProbeHistory> = new Map();
  /** The number of consecutive rounds in which each node was down or had a failed proxy. */
  #faultRounds: ReadonlyMap<NodeId, number> = new Map();
  #healthySince: ReadonlyMap<string, number> = new Map();

  constructor(leaderId: NodeId) {
    this.#leaderId = leaderId;
  }

  /** Records one round of probes. `now` is a monotonic time. `unreachablePeers` is the leader's own report. */
  update(
    targets: Targets,
    outcomes: ReadonlyMap<string, ProbeOutcome>,
    now: number,
    unreachablePeers: readonly string[],
  ): readonly AddressStatus[] {
    this.#histories = new Map(
      [...outcomes].map(([address, outcome]) => [address, extendHistory(this.#histories.get(address), outcome)]),
    );
    const faultyNodes = [...targets.values()].flat().filter((node) => describeFault(node) !== undefined);
    this.#faultRounds = new Map(faultyNodes.map(({ id }) => [id, (this.#faultRounds.get(id) ?? 0) + 1]));
    const healthySince = new Map<string, number>();
    const statuses = [...targets].map(([address, nodes]): AddressStatus => {
      const best = nodes
        .map((node) => this.#evaluate(node, address, unreachablePeers))
        .reduce((left, right) => (healthOrder.indexOf(right.health) < healthOrder.indexOf(left.health) ? right : left));
      const status = { address, ...best, ...(outcomes.get(address) === "ok" && { isVerified: true as const }) };
      if (best.health !== "stable") return status;
      const since = this.#healthySince.get(address) ?? now;
      healthySince.set(address, since);
      return now - since >= stableAfterMs ? status : { ...status, health: "serving" };
    });
    this.#healthySince = healthySince;
    return statuses;
  }

  #evaluate(node: Node, address: string, unreachablePeers: readonly string[]): Evaluation {
    const isUnknown = node.status.state === "unknown";
    if (!isUnknown && node.spec.Availability === "drain") return { health: "failed", reason: "the node is drained" };
    const own = this.#histories.get(address);
    if (own === undefined)
      return { health: "uncertain", reason: "the address is probed once the cluster has an HTTP route" };
    if (isUnknown) return { health: "uncertain", reason: "the node has not reconnected to the leader yet" };
    if (getConditions(node).some(({ kind }) => kind === "no-data-path"))
      return { health: "failed", reason: "the node has no data path to the other nodes" };
    // Its proxy may respond on a public interface, but cannot reach other nodes. The kernel answers the mesh probes, so
    // they still succeed if only skeind has stopped.
    if (
      (this.#faultRounds.get(node.id) ?? 0) >= maxFailures &&
      node.status.state === "down" &&
      unreachablePeers.includes(node.id)
    )
      return { health: "failed", reason: "the node is cut off from the cluster's network" };
    if (own.hasResponded || this.#canProbe(node, address)) return evaluateProbes(node, own);
    const sibling = getPublicAddresses(node)
      .map((other) => this.#histories.get(other))
      .find((history) => history?.hasResponded);
    if (sibling !== undefined) return evaluateProbes(node, sibling);
    // Without probes, only its duration distinguishes a failure from a restart of skeind.
    const failures = this.#faultRounds.get(node.id);
    if (failures !== undefined) return evaluateProbes(node, { ...own, failures });
    if (own.failures < maxFailures) return evaluateProbes(node, own);
    return {
      health: "stable",
      reason: "unverified: the leader cannot reach the address, but the node reports a running proxy",
    };
  }

  /**
   * Whether an address that has never responded is at fault. The leader may lack IPv6, and NAT may keep it from
   * reaching its own address or all addresses.
   */
  #canProbe({ id }: Node, address: string): boolean {
    return (
      id !== this.#leaderId &&
      [...this.#histories].some(([other, { hasResponded }]) => hasResponded && getFamily(other) === getFamily(address))
    );
  }
}

function extendHistory(before: ProbeHistory | undefined, outcome: ProbeOutcome): ProbeHistory {
  if (outcome !== "failed") return { outcome, failures: 0, hasResponded: true };
  return { outcome, failures: (before?.failures ?? 0) + 1, hasResponded: before?.hasResponded ?? false };
}

function evaluateProbes(node: Node, { outcome, failures }: ProbeHistory): Evaluation {
  const fault = describeFault(node);
  if (outcome === "out-of-service") return { health: "failed", reason: "the proxy responds with status 503" };
  // HAProxy outlives skeind, so a node that is down may still serve.
  if (outcome === "ok")
    return fault === undefined
      ? { health: "stable" }
      : { health: "serving", reason: `${fault}, but the address responds` };
  if (failures < maxFailures) return { health: "uncertain", reason: "the last probe failed" };
  if (fault !== undefined) return { health: "failed", reason: fault };
  // The leader's own network may be at fault.
  return { health: "uncertain", reason: "the leader cannot reach the proxy on port 80 or 443", isUnreachable: true };
}

function describeFault(node: Node): string | undefined {
  if (isDownOrLocked(node)) return `the node is ${node.status.state === "down" ? "down" : "locked"}`;
  return node.description?.proxy?.error === undefined ? undefined : "the node reports a failed proxy";
}
