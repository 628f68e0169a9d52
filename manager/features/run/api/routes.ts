import { getHostname } from "../../../../model/node/description.ts";
import { findBlocker } from "../../../../model/operation/overlap.ts";
import { runRequestSchema } from "../../../../model/parse/run-request.ts";
import { readDocument } from "../../../../model/parse/schema.ts";
import { type RunRequest, runLeaseMs, type TaskRun } from "../../../../model/run/run.ts";
import { badRequest, SkeinError } from "../../../../model/shared/error.ts";
import { asId } from "../../../../model/shared/id.ts";
import { getRun, isCommand } from "../../../../model/task/role.ts";
import type { Task } from "../../../../model/task/task.ts";
import type { ManagerBackend, ReadBackend } from "../../../api/backend.ts";
import { type ApiResponse, type Call, json } from "../../../api/call.ts";
import { findByIdOrName } from "../../../api/find.ts";
import { readJson } from "../../../api/http/body.ts";
import type { LocalRoute } from "../../../api/local-route.ts";
import { PermissionDeniedError } from "../../../authz/rbac/routes.ts";

/** The receiving manager serves the connection, because an upgraded connection cannot be forwarded to the leader. */
export const attachRoute: LocalRoute = {
  method: "POST",
  path: "/skein/v1/runs/:id/attach",
  role: "deploy",
  canUpgrade: true,
  handle: async (context, call) => (await import("./session.ts")).attach(context, call),
};

export interface RunStatus {
  readonly task: Pick<Task, "id" | "nodeId" | "status" | "desiredState"> & { readonly run: TaskRun };
  readonly hasTty: boolean;
  readonly hasStdin: boolean;
  readonly nodeName: string;
  readonly isNodeDown: boolean;
  /** The name of the operation that the command must wait for. */
  readonly blocker: string | undefined;
}

export function parseRunRequest(call: Call): RunRequest {
  const request = readDocument(runRequestSchema, readJson(call));
  if (request.Detach === true && request.OpenStdin === true)
    throw badRequest("OpenStdin: a detached task cannot read input: omit either --detach or --interactive");
  return request;
}

/** Renews the lease for the manager that serves the connection, and returns a `RunStatus`. */
export async function advanceSession(manager: ManagerBackend, call: Call): Promise<ApiResponse> {
  const task = findRunTask(manager, call);
  const { id, serviceId, slot, nodeId, status, desiredState, spec } = task;
  const run = getRun(task);
  if (run?.user !== call.caller.name)
    throw new PermissionDeniedError(`only the user who created task ${id} may attach to it`);
  const requested = call.query.get("step");
  if (run.expiresAt === undefined || (requested === "open" && run.awaitsClient !== true))
    throw new SkeinError("CONFLICT", {
      reason: `cannot attach to task ${id}: it is detached, or already has a client`,
    });
  const step = requested === "start" || requested === "remove" ? requested : "renew";
  if (step !== "renew" || run.expiresAt - manager.now() < runLeaseMs * 0.75)
    await manager.submit({ kind: "advanceRun", id: serviceId, taskId: id, step }, call.signal);
  const view = manager.view();
  const [node, service] = [nodeId && view.node(nodeId), view.service(serviceId)];
  return json(200, {
    task: { id, status, desiredState, run, ...(nodeId !== undefined && { nodeId }) },
    hasTty: spec.ContainerSpec.TTY === true,
    hasStdin: spec.ContainerSpec.OpenStdin === true,
    nodeName: (node && getHostname(node)) || (nodeId ?? ""),
    isNodeDown: node?.status.state === "down",
    blocker: service && desiredState === "ready" ? findBlocker(view, service, { kind: "run", slot })?.name : undefined,
  } satisfies RunStatus);
}

/** Also finds the task of a release command, so that a user can cancel a command that hangs. */
export function findRunTask(manager: ReadBackend, { params }: Call): Task {
  const key = params["id"] ?? "";
  const view = manager.view();
  const exactMatch = view.task(asId(key));
  const rows = (exactMatch === undefined ? [...view.tasks()] : [exactMatch]).filter(isCommand);
  return findByIdOrName(key, { kind: "one-off task", rows, id: ({ id }) => id, name: () => undefined });
}
