import { type Instant, never } from "../../base/clock.ts";
import { complete } from "../../base/pausable.ts";
import { Assigner } from "../../manager/assign/assigner.ts";
import { managerFeatures } from "../../manager/control/test/features.ts";
import { IncrementalPlanner } from "../../manager/io/leader/planning.ts";
import { type Input, runPlanningCycle } from "../../manager/io/leader/planning-cycle.ts";
import type { TestLeader } from "../../manager/plan/scenario/leader.ts";
import { type AppliedChange, apply, restoreState, type State } from "../../manager/store/state.ts";
import type { Command } from "../../model/cluster/command.ts";
import type { Observation } from "../../model/cluster/observation.ts";
import type { Change, TableName } from "../../model/cluster/view.ts";
import { SkeinError } from "../../model/shared/error.ts";
import { asId, type Id } from "../../model/shared/id.ts";

/**
 * Returns all stored objects (rows) of a test cluster. Tests use them to simulate the state that an older version left
 * behind.
 */
export function getRows({ state }: Pick<TestLeader, "state">): Change[] {
  return state.tableNames.flatMap((table) =>
    [...state.all(table)].map((row) => ({ table, id: row.id, row }) as Change),
  ); // The cast is safe because the row comes from this table.
}

/** Overwrites fields of one row, ignoring their types. */
export function withCorruptRow(rows: readonly Change[], table: TableName, id: string, part: object): readonly Change[] {
  return rows.map((change) =>
    change.table === table && change.id === id ? ({ ...change, row: mergeDeep(change.row, part) } as Change) : change,
  );
}

function mergeDeep(value: unknown, part: unknown): unknown {
  if (typeof part !== "object" || part === null || Array.isArray(part)) return part;
  const old = typeof value === "object" && value !== null ? value : {};
  const changed = Object.entries(part).map(([key, item]) => [key, mergeDeep(Reflect.get(old, key), item)]);
  return { ...old, ...Object.fromEntries(changed) };
}

/** A leader that takes over the given cluster state. It runs planning cycles and computes the workers' assignments. */
export class Leader {
  readonly state: State;
  now: Instant;
  wakeAt: Instant = 0;
  readonly log: string[] = [];
  readonly assigner: Assigner;
  readonly #planning = new IncrementalPlanner();
  #minted = 0;

  constructor(rows: readonly Change[], now: Instant) {
    this.state = restoreState(rows, 1_000_000);
    this.now = now;
    this.assigner = new Assigner(
      () => this.state,
      managerFeatures,
      (error) => this.log.push(error.message),
    );
  }

  /** Runs a command, and throws if it is rejected. */
  mustRun(command: Command): void {
    const [outcome] = this.turn([{ kind: "command", command }]);
    if (outcome?.kind === "refused") throw outcome.error;
  }

  getRejection(command: Command): string | undefined {
    const [outcome] = this.turn([{ kind: "command", command }]);
    return outcome?.kind === "refused"
      ? new SkeinError("UNKNOWN", { reason: outcome.error.message }).message
      : undefined;
  }

  observe(...observations: readonly Observation[]): void {
    this.turn(observations.map((observation) => ({ kind: "observation", observation })));
  }

  turn(inputs: readonly Input[] = []) {
    this.now += 1;
    const context = { now: this.now, mint: this.#mint, voters: [], features: managerFeatures };
    const { outcomes, entry, wakeAt } = complete(
      runPlanningCycle(this.state, inputs, {
        context,
        plan: (draft) => this.#planning.plan(draft, context),
        quarantine: (error) => this.log.push(...this.#planning.quarantine(error, this.now)),
        onInternalError: ({ message }) => this.log.push(message),
      }),
    );
    this.#planning.markCommitted();
    this.wakeAt = wakeAt;
    if (entry !== undefined) this.#updateAssignments(apply(this.state, { index: this.state.index + 1, ...entry }));
    return outcomes;
  }

  /** Runs all planning cycles that the planner requests within `untilMs`. Returns the number of cycles. */
  runUntilIdle(untilMs = 0): number {
    const until = this.now + untilMs;
    let cycles = 0;
    for (; this.wakeAt !== never && this.wakeAt <= until && cycles < 1_000; cycles += 1) {
      this.now = Math.max(this.now, this.wakeAt);
      this.turn();
    }
    return cycles;
  }

  #updateAssignments(changes: readonly AppliedChange[]): void {
    this.assigner.onCommit(changes);
    for (const { id } of this.state.nodes()) this.assigner.getAssignments(id);
  }

  readonly #mint = <Kind extends string>(): Id<Kind> => {
    this.#minted += 1;
    return asId(`new${this.#minted}`);
  };
}
