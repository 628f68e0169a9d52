import type { Clock } from "../../../base/clock.ts";
import { getErrorMessage } from "../../../base/error.ts";
import { realClock } from "../../../base/io/real.ts";
import { withTimeout } from "../../../base/io/with-timeout.ts";
import type { ClockJump } from "../../../model/cluster/clock-jump.ts";
import type { Observation } from "../../../model/cluster/observation.ts";
import { getHostname } from "../../../model/node/description.ts";
import type { Node } from "../../../model/node/node.ts";
import type { NodeClient } from "../../../model/node/query.ts";
import { clockQuery } from "../../../model/parse/node-queries.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import type { RaftNode } from "../../../raft/io/types.ts";
import type { State } from "../../store/state.ts";
import { fetchManagerTime } from "../certificates/manager-time.ts";
import { isHealthy } from "../membership/full-disks.ts";
import type { LoopOptions } from "./loop.ts";

/*
 * The leader's clock dates certificates, backups and every deadline of the cluster. The leader therefore compares it with
 * the other nodes, and transfers leadership if they contradict it. It also records each wrong clock for an alert.
 */

interface ClockMonitorPort {
  readonly self: NodeId;
  readonly clock: Clock;
  readonly raft: Pick<RaftNode, "status" | "transferLeadership">;
  readonly log: LoopOptions["log"];
  readonly signal: AbortSignal;
  view(): State;
  queryClientOf(node: NodeId): NodeClient | undefined;
  observe(observation: Observation): Promise<void>;
}

interface Reading {
  readonly node: Node;
  /** Compared with the leader's clock. */
  readonly aheadMs: number;
}

/**
 * Far above the error of a reading, so that only a clock without time synchronization causes a transfer or an alert.
 */
const toleranceMs = 60_000;
const readTimeoutMs = 2_000;
const transferTimeoutMs = 5_000;
const minIntervalMs = 15_000;
/** Limits the queries in a large cluster. */
const intervalPerNodeMs = 200;

export class ClockMonitor {
  readonly #port: ClockMonitorPort;
  #dueAt = Number.NEGATIVE_INFINITY;

  constructor(port: ClockMonitorPort) {
    this.#port = port;
  }

  /** Compares all clocks in the background, if that is due. */
  check({ hasJumped = false } = {}): void {
    const { clock, log, signal, view } = this.#port;
    const count = view().count("node");
    if (count < 2 || (!hasJumped && clock.monotonic() < this.#dueAt)) return;
    this.#dueAt = clock.monotonic() + Math.max(minIntervalMs, count * intervalPerNodeMs);
    this.#compareAll().catch((error: unknown) => {
      if (!signal.aborted) log("failed to compare the clocks", { error: getErrorMessage(error) });
    });
  }

  /**
   * Call this before the leader acts on a jump of its clock. Resolves as soon as another manager confirms the time, so
   * that a failed manager does not delay a new leader. Otherwise, the leadership may have moved. Never rejects.
   */
  async confirmOwnClock(): Promise<void> {
    const { self, view } = this.#port;
    const managers = [...view().nodes()].filter(({ id, manager }) => id !== self && manager !== undefined);
    const readings: Reading[] = [];
    const { promise: confirmed, resolve } = Promise.withResolvers<void>();
    const reads = managers.map(async (node) => {
      const reading = await this.#read(node);
      if (reading !== undefined) readings.push(reading);
      if (reading !== undefined && agree(reading.aheadMs, 0)) resolve();
    });
    await Promise.race([confirmed, Promise.all(reads)]);
    await this.#transferIfContradicted(readings);
  }

  async #compareAll(): Promise<void> {
    const { self, view, observe } = this.#port;
    const nodes = [...view().nodes()];
    const readings = (await Promise.all(nodes.map((node) => this.#read(node)))).flatMap((reading) => reading ?? []);
    await this.#transferIfContradicted(readings.filter(({ node }) => node.id !== self && node.manager !== undefined));
    const reference = findReference(readings, view().cluster()?.clockJumps ?? []);
    if (reference === undefined || readings.length < 2) return;
    const changes = readings.flatMap(({ node: { id: nodeId }, aheadMs: aheadOfLeaderMs }): readonly Observation[] => {
      const [aheadMs, stored] = [Math.round(aheadOfLeaderMs - reference.aheadMs), view().node(nodeId)?.clockSkew];
      // A clock near the limit must not raise and resolve the alert again and again.
      if (stored !== undefined && Math.abs(aheadMs) < toleranceMs / 2) return [{ kind: "clockSkew", nodeId }];
      if (agree(aheadMs, stored?.aheadMs ?? 0)) return [];
      return [{ kind: "clockSkew", nodeId, skew: { aheadMs, reference: getHostname(reference.node) } }];
    });
    await Promise.all(changes.map(observe));
  }

  /** Two other managers must agree with each other, because nothing shows which of two clocks is wrong. */
  async #transferIfContradicted(others: readonly Reading[]): Promise<void> {
    const { raft, log, signal } = this.#port;
    if (others.some(({ aheadMs }) => agree(aheadMs, 0))) return;
    const voters = raft.status().members.filter((member) => !member.learner && isHealthy(member));
    const successor = others.find(
      ({ node, aheadMs }) =>
        voters.some(({ id }) => id === node.manager?.raftId) &&
        others.some((other) => other.node !== node && agree(other.aheadMs, aheadMs)),
    );
    if (successor === undefined || signal.aborted) return;
    const fields = { to: getHostname(successor.node), aheadMs: -Math.round(successor.aheadMs) };
    log("transferring leadership, because this host's clock differs from the other managers' clocks", fields, "warn");
    // The next comparison tries again after a failure.
    await raft
      .transferLeadership(successor.node.manager?.raftId, { signal: AbortSignal.timeout(transferTimeoutMs) })
      .catch((error: unknown) => log("failed to transfer leadership", { error: getErrorMessage(error) }, "warn"));
  }

  /** Returns undefined if the node does not respond in time. */
  async #read(node: Node): Promise<Reading | undefined> {
    const { self, clock, signal } = this.#port;
    if (node.id === self) return { node, aheadMs: 0 };
    const startedAt = clock.monotonic();
    const aheadMs = await withTimeout(readTimeoutMs, signal, (until) => this.#measure(node, until)).catch(
      () => undefined,
    );
    // After a pause of this process, the response is older than it seems.
    return aheadMs === undefined || clock.monotonic() - startedAt > toleranceMs / 4 ? undefined : { node, aheadMs };
  }

  /** A manager has no session yet after an election, and can open none if a wrong clock makes certificates invalid. */
  async #measure({ id, manager }: Node, signal: AbortSignal): Promise<number | undefined> {
    const { clock, queryClientOf } = this.#port;
    const client = queryClientOf(id);
    if (clockQuery.isSupportedBy(client)) return (await clockQuery.send(client, null, signal)).now - clock.now();
    const time = manager && (await fetchManagerTime(manager.address, { signal, timeoutMs: readTimeoutMs }));
    return time === undefined ? undefined : time - realClock.now();
  }
}

function agree(leftMs: number, rightMs: number): boolean {
  return Math.abs(leftMs - rightMs) <= toleranceMs;
}

/** Returns the median clock. Of two candidates, the leader's clock is right, unless a jump explains the difference. */
function findReference(readings: readonly Reading[], jumps: readonly ClockJump[]): Reading | undefined {
  const sorted = readings.toSorted((left, right) => left.aheadMs - right.aheadMs);
  const middle = sorted.slice(Math.floor((sorted.length - 1) / 2), Math.floor(sorted.length / 2) + 1);
  return (
    middle.find(({ aheadMs }) => jumps.some(({ byMs }) => agree(aheadMs, -byMs))) ??
    middle.sort((left, right) => Math.abs(left.aheadMs) - Math.abs(right.aheadMs))[0]
  );
}
