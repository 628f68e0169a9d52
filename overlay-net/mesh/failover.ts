import type { MonotonicTime } from "../../base/clock.ts";
import { getMinimum } from "../../base/collections.ts";
import type { Assignments, TaskAddress } from "../../model/task/assignment.ts";
import type { DesiredDataPlane } from "../desired-state.ts";
import {
  type Backend,
  createOwnerLookup,
  getAddressKey,
  listBackends,
  withoutBackends,
  withoutDeadBackends,
} from "./backends.ts";
import { type Detours, planDetours, withDetours } from "./detours.ts";
import { silenceMs } from "./liveness.ts";
import { getTaskTag } from "./peer-message.ts";
import type { PeerStates } from "./peer-states.ts";
import { PrimarySelector } from "./primary.ts";

/** An operation on the TCP connections to an address. */
export interface ConnectionAction extends TaskAddress {
  /**
   * - `rebalance` deletes the conntrack entries of unanswered, balanced SYNs, so that the next SYN selects another backend.
   * - `challenge` makes each client send an ACK. The response is a reset if the address is rejected, or if the task no
   *   longer has the connection. A working connection is not affected.
   * - `delete` deletes all conntrack entries, so that another backend resets a client that has missed the challenges.
   * - `demote` challenges only the balanced connections, which the rules reject once the task is not the primary.
   */
  readonly do: "rebalance" | "challenge" | "delete" | "demote";
}

export interface FailoverPlan {
  /** The desired state without the failed backends, and with their addresses in `rejected` or `unresponsive`. */
  readonly desired: DesiredDataPlane;
  /** The actions to run once `desired` has been applied. */
  readonly actions: readonly ConnectionAction[];
  /** The nodes that run current or recently removed backends. */
  readonly backendNodes: ReadonlySet<number>;
  /** The nodes that have just had a backend removed, possibly because they have failed. */
  readonly suspectNodes: ReadonlySet<number>;
  /** The mesh addresses of the current and recently removed backends on lost nodes. */
  readonly lostMeshAddresses: ReadonlySet<string>;
  /** The tags of this node's backends that are down. */
  readonly downTasks: readonly string[];
  /** The tags of this node's primaries. Absent if none of this node's services has a `primary` check. */
  readonly primaries?: readonly string[];
  /** The time at which the plan changes without a new input. */
  readonly wakeAt: MonotonicTime;
}

/** Longer than a task is drained, plus the time until its node is found to be lost. */
const removedBackendMs = 60_000;
/** A challenge can be lost, so it is repeated. A lost address is rejected until the last step. */
const resetSteps = ["challenge", "challenge", "challenge", "delete"] as const;
const demotionSteps = ["demote", "demote", "demote"] as const;
const resetStepMs = 2_000;
/** A node that reconnects within this time of a task's replacement keeps that task's connections. */
const replacedGraceMs = 3_000;

/** The next step for each address key. */
type Progress = ReadonlyMap<string, { readonly step: number; readonly dueAt: MonotonicTime }>;

interface BackendRecord {
  readonly target: TaskAddress;
  readonly nodeIndex: number;
  removedAt: MonotonicTime | undefined;
  state: "up" | "silent" | "down";
  /** Set once the node has been silent. It may have rebooted, without closing its connections. */
  wasSilent: boolean;
}

/**
 * Decides which backends get no new connections, and which lose their open connections. Neither the removal of a
 * backend nor a few seconds of silence reset a connection on their own: a node is also marked as down if only its
 * `skeind` has stopped, and TCP survives a short interruption.
 */
export class BackendFailover {
  readonly #records = new Map<string, BackendRecord>();
  readonly #primarySelector = new PrimarySelector();
  #resets: Progress = new Map();
  #demotions: Progress = new Map();
  #detours: Detours = new Map();
  /** The time at which the connections to each replaced task are reset. */
  #replacedDeadlines = new Map<string, MonotonicTime>();
  readonly #actions: ConnectionAction[] = [];

  plan(received: DesiredDataPlane, assignments: Assignments, peers: PeerStates, now: MonotonicTime): FailoverPlan {
    const findOwner = createOwnerLookup(received, assignments);
    const assigned = this.#primarySelector.select(received, { assignments, peers, findOwner });
    this.#detours = planDetours(assigned, peers);
    this.#demotions = this.#runSteps(demotionSteps, assigned.secondaries ?? [], this.#demotions, now);
    const balanced = listBackends(assigned);
    const proxied = (assigned.proxyBackends ?? []).map((address) => [address, { address }] as const);
    const suspectNodes = this.#updateRecords(new Map([...proxied, ...balanced]), findOwner, now);
    const downTasks = this.#updateStates(balanced, peers, { nodeIndex: assigned.self.slice, assignments });
    // Tasks that are down go first, because a task on a silent node is the better last resort.
    const usable = withoutBackends(withoutDeadBackends(assigned, this.#listKeys("down")), this.#listKeys("silent"));
    const used = usable === assigned ? balanced : listBackends(usable);
    const nodes = new Set([assigned.self, ...assigned.peers].map(({ slice }) => slice));
    const isSilentFor = (ms: number, record: BackendRecord): boolean =>
      !nodes.has(record.nodeIndex) || (this.#getSilenceMs(record, peers.silent) ?? 0) >= ms;
    const lost = [...this.#records].filter(([key, record]) =>
      record.removedAt === undefined
        ? isSilentFor(silenceMs.abandoned, record) && balanced.has(key) && !used.has(key)
        : isSilentFor(silenceMs.lost, record) || (record.wasSilent && findOwner(record.target) === undefined),
    );
    const rejected = this.#advanceResets(
      [...lost.map(([, { target }]) => target), ...this.#listReplaced(assigned, peers, now)],
      assigned.rejected ?? [],
      now,
    );
    // An address can be in only one refusal set, so a former primary must lose its connections first.
    const unresponsive = this.#listUnresponsive(used, rejected).filter(
      (target) =>
        (this.#demotions.get(getAddressKey(target))?.step ?? Number.POSITIVE_INFINITY) >= demotionSteps.length,
    );
    const records = [...this.#records.values()];
    const onLostNodes = records.filter(
      (record) => record.target.networkId === undefined && isSilentFor(silenceMs.lost, record),
    );
    const desired = rejected.length + unresponsive.length === 0 ? usable : { ...usable, rejected, unresponsive };
    return {
      desired: withDetours(desired, this.#detours, peers),
      actions: this.#actions.splice(0),
      backendNodes: new Set(records.map(({ nodeIndex }) => nodeIndex)),
      suspectNodes,
      lostMeshAddresses: new Set(onLostNodes.map(({ target }) => target.address)),
      downTasks,
      ...(this.#primarySelector.isInUse && { primaries: listLocalPrimaries(assignments) }),
      wakeAt: getMinimum([
        ...[...this.#resets.values(), ...this.#demotions.values()].map(({ dueAt }) => dueAt),
        ...[...this.#replacedDeadlines.values()].filter((at) => at > now),
      ]),
    };
  }

  /** A task that a detour reaches does not count as silent. */
  #getSilenceMs({ nodeIndex, target }: BackendRecord, silent: PeerStates["silent"]): number | undefined {
    const hasDetour = target.networkId !== undefined && this.#detours.get(target.networkId)?.has(nodeIndex) === true;
    return hasDetour ? undefined : silent.get(nodeIndex);
  }

  /**
   * Returns the replaced tasks whose grace period has ended. The kernel of a frozen host still responds to probes and
   * keeps connections open, so such a node never becomes silent. A node that was silent gets a new grace period.
   */
  #listReplaced({ peers }: DesiredDataPlane, { silent }: PeerStates, now: MonotonicTime): readonly TaskAddress[] {
    const targets = peers.flatMap(({ slice, replaced = [] }) => (silent.has(slice) ? [] : replaced));
    const previous = this.#replacedDeadlines;
    const getDeadline = (target: TaskAddress): MonotonicTime =>
      previous.get(getAddressKey(target)) ?? now + replacedGraceMs;
    this.#replacedDeadlines = new Map(targets.map((target) => [getAddressKey(target), getDeadline(target)]));
    return targets.filter((target) => getDeadline(target) <= now);
  }

  /** Returns the overlay addresses on silent nodes that are neither used as a last resort nor rejected. */
  #listUnresponsive(used: ReadonlyMap<string, Backend>, rejected: readonly TaskAddress[]): readonly TaskAddress[] {
    const rejectedKeys = new Set(rejected.map(getAddressKey));
    return [...this.#records].flatMap(([key, { state, target }]) =>
      state === "silent" && target.networkId !== undefined && !used.has(key) && !rejectedKeys.has(key) ? target : [],
    );
  }

  /** Returns the nodes of the backends that have been removed since the last call. */
  #updateRecords(
    backends: ReadonlyMap<string, Backend>,
    findOwner: (address: TaskAddress) => number | undefined,
    now: MonotonicTime,
  ): ReadonlySet<number> {
    const suspectNodes = new Set<number>();
    for (const [key, record] of this.#records) {
      if (!backends.has(key) && record.removedAt === undefined) suspectNodes.add(record.nodeIndex);
      record.removedAt = backends.has(key) ? undefined : (record.removedAt ?? now);
      // A reused address must not be rejected. Its new owner resets the old connections.
      const isReused = (findOwner(record.target) ?? record.nodeIndex) !== record.nodeIndex;
      if (isReused && record.wasSilent) this.#actions.push({ ...record.target, do: "challenge" });
      if (isReused || now - (record.removedAt ?? now) >= removedBackendMs) this.#records.delete(key);
    }
    for (const [key, backend] of backends) if (!this.#records.has(key)) this.#addRecord(backend, findOwner(backend));
    return suspectNodes;
  }

  #addRecord({ address, networkId }: Backend, nodeIndex: number | undefined): void {
    if (nodeIndex === undefined) return;
    const target = { address, ...(networkId && { networkId }) };
    this.#records.set(getAddressKey(target), {
      target,
      nodeIndex,
      removedAt: undefined,
      state: "up",
      wasSilent: false,
    });
  }

  /** Returns the tags of the local backends that are down. */
  #updateStates(
    backends: ReadonlyMap<string, Backend>,
    { silent, announcements }: PeerStates,
    local: { readonly nodeIndex: number; readonly assignments: Assignments },
  ): readonly string[] {
    const downTasks = new Set<string>();
    const isDown = (nodeIndex: number, taskId: Backend["taskId"]): boolean => {
      if (taskId === undefined) return false;
      if (nodeIndex !== local.nodeIndex)
        return announcements.get(nodeIndex)?.downTasks.includes(getTaskTag(taskId)) === true;
      // The worker omits the items of terminated tasks.
      const item = local.assignments.get(`task/${taskId}`);
      if (item?.kind === "task" && item.isDown !== true && item.isUnready !== true) return false;
      downTasks.add(getTaskTag(taskId));
      return true;
    };
    for (const [key, record] of this.#records) {
      if (this.#getSilenceMs(record, silent) !== undefined) this.#setState(record, "silent");
      else this.#setState(record, isDown(record.nodeIndex, backends.get(key)?.taskId) ? "down" : "up");
    }
    return [...downTasks].sort();
  }

  #setState(record: BackendRecord, state: BackendRecord["state"]): void {
    if (record.state === state) return;
    // A restarted task may have lost its connections in a reboot that was too short for its node to become silent.
    const wasDown = record.state === "down";
    record.state = state;
    record.wasSilent ||= state === "silent";
    if (record.wasSilent || wasDown)
      this.#actions.push({ ...record.target, do: state === "silent" ? "rebalance" : "challenge" });
  }

  #listKeys(state: BackendRecord["state"]): ReadonlySet<string> {
    return new Set([...this.#records].flatMap(([key, record]) => (record.state === state ? [key] : [])));
  }

  /** Runs the due steps of each reset, and returns the addresses to reject. */
  #advanceResets(
    lost: readonly TaskAddress[],
    fenced: readonly TaskAddress[],
    now: MonotonicTime,
  ): readonly TaskAddress[] {
    this.#resets = this.#runSteps(resetSteps, [...lost, ...fenced], this.#resets, now);
    const unfinished = lost.filter(
      (target) => (this.#resets.get(getAddressKey(target))?.step ?? 0) < resetSteps.length,
    );
    return [...new Map([...fenced, ...unfinished].map((target) => [getAddressKey(target), target])).values()];
  }

  #runSteps(
    steps: readonly ConnectionAction["do"][],
    targets: readonly TaskAddress[],
    previous: Progress,
    now: MonotonicTime,
  ): Progress {
    const unique = new Map(targets.map((target) => [getAddressKey(target), target]));
    return new Map(
      [...unique].map(([key, target]) => {
        const { step, dueAt } = previous.get(key) ?? { step: 0, dueAt: now };
        const action = steps[step];
        if (action === undefined || dueAt > now) return [key, { step, dueAt }];
        this.#actions.push({ ...target, do: action });
        return [key, { step: step + 1, dueAt: step + 1 < steps.length ? now + resetStepMs : Number.POSITIVE_INFINITY }];
      }),
    );
  }
}

function listLocalPrimaries(assignments: Assignments): readonly string[] {
  return [...assignments.values()].flatMap((item) =>
    item.kind === "task" && item.isPrimary ? getTaskTag(item.id) : [],
  );
}
