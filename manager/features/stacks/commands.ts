import type { Caller } from "../../../model/cluster/access.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import type { ComposeOrigin } from "../../../model/service/compose-origin.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import type { ServiceId } from "../../../model/shared/id.ts";
import type { StackDeployResponse } from "../../../model/stack/api.ts";
import { findUnfinishedRevision, type Stack, type StackSpec } from "../../../model/stack/stack.ts";
import { getIdParameter, respondNoContent } from "../../api/command-route.ts";
import { requireService } from "../../authz/rbac/commands.ts";
import { withPreviews } from "../../authz/rbac/previews.ts";
import { authorizeNewReferences } from "../../authz/rbac/service-spec.ts";
import { done } from "../../control/check.ts";
import type { AuditRule, CommandTable } from "../../control/commands/definition.ts";
import { advanceAction, putAction } from "./actions/run.ts";
import { deployRoutes, requireStackAccess, rollbackRoute } from "./api/deploy-routes.ts";
import { storeSpecs } from "./control/admit.ts";
import { advance, endRevision } from "./control/advance.ts";
import { recordFailedAttempt } from "./control/failed-attempt.ts";
import type { DeployRequest, RequestOptions } from "./control/request.ts";
import { restoreService } from "./control/restore-service.ts";
import { forgetStack, putRevision } from "./control/retention.ts";
import type { RollbackRequest } from "./control/rollback.ts";
import { findEarlierResult, prepareRevision, submitRevision } from "./control/submit.ts";
import { getDeploy } from "./history.ts";

type StackCommand =
  | ({ readonly kind: "deployStack" } & DeployRequest)
  | ({ readonly kind: "rollBackStack" } & RollbackRequest)
  /** A client's deploy has failed without creating a revision. */
  | { readonly kind: "recordFailedDeploy"; readonly id: string }
  /** Returns the result of an accepted deploy to a client that repeats the request. */
  | { readonly kind: "findStackRequest"; readonly id: string; readonly requestKey: string }
  /** Stores the `unstoredSpecs` of a checked request. No service uses a spec until a revision refers to the spec. */
  | { readonly kind: "storeStackSpecs"; readonly id: string; readonly specs: readonly StackSpec[] }
  /** Takes the steps that are due, with the permissions of the author of the revision or action. */
  | { readonly kind: "advanceStack"; readonly id: string }
  /** Sent by the controller after a leader change or a clock jump, so that such time does not count as waiting. */
  | { readonly kind: "restartStackTimeout"; readonly id: string }
  /** Sent by the controller if the planner has rejected the result of a step. */
  | {
      readonly kind: "failStackRevision";
      readonly id: string;
      readonly revision: number;
      readonly error: string;
      /** Set if the planner has also rejected the automatic rollback, for example because it exceeds a Raft entry. */
      readonly skipsRollback?: true;
    }
  /** Drops the history of a stack whose services are removed in the same command. */
  | { readonly kind: "forgetStack"; readonly id: string }
  /** A step of the rollback to the stack's revision `to`. */
  | {
      readonly kind: "restoreStackService";
      readonly id: ServiceId;
      readonly spec: ServiceSpec;
      readonly registryAuth?: string;
      readonly composeFile?: ComposeOrigin;
      readonly to: number;
    };

declare module "../../../model/cluster/command.ts" {
  interface CommandTypes {
    readonly stacks: StackCommand;
  }
  interface CommandResult {
    readonly stack?: StackDeployResponse;
    /** Set if the stack's command has left work for another Raft entry. */
    readonly hasMore?: boolean;
    /** Set if the command has stored only a part of a revision. See `Admission`. */
    readonly unstoredSpecs?: readonly StackSpec[];
  }
}

export const commands: CommandTable<StackCommand> = {
  deployStack: {
    routes: deployRoutes,
    // The command `deployPreview` authorizes the deploy of a preview, which may not exist yet.
    access: (command, caller) => command.preview === undefined && access(command, caller),
    audit: createAuditRule("deploy"),
    isCompound: true,
    apply: submitRevision,
    prepare: prepareRevision,
  },
  rollBackStack: {
    routes: [rollbackRoute],
    access,
    audit: createAuditRule("rollback"),
    isCompound: true,
    apply: submitRevision,
    prepare: prepareRevision,
  },
  recordFailedDeploy: {
    routes: [
      {
        method: "POST",
        path: "/skein/v1/stacks/:id/failed-deploy",
        role: "deploy",
        parse: (call) => ({ id: getIdParameter(call) }),
        respond: respondNoContent,
      },
    ],
    access,
    audit: {
      table: "stack",
      action: "stack deploy",
      getSubject: ({ id }) => id,
      getDetails: () => ["failed, no service has changed"],
    },
    apply: (draft, { id }, { now }) => {
      recordFailedAttempt(draft, id, now);
      return done;
    },
  },
  findStackRequest: {
    access,
    audit: "none",
    apply: (draft, { id, requestKey }) => findEarlierResult(draft, id, requestKey) ?? done,
  },
  storeStackSpecs: {
    // The request may have created the preview.
    access: (command, caller, { all }) => access(command, withPreviews(caller, all)),
    audit: "none",
    *apply(draft, { id, specs }) {
      return { warnings: [], unstoredSpecs: draft.stack(id) === undefined ? [] : yield* storeSpecs(draft, specs) };
    },
  },
  advanceStack: {
    access,
    audit: "none",
    isCompound: true,
    *apply(draft, { id }, context) {
      const hasMore = yield* advance(draft, id, context);
      // The tasks say nothing about a write that the planner has not seen.
      if (!draft.changes().some(({ table }) => table === "service")) yield* advanceAction(draft, id, context);
      return { warnings: [], hasMore };
    },
  },
  restartStackTimeout: {
    access: "admin",
    audit: "none",
    apply: (draft, { id }, { now }) => {
      const revision = findUnfinishedRevision(draft.stack(id));
      if (revision !== undefined) putRevision(draft, id, { ...revision, stepAt: now });
      const action = draft.stack(id)?.action;
      if (action?.state === "running") putAction(draft, id, { ...action, stepAt: now });
      return done;
    },
  },
  failStackRevision: {
    access: "admin",
    audit: "none",
    isCompound: true,
    *apply(draft, { id, revision: number, error, skipsRollback }, context) {
      const revision = findUnfinishedRevision(draft.stack(id));
      if (revision?.number !== number) return done;
      if (skipsRollback) putRevision(draft, id, { ...revision, state: "failed", finishedAt: context.now, error });
      else yield* endRevision(draft, getDeploy(draft, id, revision), { kind: "end", state: "failed", error }, context);
      return done;
    },
  },
  forgetStack: {
    access: "admin",
    audit: "none",
    apply: (draft, { id }) => {
      forgetStack(draft, id);
      return done;
    },
  },
  restoreStackService: {
    access: ({ id, spec }, caller, rows) =>
      authorizeNewReferences(caller, spec, { ...rows, before: getRequestedService(requireService(rows, id)).spec }),
    audit: { table: "service", action: "service rollback", getDetails: ({ to }) => [`to stack revision ${to}`] },
    apply: restoreService,
  },
};

function access({ id }: { readonly id: string }, caller: Caller): void {
  requireStackAccess(caller, id);
}

function createAuditRule(verb: string): AuditRule<RequestOptions, "stack"> {
  const getLast = (stack: Stack | undefined): number | undefined => stack?.revisions.at(-1)?.number;
  return {
    table: "stack",
    action: ({ isDryRun }) => `stack ${verb}${isDryRun === true ? " --dry-run" : ""}`,
    getSubject: ({ id }) => id,
    getDetails: (_, { before, after, result }) => {
      if (result?.unstoredSpecs !== undefined) return ["upload only, no service has changed"];
      return (getLast(after) ?? 0) > (getLast(before) ?? 0) ? [`revision ${getLast(after)}`] : [];
    },
  };
}
