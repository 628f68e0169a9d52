import type { Instant } from "../../../base/clock.ts";
import type { Id } from "../../../model/shared/id.ts";
import type { PlanErrors } from "../fault/plan-errors.ts";
import type { Budget } from "./budget.ts";
import type { ClusterIndex } from "./cluster-index.ts";

/** The context that all parts of the planner share during one planning cycle. */
export interface PlanContext {
  readonly now: Instant;
  mint<Kind extends string>(): Id<Kind>;
  readonly budget: Budget;
  /** The cluster-wide index, which is updated on every write during the planning cycle. */
  readonly clusterIndex: ClusterIndex;
  readonly errors: PlanErrors;
}
