import type { Command, CommandResult } from "../../../model/cluster/command.ts";
import { precondition } from "../../../model/shared/error.ts";
import type { Draft } from "../../store/draft.ts";
import { findRebalanceBlocker } from "../../volume/replicas.ts";
import { done, requireRow } from "../check.ts";
import type { Context } from "../context.ts";

/**
 * Requests a rebalance, in which the planner spreads the service's tasks evenly across the nodes. Has no effect while a
 * rebalance is running.
 */
export function rebalanceService(
  draft: Draft,
  { id }: Command & { kind: "rebalanceService" },
  { now }: Context,
): CommandResult {
  const service = requireRow(draft, "service", id);
  const reason = findRebalanceBlocker(draft, service);
  if (reason !== undefined)
    throw precondition(`service ${service.spec.Name} ${reason}: its tasks cannot be rebalanced`);
  if (service.rebalance?.state === "running") return done;
  draft.put("service", { ...service, rebalance: { state: "running", startedAt: now, message: "moving tasks" } });
  return done;
}
