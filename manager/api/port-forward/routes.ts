import { once } from "node:events";
import { getErrorMessage } from "../../../base/error.ts";
import { withTimeout } from "../../../base/io/with-timeout.ts";
import {
  type PortForwardRequest,
  type PortForwardTarget,
  portForwardChannel,
} from "../../../model/network/port-forward.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { asId } from "../../../model/shared/id.ts";
import { times } from "../../../model/shared/limit.ts";
import type { ManagerBackend } from "../backend.ts";
import { type ApiResponse, bufferResponse, type Call, empty, json } from "../call.ts";
import { findByIdOrName } from "../find.ts";
import { toInternalCall } from "../forwarding/internal-call.ts";
import type { LocalContext, LocalRoute } from "../local-route.ts";

/**
 * Port forwarding runs on the manager that receives the request, because an upgraded connection cannot be forwarded to
 * the leader.
 */
export const portForwardRoute: LocalRoute = {
  method: "POST",
  path: "/skein/v1/services/:id/port-forward",
  role: "deploy",
  canUpgrade: true,
  handle: forwardPort,
};

/** Forwards a port. If the request has no Upgrade header, this only checks whether a connection would be allowed. */
async function forwardPort(context: LocalContext, call: Call): Promise<ApiResponse> {
  const port = parsePort(call);
  const url = `${call.path}/target?${call.query}`;
  const selection = await bufferResponse(context.cluster(toInternalCall(call, "POST", url)));
  if (selection.status !== 200 || call.isUpgrade !== true) return selection;
  const target = JSON.parse(selection.body.toString("utf8")) as PortForwardTarget; // The cast is safe because a manager wrote the response.
  const body: PortForwardRequest = { task: asId(target.TaskID), port, addresses: target.Addresses };
  const stream = await context.node.openChannel(asId(target.NodeID), { kind: portForwardChannel, body }, call.signal);
  try {
    if (stream.errored !== null) throw stream.errored;
    await withTimeout(times.requestMs, call.signal, (signal) => once(stream, "readable", { signal }));
    if (stream.read(1) === null) throw stream.errored ?? new Error("the node closed the connection");
    return { ...empty(101), tunnel: stream };
  } catch (error) {
    stream.destroy();
    const reason = `failed to connect to port ${port} of task ${target.TaskID}: ${getErrorMessage(error)}`;
    throw new SkeinError("UNAVAILABLE", { reason }, error);
  }
}

/** Authorizes and audits the connection on the leader, and selects the task. */
export async function selectForwardTarget(manager: ManagerBackend, call: Call): Promise<ApiResponse> {
  const view = manager.view();
  const port = parsePort(call);
  const replica = parseNumber(call, "replica", Number.MAX_SAFE_INTEGER, "a replica number such as 1");
  const service = findByIdOrName(call.params["id"] ?? "", {
    kind: "service",
    rows: view.services(),
    id: ({ id }) => id,
    name: ({ spec }) => spec.Name,
  });
  // Choose the task deterministically, so that all connections from a client reach the same task while that task is
  // running.
  const [task] = [...view.tasksOfService(service.id)]
    .filter(
      ({ status, desiredState }) =>
        status.state === "running" && desiredState !== "shutdown" && desiredState !== "remove",
    )
    .filter(({ nodeId }) => nodeId !== undefined && view.node(nodeId)?.status.state === "ready")
    .filter(({ slot }) => replica === undefined || slot === replica)
    .toSorted(
      (left, right) =>
        left.slot - right.slot || left.meta.createdAt - right.meta.createdAt || left.id.localeCompare(right.id),
    );
  if (task?.nodeId === undefined) {
    const { Name } = service.spec;
    const subject = `${replica === undefined ? "" : `replica ${replica} of `}service ${Name}`;
    throw new SkeinError("CONFLICT", { reason: `${subject} has no running task: check \`skein service ps ${Name}\`` });
  }
  await manager.submit({ kind: "forwardPort", id: service.id, taskId: task.id, port }, call.signal);
  const Addresses = task.attachments.flatMap(({ address }) => /^[\d.]{7,}/.exec(address)?.[0] ?? []);
  return json(200, { TaskID: task.id, NodeID: task.nodeId, Addresses } satisfies PortForwardTarget);
}

function parsePort(call: Call): number {
  const port = parseNumber(call, "port", 65_535, "a TCP port from 1 to 65535");
  if (port === undefined)
    throw new SkeinError("BAD_REQUEST", { reason: "port: specify the TCP port of the container" });
  return port;
}

function parseNumber({ query }: Call, name: string, max: number, expected: string): number | undefined {
  const text = query.get(name);
  if (text === null) return undefined;
  if (/^[1-9]\d*$/.test(text) && Number(text) <= max) return Number(text);
  throw new SkeinError("BAD_REQUEST", { reason: `${name}: "${text}" is not ${expected}` });
}
