import type { Instant } from "../../base/clock.ts";
import type { NodeId } from "../shared/id.ts";

/** Marks the tasks of a member whose node is faulty. manager/plan/reconcile/withdrawal.ts has the rules. */
export interface Withdrawal {
  /**
   * - `faulty`: the task stops, or stays pending.
   * - `recovering`: the fault has ended, and the task stays pending until the node has proven to be stable.
   * - `recalled`: the set did not serve without the member, so the task runs in spite of the fault.
   */
  readonly state: "faulty" | "recovering" | "recalled";
  /** The start of this state. */
  readonly since: Instant;
  readonly nodeId: NodeId;
  /** The label of the node's condition. */
  readonly cause: string;
}

export function isWithdrawn<Marked extends { readonly withdrawal?: Withdrawal }>(
  task: Marked,
): task is Marked & { readonly withdrawal: Withdrawal } {
  return task.withdrawal !== undefined && task.withdrawal.state !== "recalled";
}

export function explainWithdrawal({ state, cause }: Withdrawal, hostname: string): string {
  const fault = state === "faulty" ? `${hostname} is faulty (${cause})` : `${hostname} was faulty (${cause})`;
  return `the member is stopped, because ${fault}; it starts when the node has been healthy for a minute`;
}
