import { assert, assertPresent } from "../../../base/assert.ts";
import { type Instant, never } from "../../../base/clock.ts";
import type { SwarmSpec } from "../../../model/cluster/cluster.ts";
import type { Command, CommandResult } from "../../../model/cluster/command.ts";
import type { Observation } from "../../../model/cluster/observation.ts";
import type { Change } from "../../../model/cluster/view.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { asId, type Id, type NodeId } from "../../../model/shared/id.ts";
import type { Voter } from "../../control/context.ts";
import { execute } from "../../control/control.ts";
import { observe } from "../../control/observe.ts";
import { managerFeatures } from "../../control/test/features.ts";
import { decodeEntry, encodeEntry } from "../../store/codec.ts";
import { createDraft, mergeDraft } from "../../store/draft.ts";
import { migrateState } from "../../store/migration/state.ts";
import type { IndexedView } from "../../store/reads.ts";
import { captureSnapshot, restoreSnapshot } from "../../store/snapshot.ts";
import { type AppliedChange, apply, createState, type State } from "../../store/state.ts";
import type { ClusterIndex } from "../index/cluster-index.ts";
import { PlanCache } from "../index/plan-cache.ts";
import { plan } from "../plan.ts";

export interface CycleResult {
  readonly changes: readonly AppliedChange[];
  readonly results: readonly (CommandResult | SkeinError)[];
}

export interface TestLeaderOptions {
  /** For services with more tasks than this, only the changed slots are reconciled. */
  readonly fullReconcileMaxTasks?: number;
  /** If true, every cycle is planned twice, and the first plan is undone. */
  readonly rehearse?: boolean;
  /** The host networks of the first manager (see NodeDescription). */
  readonly networks?: readonly string[];
  /** Wraps the view through which planning cycles read the committed state. */
  readonly wrapView?: (state: State) => IndexedView;
  /**
   * Called after each cycle with two versions of its changes: the originals, and the result of encoding and decoding
   * them as a Raft entry.
   */
  readonly compare?: (decided: readonly Change[], read: readonly Change[]) => void;
}

/**
 * A leader without a network: the real store, commands and planner, with simulated time and IDs. Every entry is encoded
 * and decoded.
 */
export class TestLeader {
  now: Instant = 1_000_000;
  state: State = createState();
  wakeAt: Instant = never;
  /** Called after every entry. */
  onApplied: (changes: readonly AppliedChange[]) => void = () => undefined;
  /** The size in bytes of the largest entry so far. */
  largestEntry = 0;
  readonly #options: TestLeaderOptions;
  #cache: PlanCache;
  #mintedIdCount = 0;

  constructor(options: TestLeaderOptions = {}) {
    this.#options = options;
    this.#cache = this.#createCache();
    this.mustRun({
      kind: "seedCluster",
      clusterId: this.mint(),
      spec: swarmSpec,
      rootCa: { certificate: "", key: "" },
      joinTokens: { worker: "", manager: "" },
      defaultAddressPool: ["10.0.0.0/8"],
      subnetSize: 24,
      dataPathPort: 4789,
      node: { ...joinCommand("m1", "manager", options.networks), manager: { raftId: 1, address: "m1" } },
    });
    this.observe({ kind: "nodeStatus", nodeId: asId("m1"), state: "ready", message: "", address: "192.168.0.1" });
  }

  /** Runs one planning cycle with all inputs. Its entry is applied immediately, as if Raft had committed it. */
  turn(commands: readonly Command[], observations: readonly Observation[] = []): CycleResult {
    if (this.#options.rehearse === true) this.#planAndUndo(commands, observations);
    const { draft, results } = this.#decide(commands, observations);
    return { changes: this.#commit(draft.changes()), results };
  }

  /** Plans a cycle and then undoes the plan. A real leader does the same when the Raft entry is too large. */
  #planAndUndo(commands: readonly Command[], observations: readonly Observation[]): void {
    const [mintedIdCount, wakeAt] = [this.#mintedIdCount, this.wakeAt];
    this.#decide(commands, observations);
    this.#cache.undo();
    this.#mintedIdCount = mintedIdCount;
    this.wakeAt = wakeAt;
  }

  #decide(commands: readonly Command[], observations: readonly Observation[]) {
    const draft = createDraft(this.#options.wrapView?.(this.state) ?? this.state);
    const context = { now: this.now, mint: this.mint, voters: this.#voters(), features: managerFeatures };
    const results = commands.map((command) => {
      const sub = createDraft(draft);
      try {
        const result = execute(sub, command, context);
        mergeDraft(draft, sub);
        return result;
      } catch (error) {
        if (error instanceof SkeinError) return error;
        throw error;
      }
    });
    for (const observation of observations) observe(draft, observation, context);
    const dirty = { services: new Set<never>(), nodes: new Set<never>() };
    this.wakeAt = plan(draft, { now: this.now, mint: this.mint, dirty, cache: this.#cache }).wakeAt;
    return { draft, results };
  }

  /** Simulates a leader change: restores the state from a snapshot and starts with an empty cache. */
  changeLeader(): CycleResult {
    const restoreSink = restoreSnapshot();
    for (const chunk of captureSnapshot(this.state)) restoreSink.push(chunk);
    this.state = restoreSink.finish(this.state.index);
    this.#cache = this.#createCache();
    const draft = createDraft(this.state);
    migrateState(draft, this.now);
    const options = { now: this.now, mint: this.mint, dirty: "everything", cache: this.#cache } as const;
    this.wakeAt = plan(draft, options).wakeAt;
    return { changes: this.#commit(draft.changes()), results: [] };
  }

  observe(...observations: readonly Observation[]): CycleResult {
    return this.turn([], observations);
  }

  /** Runs a command that must succeed. */
  mustRun(command: Command): CycleResult {
    const turn = this.turn([command]);
    const [result] = turn.results;
    if (result instanceof SkeinError) throw result;
    return turn;
  }

  /**
   * Replans everything from the committed state, with an empty cache. In a converged cluster, this must produce no
   * changes.
   */
  replan(): readonly Change[] {
    const draft = createDraft(this.state);
    plan(draft, { now: this.now, mint: this.mint, dirty: "everything", cache: new PlanCache() });
    return draft.changes();
  }

  readonly mint = <Kind extends string>(): Id<Kind> => {
    this.#mintedIdCount += 1;
    return asId(`id${this.#mintedIdCount}`);
  };

  /** The leader's index after the last cycle. */
  get clusterIndex(): ClusterIndex {
    return this.#cache.begin(createDraft(this.state));
  }

  #createCache(): PlanCache {
    const { fullReconcileMaxTasks } = this.#options;
    return new PlanCache(fullReconcileMaxTasks === undefined ? {} : { fullReconcileMaxTasks });
  }

  #voters(): readonly Voter[] {
    return [...this.state.nodes()].flatMap(({ manager, status }) =>
      manager === undefined ? [] : [{ id: manager.raftId, reachable: status.state === "ready" }],
    );
  }

  #commit(changes: readonly Change[]): readonly AppliedChange[] {
    if (changes.length === 0) return [];
    const bytes = encodeEntry(this.now, changes);
    this.largestEntry = Math.max(this.largestEntry, bytes.length);
    const entry = decodeEntry(bytes);
    assert(entry.nowMs === this.now, "the log entry must have the planning cycle's timestamp");
    this.#options.compare?.(changes, entry.changes);
    // Like a real leader, apply the original objects rather than the decoded copies.
    const applied = apply(this.state, { index: this.state.index + 1, nowMs: this.now, changes });
    this.onApplied(applied);
    return applied;
  }
}

export function joinCommand(
  name: string,
  role: "worker" | "manager",
  networks: readonly string[] = [],
): Command & { kind: "joinNode" } {
  return {
    kind: "joinNode",
    nodeId: asId<"node">(name),
    role,
    availability: "active",
    dataPathAddress: `192.168.${name.startsWith("m") ? 0 : 1}.${name.replace(/\D/g, "")}`,
    description: {
      hostname: name,
      architecture: "x86_64",
      os: "linux",
      nanoCpus: 4e9,
      memoryBytes: 8 * 2 ** 30,
      engineVersion: "20.10",
      engineLabels: {},
      plugins: [],
      networks,
    },
  };
}

/** Returns the version that an update must specify. */
export function getVersion(state: State, table: "service" | "node" | "cluster", id: string): number {
  return assertPresent(state.get(table, id), `${table} ${id}`).meta.version;
}

export function nodeStatus(nodeId: NodeId, state: "ready" | "down" | "unknown", message = ""): Observation {
  return { kind: "nodeStatus", nodeId, state, message };
}

const swarmSpec: SwarmSpec = {
  Name: "default",
  Labels: {},
  Orchestration: { TaskHistoryRetentionLimit: 5 },
  Raft: { SnapshotInterval: 1, KeepOldSnapshots: 0, LogEntriesForSlowFollowers: 1, ElectionTick: 10, HeartbeatTick: 1 },
  Dispatcher: { HeartbeatPeriod: 1e9 },
  CAConfig: { NodeCertExpiry: 90 * 24 * 3600e9 },
  TaskDefaults: {},
  EncryptionConfig: { AutoLockManagers: false },
};
