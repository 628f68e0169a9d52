import type { TaskId } from "../../../model/shared/id.ts";
import type { TaskItem } from "../../../model/task/assignment.ts";
import type { CheckResults } from "../../../model/task/checks.ts";
import type { Random } from "../../../raft/test/random.ts";

/** The results of the `ready` and `primary` checks on one node. A task is ready until `shuffle` decides otherwise. */
export class SimulatedChecks {
  readonly #unready = new Set<TaskId>();
  readonly #primaries = new Set<TaskId>();

  /** Also affects the tasks that have yet to start. Any number of a service's tasks may end up as a primary. */
  shuffle(items: readonly TaskItem[], random: Random): void {
    for (const { id } of items.filter(({ checks }) => checks !== undefined)) {
      this.#unready[random.chance(0.2) ? "add" : "delete"](id);
      this.#primaries[random.chance(0.35) ? "add" : "delete"](id);
    }
  }

  /** Makes all tasks ready, and returns the tasks that were not. */
  recover(): readonly TaskId[] {
    const ids = [...this.#unready];
    this.#unready.clear();
    return ids;
  }

  getResults({ id, checks }: TaskItem): CheckResults | undefined {
    return (
      checks && {
        ...(checks.ready && { ready: { isPassing: !this.#unready.has(id), output: "" } }),
        ...(checks.primary && { primary: { isPassing: this.#primaries.has(id), output: "" } }),
      }
    );
  }
}
