import {
  createActionRoute,
  parseRevision,
  parseServiceId,
  respondCreated,
  respondOk,
  respondWithWarnings,
} from "../../api/command-route.ts";
import { parseStrictBoolean } from "../../api/http/query.ts";
import { selectForwardTarget } from "../../api/port-forward/routes.ts";
import { handleCreateService, handleUpdateService } from "../../api/routes/service.ts";
import {
  authorizeCreateService,
  authorizeUpdateService,
  requireOwnService,
  requireService,
  requireTaskPrivileges,
} from "../../authz/rbac/commands.ts";
import { describeRequestedSpec } from "../audit/describe.ts";
import { done } from "../check.ts";
import { gateService } from "../gate/service.ts";
import { removeReplacedPlaceholders, removeServiceAndCloseRoutes } from "../service/closed-routes.ts";
import { recordLeftData, settleLeftData } from "../service/left-data.ts";
import { rebalanceService } from "../service/rebalance.ts";
import { dismissRollback, rollBackTo } from "../service/revision.ts";
import { createService, updateService } from "../service/service.ts";
import { shareImage } from "../service/share-image.ts";
import { recordSharedNames } from "../service/shared-names.ts";
import { recordComposeOrigin } from "../service/stack.ts";
import { restartService, stopService } from "../service/stop.ts";
import type { CoreCommandTable } from "./definition.ts";

export const serviceCommands = {
  createService: {
    routes: [
      { method: "POST", path: "/services/create", role: "deploy", handle: handleCreateService, replay: respondCreated },
    ],
    access: authorizeCreateService,
    audit: { table: "service", action: "service create", getDetails: describeRequestedSpec },
    *apply(draft, command, context) {
      shareImage(draft, command, context);
      const result = createService(draft, command, context);
      removeReplacedPlaceholders(draft, command.spec, context);
      recordComposeOrigin(draft, result.id, command.composeFile);
      recordSharedNames(draft, { ...command, id: result.id }, context.now);
      const losses = yield* gateService(draft, result.id, command, context);
      settleLeftData(draft, result.id);
      return { ...result, warnings: [...losses, ...result.warnings] };
    },
  },
  updateService: {
    routes: [{ method: "POST", path: "/services/:id/update", role: "deploy", handle: handleUpdateService }],
    access: authorizeUpdateService,
    audit: {
      table: "service",
      action: ({ rollback }) => (rollback ? "service rollback" : "service update"),
      getDetails: describeRequestedSpec,
    },
    *apply(draft, command, context) {
      shareImage(draft, command, context);
      const before = draft.service(command.id);
      const result = updateService(draft, command, context);
      if (!command.rollback) removeReplacedPlaceholders(draft, command.spec, context, before);
      recordComposeOrigin(draft, command.id, command.composeFile);
      recordSharedNames(draft, command, context.now);
      const losses = command.rollback ? [] : yield* gateService(draft, command.id, command, context);
      return { ...result, warnings: [...losses, ...result.warnings] };
    },
  },
  removeService: {
    routes: [{ method: "DELETE", path: "/services/:id", role: "deploy", parse: parseServiceId, respond: respondOk }],
    access: requireOwnService,
    audit: { table: "service", action: "service rm" },
    *apply(draft, command, context) {
      const result = removeServiceAndCloseRoutes(draft, command, context);
      // A stack revision has already passed the gate as a whole.
      if (context.execute === undefined) recordLeftData(draft, command.id, context.now);
      return {
        ...result,
        warnings: [...(yield* gateService(draft, command.id, command, context)), ...result.warnings],
      };
    },
  },
  stopService: {
    routes: [
      createActionRoute("stop", ({ query }) => ({
        stopped: true,
        ...(parseStrictBoolean(query, "withStack") && { withStack: true as const }),
      })),
      createActionRoute("start", () => ({ stopped: false })),
    ],
    access: requireOwnService,
    audit: { table: "service", action: ({ stopped }) => (stopped ? "service stop" : "service start") },
    apply: stopService,
  },
  restartService: {
    routes: [createActionRoute("restart", () => ({}))],
    access: requireOwnService,
    audit: { table: "service", action: "service restart" },
    apply: restartService,
  },
  rollBackService: {
    routes: [
      {
        method: "POST",
        path: "/skein/v1/services/:id/rollback",
        role: "deploy",
        parse: (call, rows) => {
          const isExact = parseStrictBoolean(call.query, "exact");
          const hasTarget = call.query.has("to") || !isExact;
          return {
            ...(hasTarget && { revision: parseRevision(call) }),
            ...(isExact && { isExact }),
            ...parseServiceId(call, rows),
          };
        },
        respond: respondWithWarnings,
      },
    ],
    access: requireOwnService,
    audit: {
      table: "service",
      action: "service rollback",
      getDetails: ({ revision }) => (revision === undefined ? [] : [`to revision ${revision}`]),
    },
    apply: rollBackTo,
  },
  dismissRollback: {
    routes: [createActionRoute("dismiss", () => ({}))],
    access: requireOwnService,
    audit: { table: "service", action: "service dismiss" },
    apply: dismissRollback,
  },
  rebalanceService: {
    routes: [createActionRoute("rebalance", () => ({}))],
    access: requireOwnService,
    audit: { table: "service", action: "service rebalance" },
    apply: rebalanceService,
  },
  forwardPort: {
    routes: [
      {
        method: "POST",
        path: "/skein/v1/services/:id/port-forward/target",
        role: "admin",
        isInternal: true,
        handle: selectForwardTarget,
      },
    ],
    access: ({ id, taskId }, caller, rows) => {
      requireService(rows, id);
      requireTaskPrivileges(caller, taskId, rows.all);
    },
    audit: { table: "service", action: "port-forward", getDetails: ({ port }) => [`port ${port}`], isReadOnly: true },
    apply: () => done,
  },
} satisfies Partial<CoreCommandTable>;
