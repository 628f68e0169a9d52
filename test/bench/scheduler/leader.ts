import { complete } from "../../../base/pausable.ts";
import type { Context } from "../../../manager/control/context.ts";
import { managerFeatures } from "../../../manager/control/test/features.ts";
import { IncrementalPlanner } from "../../../manager/io/leader/planning.ts";
import { type Input, runPlanningCycle } from "../../../manager/io/leader/planning-cycle.ts";
import type { Store } from "../../../manager/io/store.ts";
import { createDraft, type Draft } from "../../../manager/store/draft.ts";
import { apply } from "../../../manager/store/state.ts";
import { type Id, idFromBytes } from "../../../model/shared/id.ts";
import { start } from "./cluster.ts";

export interface Measurement {
  /** How long the cycle blocks the leader's event loop. */
  readonly ms: number;
  /** The cycle's CPU time on this thread, which stays comparable on a busy host. */
  readonly cpuMs: number;
  readonly bytes: number;
}

/**
 * How changes are applied. With "entries", they are encoded as a Raft entry, as on a real leader. With "rows", they are
 * written directly to the store, as in swarmkit's benchmark.
 */
export type ApplyMode = "entries" | "rows";

/** A leader without Raft, which runs planning cycles on a store. */
export class Leader {
  now = start + 60_000;
  wakeAt = 0;
  readonly #store: Store;
  readonly #planning = new IncrementalPlanner();
  readonly #through: ApplyMode;
  #minted = 0;

  constructor(store: Store, through: ApplyMode = "entries") {
    this.#store = store;
    this.#through = through;
  }

  turn(inputs: readonly Input[] = []): Measurement {
    const before = performance.now();
    const cpu = process.threadCpuUsage();
    const bytes = this.#through === "entries" ? this.#takeEntry(inputs) : this.#takeRows();
    this.#planning.markCommitted();
    const { user, system } = process.threadCpuUsage(cpu);
    return { ms: performance.now() - before, cpuMs: (user + system) / 1_000, bytes };
  }

  /** Runs planning cycles without inputs, for as long as the planner requests an immediate follow-up cycle. */
  settle(): readonly Measurement[] {
    const cycles: Measurement[] = [];
    do cycles.push(this.turn());
    while (this.wakeAt <= this.now);
    return cycles;
  }

  /**
   * Plans the changes, encodes them as a Raft entry, and applies them. As on a real leader, the store does not have to
   * decode the entry.
   */
  #takeEntry(inputs: readonly Input[]): number {
    const context = this.#context();
    const plan = (draft: Draft): number => complete(this.#planning.plan(draft, context));
    const rethrow = (error: unknown): never => {
      throw error;
    };
    const { entry, wakeAt } = complete(
      runPlanningCycle(this.#store.state, inputs, {
        context,
        plan,
        quarantine: rethrow,
        onInternalError: rethrow,
      }),
    );
    this.wakeAt = wakeAt;
    if (entry === undefined) return 0;
    this.#store.propose(entry);
    this.#store.apply([{ index: this.#store.state.index + 1, term: 1, data: entry.bytes }]);
    return entry.bytes.length;
  }

  /** Plans and applies the changes without encoding them. */
  #takeRows(): number {
    const { state } = this.#store;
    const draft = createDraft(state);
    this.wakeAt = complete(this.#planning.plan(draft, this.#context()));
    const changes = draft.changes();
    if (changes.length > 0) apply(state, { index: state.index + 1, nowMs: this.now, changes });
    return 0;
  }

  #context(): Context {
    return { now: this.now, mint: this.#mint, voters: [], features: managerFeatures };
  }

  readonly #mint = <Kind extends string>(): Id<Kind> => {
    this.#minted += 1;
    const bytes = new Uint8Array(25);
    new DataView(bytes.buffer).setUint32(21, this.#minted * 2_654_435_761);
    return idFromBytes(bytes);
  };
}
