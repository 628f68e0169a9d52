import { isDeepStrictEqual } from "node:util";
import type { MonotonicTime } from "../../../base/clock.ts";
import { waitCoalesced } from "../../../base/io/coalesced-wait.ts";
import { realClock } from "../../../base/io/real.ts";
import { wait } from "../../../base/io/wait.ts";
import type { NodeDescription } from "../../../model/node/node.ts";
import type { Assignments } from "../../../model/task/assignment.ts";
import type { DesiredDataPlane } from "../../desired-state.ts";
import { BackendFailover, type FailoverPlan } from "../../mesh/failover.ts";
import { LivenessTracker, probeIntervalMs, silenceMs } from "../../mesh/liveness.ts";
import {
  encodeAnnouncement,
  encodeLivenessProbe,
  encodePrimaryReport,
  type PrimaryReport,
} from "../../mesh/peer-message.ts";
import { PeerSocket } from "./peer-socket.ts";

export interface ProberOptions {
  readonly log: (message: string, error?: unknown) => void;
  /** Called when the result of `plan` may have changed. */
  readonly onChange: () => void;
}

export type PeerHealth = Required<Pick<NodeDescription, "unreachablePeers" | "lossyPeers">>;

/** With more peers, a node probes only the nodes of its backends. This is also the limit of each list in a report. */
const maxPeers = 32;
/** An announcement expires, because its sender may stop, or the announcement that replaces it may be lost. */
const announcementMs = { repeat: 1_500, expiry: 15_000 } as const;
/** Until a node has read a report, it keeps sending connections to a former primary. */
const reportPollMs = 500;
/** Shorter delays need a precise timer. */
const minCoalescedMs = 750;

/**
 * Sends liveness probes over the routing mesh, and exchanges the lists of backends that are down. Traffic can then avoid
 * failed nodes and tasks even when there is no leader to update the assignments.
 */
export class Prober {
  readonly #options: ProberOptions;
  readonly #liveness = new LivenessTracker();
  readonly #failover = new BackendFailover();
  readonly #announcements = new Map<
    number,
    { readonly downTasks: readonly string[]; readonly expiresAt: MonotonicTime }
  >();
  readonly #reports = new Map<number, PrimaryReport & { readonly expiresAt: MonotonicTime }>();
  #silent: ReadonlyMap<number, number> = new Map();
  #health: PeerHealth = { unreachablePeers: [], lossyPeers: [] };
  #announced = { tasks: "", at: 0 };
  #reported = { text: "", at: 0 };
  #socket: PeerSocket | undefined;
  #failedRounds = 0;
  #loop = new AbortController();
  #proxyListener: ((addresses: ReadonlySet<string>, isInMinority: boolean) => void) | undefined;
  #healthListener: ((health: PeerHealth) => void) | undefined;

  constructor(options: ProberOptions) {
    this.#options = options;
  }

  get health(): PeerHealth {
    return this.#health;
  }

  onHealth(listener: (health: PeerHealth) => void): void {
    this.#healthListener = listener;
  }

  /** Registers a listener that receives the mesh addresses of the recent backends on lost nodes. */
  onUnresponsiveBackends(listener: (addresses: ReadonlySet<string>, isInMinority: boolean) => void): void {
    this.#proxyListener = listener;
  }

  /** Combines the assigned state with the results of the probes. */
  plan(assigned: DesiredDataPlane, assignments: Assignments): FailoverPlan {
    const peers = { silent: this.#silent, announcements: this.#announcements, reports: this.#reports };
    const plan = this.#failover.plan(assigned, assignments, peers, realClock.monotonic());
    this.#proxyListener?.(plan.lostMeshAddresses, this.#liveness.isInMinority);
    return plan;
  }

  /** Probes the plan's nodes from now on. The mesh must already have the forwarding entries for these nodes. */
  watch(plan: FailoverPlan): void {
    const peers = plan.desired.peers.map(({ slice }) => slice);
    // A faulty node is still probed after its tasks have moved, so that it is reported until it recovers.
    const relevant = new Set([...plan.backendNodes, ...this.#silent.keys(), ...this.#liveness.lossy]);
    const now = realClock.monotonic();
    this.#liveness.watch(new Set(peers.filter((slice) => peers.length <= maxPeers || relevant.has(slice))), now);
    this.#liveness.probeNow(plan.suspectNodes, now);
    this.#loop.abort();
    this.#loop = new AbortController();
    const { signal } = this.#loop;
    this.#run(plan, signal).catch((error: unknown) => {
      if (!signal.aborted) this.#options.log("failed to probe the other nodes", error);
    });
  }

  async stop(): Promise<void> {
    this.#loop.abort();
    await this.#closeSocket();
  }

  async #run(plan: FailoverPlan, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const now = realClock.monotonic();
      const hasPeers = plan.desired.peers.length > 0;
      if (hasPeers) this.#exchange(plan, now);
      this.#reportChanges(plan);
      if (now >= plan.wakeAt) this.#options.onChange();
      if (!hasPeers && plan.wakeAt === Number.POSITIVE_INFINITY) return;
      const pollMs = plan.primaries === undefined ? probeIntervalMs : reportPollMs;
      const delayMs = this.#socket === undefined ? probeIntervalMs : Math.min(this.#liveness.wakeAt - now, pollMs);
      if (plan.wakeAt > now && plan.wakeAt <= now + delayMs) await wait(plan.wakeAt - now + 1, signal);
      else await (delayMs >= minCoalescedMs ? waitCoalesced(delayMs, signal) : wait(Math.max(delayMs, 1), signal));
    }
  }

  #exchange(plan: FailoverPlan, now: MonotonicTime): void {
    try {
      this.#socket ??= new PeerSocket(plan.desired.self);
      this.#receive(this.#socket, now);
      this.#announce(this.#socket, plan, now);
      for (const { nodeIndex, sequence } of this.#liveness.takeDueProbes(now))
        this.#socket.send(nodeIndex, (addresses) => encodeLivenessProbe(addresses, sequence));
      this.#sendReport(this.#socket, plan, now);
      this.#failedRounds = 0;
    } catch (error) {
      // A single failure is normal when mesh0 is recreated.
      this.#failedRounds += 1;
      if (this.#failedRounds === 3) this.#options.log("failed to probe the other nodes; retrying", error);
      void this.#closeSocket();
    }
  }

  #receive(socket: PeerSocket, now: MonotonicTime): void {
    let hasChanged = false;
    for (const message of socket.read()) {
      if ("sequence" in message) this.#liveness.recordResponse(message.nodeIndex, message.sequence);
      else if ("report" in message) {
        const { nodeIndex, report } = message;
        const previous = this.#reports.get(nodeIndex);
        hasChanged ||= !isDeepStrictEqual({ ...report, expiresAt: previous?.expiresAt }, previous);
        this.#reports.set(nodeIndex, { ...report, expiresAt: now + announcementMs.expiry });
      } else {
        const { nodeIndex, downTasks } = message;
        hasChanged ||= !isDeepStrictEqual(downTasks, this.#announcements.get(nodeIndex)?.downTasks ?? []);
        this.#announcements.set(nodeIndex, { downTasks, expiresAt: now + announcementMs.expiry });
      }
    }
    for (const [nodeIndex, { downTasks, expiresAt }] of this.#announcements) {
      if (expiresAt > now) continue;
      this.#announcements.delete(nodeIndex);
      hasChanged ||= downTasks.length > 0;
    }
    for (const [nodeIndex, { expiresAt }] of this.#reports)
      if (expiresAt <= now) hasChanged = this.#reports.delete(nodeIndex);
    if (hasChanged) this.#options.onChange();
  }

  #announce(socket: PeerSocket, { desired, downTasks }: FailoverPlan, now: MonotonicTime): void {
    const tasks = downTasks.join();
    if (tasks === this.#announced.tasks && (tasks === "" || now < this.#announced.at + announcementMs.repeat)) return;
    for (const { slice } of desired.peers) socket.send(slice, (addresses) => encodeAnnouncement(addresses, downTasks));
    this.#announced = { tasks, at: now };
  }

  /** An empty report is repeated too, because it shows that none of this node's tasks is a primary. */
  #sendReport(socket: PeerSocket, { desired, primaries }: FailoverPlan, now: MonotonicTime): void {
    if (primaries === undefined) return;
    const report = { primaries, silentNodes: [...this.#liveness.silent.keys()] };
    const text = JSON.stringify(report);
    if (text === this.#reported.text && now < this.#reported.at + announcementMs.repeat) return;
    for (const { slice } of desired.peers) socket.send(slice, (addresses) => encodePrimaryReport(addresses, report));
    this.#reported = { text, at: now };
  }

  #reportChanges({ desired: { peers }, backendNodes }: FailoverPlan): void {
    const { silent, lossy } = this.#liveness;
    const before = this.#silent;
    if (silent.size + lossy.length + before.size + this.#health.lossyPeers.length === 0) return;
    this.#silent = silent;
    for (const { nodeId, dataPathAddress, slice } of peers) {
      if (silent.has(slice) === before.has(slice) || !backendNodes.has(slice)) continue;
      const event = silent.has(slice)
        ? "is not responding on the routing mesh; routing requests to tasks on other nodes instead"
        : "is responding on the routing mesh again";
      this.#options.log(`node ${nodeId} (${dataPathAddress}) ${event}`);
    }
    if (!isDeepStrictEqual(silent, before)) this.#options.onChange();
    const listIds = (matches: (nodeIndex: number) => boolean): readonly string[] =>
      peers
        .flatMap(({ nodeId, slice }) => (matches(slice) ? [nodeId] : []))
        .sort()
        .slice(0, maxPeers);
    const health = {
      unreachablePeers: listIds((nodeIndex) => (silent.get(nodeIndex) ?? 0) >= silenceMs.unreachable),
      lossyPeers: listIds((nodeIndex) => lossy.includes(nodeIndex)),
    };
    if (isDeepStrictEqual(health, this.#health)) return;
    this.#health = health;
    this.#healthListener?.(health);
  }

  async #closeSocket(): Promise<void> {
    const socket = this.#socket;
    this.#socket = undefined;
    await socket?.close();
  }
}
