import { newMeta } from "../../../../model/cluster/meta.ts";
import { badRequest, SkeinError } from "../../../../model/shared/error.ts";
import { type StackActionKind, stackActionKinds } from "../../../../model/stack/action.ts";
import type { Call } from "../../../api/call.ts";
import { getIdParameter, respondWithWarningList } from "../../../api/command-route.ts";
import { parseStrictBoolean } from "../../../api/http/query.ts";
import { done } from "../../../control/check.ts";
import type { CommandTable } from "../../../control/commands/definition.ts";
import { requireStackAccess } from "../api/deploy-routes.ts";
import { toActor } from "../control/request.ts";
import { listServices } from "../history.ts";
import { orderAction } from "./order.ts";
import { advanceAction, putAction } from "./run.ts";

type ActionCommand =
  /** Replaces the stack's running action. */
  {
    readonly kind: "startStackAction";
    readonly id: string;
    readonly action: StackActionKind;
    readonly timeoutMs: number;
    /** Ignores the dependencies, so that a node that is down delays nothing. */
    readonly isAtOnce: boolean;
  };

declare module "../../../../model/cluster/command.ts" {
  interface CommandTypes {
    readonly stackActions: ActionCommand;
  }
}

export const actionCommands: CommandTable<ActionCommand> = {
  startStackAction: {
    routes: stackActionKinds.map((action) => ({
      method: "POST",
      path: `/skein/v1/stacks/:id/${action}`,
      role: "deploy",
      parse: (call: Call) => ({
        id: getIdParameter(call),
        action,
        timeoutMs: parseTimeout(call),
        isAtOnce: parseStrictBoolean(call.query, "atOnce"),
      }),
      respond: respondWithWarningList,
    })),
    access: ({ id }, caller) => requireStackAccess(caller, id),
    audit: { table: "stack", action: ({ action }) => `stack ${action}`, getSubject: ({ id }) => id },
    isCompound: true,
    *apply(draft, command, context) {
      const [{ id, action: kind, timeoutMs, isAtOnce }, { now }] = [command, context];
      const services = listServices(draft, id);
      if (services.length === 0) throw new SkeinError("NOT_FOUND", { kind: "stack", name: id });
      const ordered = orderAction(draft, { stack: id, kind, services });
      if (draft.stack(id) === undefined) draft.put("stack", { id, meta: newMeta(now), revisions: [] });
      const [groups, { author }] = [isAtOnce ? [ordered.flat()] : ordered, toActor(command, context)];
      putAction(draft, id, {
        kind,
        state: "running",
        startedAt: now,
        groups,
        step: 0,
        stepAt: now,
        timeoutMs,
        author,
        warnings: [],
      });
      yield* advanceAction(draft, id, context);
      return done;
    },
  },
};

function parseTimeout({ query }: Call): number {
  const text = query.get("timeoutMs") ?? "600000";
  if (!/^\d{1,15}$/.test(text))
    throw badRequest(`invalid timeoutMs '${text}': use a number of milliseconds, or 0 for no limit`);
  return Number(text);
}
