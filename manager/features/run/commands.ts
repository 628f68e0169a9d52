import { omit } from "../../../base/collections.ts";
import type { Caller } from "../../../model/cluster/access.ts";
import type { CommandResult } from "../../../model/cluster/command.ts";
import { newMeta } from "../../../model/cluster/meta.ts";
import { admit, describeConflict } from "../../../model/operation/overlap.ts";
import { validateServiceSpec } from "../../../model/parse/service-check.ts";
import { getServingService } from "../../../model/release/hold.ts";
import { applyRunRequest, buildRunTaskSpec, type RunRequest, runLeaseMs } from "../../../model/run/run.ts";
import { isDataMount } from "../../../model/service/mount-kind.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import { precondition, SkeinError } from "../../../model/shared/error.ts";
import type { ServiceId, TaskId } from "../../../model/shared/id.ts";
import { isLive, type Task } from "../../../model/task/task.ts";
import { json } from "../../api/call.ts";
import { parseServiceId, respondOk } from "../../api/command-route.ts";
import { requireOwnService, requireService, requireTaskPrivileges } from "../../authz/rbac/commands.ts";
import { authorizeSpecContents } from "../../authz/rbac/service-spec.ts";
import type { ClusterViews } from "../../authz/rbac/visible-view.ts";
import { done, requireRow } from "../../control/check.ts";
import type { CommandTable } from "../../control/commands/definition.ts";
import type { Context } from "../../control/context.ts";
import { listSlots, selectSlots } from "../../operations/slots.ts";
import { withDefaults, withDesiredState } from "../../plan/apply-actions.ts";
import { withAttachments } from "../../plan/place/allocate.ts";
import { getTaskSpec } from "../../plan/reconcile/outdated.ts";
import type { Draft } from "../../store/draft.ts";
import { advanceSession, findRunTask, parseRunRequest } from "./api/routes.ts";

interface CreateRun {
  readonly kind: "createRun";
  readonly id: ServiceId;
  readonly user: string;
  readonly request: RunRequest;
}

interface RunTarget {
  readonly id: ServiceId;
  readonly taskId: TaskId;
}

/** Sent by the manager that serves the client's connection. Both `renew` and `start` extend the lease. */
type AdvanceRun = RunTarget & { readonly kind: "advanceRun"; readonly step: "renew" | "start" | "remove" };

type RunCommand = CreateRun | AdvanceRun | (RunTarget & { readonly kind: "cancelRun" });

declare module "../../../model/cluster/command.ts" {
  interface CommandTypes {
    readonly run: RunCommand;
  }
}

/** One-off tasks reserve no resources, so only this limit keeps a script from overloading a node. */
const maxRunsPerService = 20;

export const commands: CommandTable<RunCommand> = {
  createRun: {
    routes: [
      {
        method: "POST",
        path: "/skein/v1/services/:id/run",
        role: "deploy",
        parse: (call, rows) => ({
          request: parseRunRequest(call),
          ...parseServiceId(call, rows),
          user: call.caller.name,
        }),
        respond: ({ id }) => json(201, { ID: id }),
      },
    ],
    access: authorizeRun,
    audit: {
      table: "service",
      action: "service run",
      getTargetId: ({ id }) => id,
      // Arguments and values may contain passwords.
      getDetails: ({ request: { Entrypoint = [], Args = [], Env = [], User } }) => [
        `command ${Entrypoint[0] ?? Args[0] ?? "of the service"}`,
        ...Env.map((entry) => `env ${entry.split("=", 1)[0]}`),
        ...(User === undefined ? [] : [`user ${User}`]),
      ],
      isReadOnly: true,
    },
    apply: createRun,
  },
  advanceRun: {
    routes: [
      {
        method: "POST",
        path: "/skein/v1/runs/:id/session",
        role: "admin",
        isInternal: true,
        isRepeatable: true,
        handle: advanceSession,
      },
    ],
    access: requireOwnService,
    audit: "none",
    apply: advanceRun,
  },
  cancelRun: {
    routes: [
      {
        method: "DELETE",
        path: "/skein/v1/runs/:id",
        role: "deploy",
        parse: (call, rows) => {
          const task = findRunTask(rows, call);
          return { id: task.serviceId, taskId: task.id };
        },
        respond: respondOk,
      },
    ],
    access: ({ id, taskId }, caller, rows) => {
      requireService(rows, id);
      requireTaskPrivileges(caller, taskId, rows.all);
    },
    audit: {
      table: "service",
      action: "service run --cancel",
      getDetails: ({ taskId }) => [`task ${taskId}`],
      isReadOnly: true,
    },
    apply: (draft, { taskId }, { now }) => {
      const task = requireRow(draft, "task", taskId);
      if (!isLive(task)) throw precondition(`task ${taskId} has already stopped`);
      draft.put("task", withDesiredState(task, "shutdown", now));
      return done;
    },
  },
};

/** The caller's code runs with the service's mounts, secrets and privileges, so the rules for a deploy apply. */
function authorizeRun({ id, request }: CreateRun, caller: Caller, rows: ClusterViews): void {
  requireService(rows, id);
  const { spec } = getServingService(rows.all.service(id) ?? requireService(rows, id));
  const TaskTemplate = buildRunTaskSpec(spec.TaskTemplate, { ...request, Detach: true });
  authorizeSpecContents(caller, { ...spec, TaskTemplate }, { ...rows, before: spec });
}

function createRun(draft: Draft, { id, user, request }: CreateRun, { now, mint }: Context): CommandResult {
  // During a held update, the new version must not touch the data before its release command has succeeded.
  const service = getServingService(requireRow(draft, "service", id));
  const { spec } = service;
  validateServiceSpec({ ...spec, TaskTemplate: applyRunRequest(spec.TaskTemplate, request) });
  const slot = selectSlot(draft, service, request.Slot);
  const obstacle = findObstacle(draft, service, slot, request);
  if (obstacle !== undefined)
    throw new SkeinError("CONFLICT", { reason: `cannot run a command in service ${spec.Name}: ${obstacle}` });
  const task: Task = {
    id: mint<"task">(),
    meta: newMeta(now),
    serviceId: id,
    serviceName: spec.Name,
    serviceLabels: spec.Labels,
    slot,
    spec: buildRunTaskSpec(withDefaults(draft, getTaskSpec(service)), request),
    specVersion: 0, // See `getReleaseOrCanaryFields`.
    desiredState: "ready",
    status: { state: "new", timestamp: now, message: "created" },
    attachments: [],
    ports: [],
    origin: "slot",
    role: { kind: "run", user, ...(request.Detach !== true && { expiresAt: now + runLeaseMs, awaitsClient: true }) },
  };
  draft.put("task", withAttachments(draft, service, task, new Set()));
  return { id: task.id, warnings: [] };
}

function selectSlot(draft: Draft, service: ConfiguredService, requested: number | undefined): number {
  const slots = requested === undefined ? listSlots(draft, service) : selectSlots(draft, service, requested);
  return slots[0] ?? (service.spec.Mode.Replicated === undefined ? 0 : 1);
}

function findObstacle(draft: Draft, service: ConfiguredService, slot: number, request: RunRequest): string | undefined {
  if (service.removedAt !== undefined) return "the service is being removed";
  const { Mounts = [] } = service.spec.TaskTemplate.ContainerSpec;
  const shared = Mounts.find(isDataMount);
  if (shared !== undefined && request.Args === undefined && request.Entrypoint === undefined)
    return `its own command would start a second server on the files in ${shared.Target}: specify a command, such as sh`;
  const runs = draft.tasksOfService(service.id).filter((task) => task.role.kind === "run" && isLive(task));
  if (runs.length >= maxRunsPerService)
    return `it already has ${runs.length} one-off tasks: stop one with "skein service run --cancel ${runs[0]?.id}"`;
  const conflict = admit(draft, service, { kind: "run", slot });
  return conflict?.decision === "reject" ? describeConflict(conflict.operation) : undefined;
}

function advanceRun(draft: Draft, { taskId, step }: AdvanceRun, { now }: Context): CommandResult {
  const task = draft.task(taskId);
  if (task?.role.kind !== "run" || task.desiredState === "remove") return done;
  const role = { ...(step === "start" ? omit(task.role, ["awaitsClient"]) : task.role), expiresAt: now + runLeaseMs };
  draft.put("task", step === "remove" ? withDesiredState(task, "remove", now) : { ...task, role });
  return done;
}
