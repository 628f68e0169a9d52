import { mapPausably, type Pausable } from "../../../../base/pausable.ts";
import type { Command } from "../../../../model/cluster/command.ts";
import type { ConfiguredService } from "../../../../model/service/service.ts";
import { SkeinError } from "../../../../model/shared/error.ts";
import type { StackAction, StackActionKind } from "../../../../model/stack/action.ts";
import { requireRow } from "../../../control/check.ts";
import type { Context } from "../../../control/context.ts";
import type { Draft } from "../../../store/draft.ts";
import { attempt, executeAs } from "../control/request.ts";
import { findStackService } from "../history.ts";
import { decideAction } from "./decide.ts";

const warningsMax = 100;

export function putAction(draft: Draft, stack: string, action: StackAction): void {
  draft.put("stack", { ...requireRow(draft, "stack", stack), action });
}

/** Ends the stack's running action, if it has one. */
export function cancelAction(draft: Draft, stack: string, error: string): void {
  const action = draft.stack(stack)?.action;
  if (action?.state === "running") putAction(draft, stack, { ...action, state: "cancelled", error });
}

/** Takes one step, because the next wait needs the planner's tasks. The step and the new position share a Raft entry. */
export function* advanceAction(draft: Draft, stack: string, context: Context): Pausable<void> {
  const action = draft.stack(stack)?.action;
  if (action?.state !== "running") return;
  const decision = decideAction(draft, stack, action, context.now);
  if (decision.kind === "end") putAction(draft, stack, { ...action, ...decision.result });
  if (decision.kind !== "proceed") return;
  const result = yield* attempt(
    mapPausably(action.groups[action.step] ?? [], ({ name, skipReason }) => {
      const service = skipReason === undefined ? findStackService(draft, stack, name) : undefined;
      return service === undefined
        ? []
        : executeAs(draft, toCommand(action.kind, service), { author: action.author, context }).warnings;
    }),
  );
  if (result instanceof SkeinError)
    return putAction(draft, stack, { ...action, state: "failed", error: result.message });
  const warnings = [...action.warnings, ...result.flat()].slice(0, warningsMax);
  putAction(draft, stack, { ...action, step: action.step + 1, stepAt: context.now, warnings });
}

function toCommand(kind: StackActionKind, { id }: ConfiguredService): Command {
  if (kind === "restart") return { kind: "restartService", id };
  return kind === "stop"
    ? { kind: "stopService", id, stopped: true, withStack: true }
    : { kind: "stopService", id, stopped: false };
}
