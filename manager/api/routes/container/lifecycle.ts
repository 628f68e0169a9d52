import { withTimeout } from "../../../../base/io/with-timeout.ts";
import { asString } from "../../../../base/json.ts";
import { attachmentLabel } from "../../../../model/labels/attachment.ts";
import type { NetworkAttachmentConfig } from "../../../../model/service/spec.ts";
import { SkeinError } from "../../../../model/shared/error.ts";
import { times } from "../../../../model/shared/limit.ts";
import type { AttachedTask, StandaloneContainer } from "../../../../model/task/attached-task.ts";
import type { PortBinding } from "../../../../model/task/standalone.ts";
import type { Attachment, AttachmentRequest } from "../../backend.ts";
import { type ApiResponse, bufferResponse, type Call } from "../../call.ts";
import { toOriginalRequest } from "../../engine/container-endpoints.ts";
import type { LocalContext, LocalRoute } from "../../local-route.ts";
import type { Container } from "../../standalone/connections.ts";
import { checkHostPorts } from "../../standalone/host-port-check.ts";
import { parseBindings, parsePortsLabel } from "../../standalone/port-bindings.ts";
import { inspectContainer, reconcileConnections } from "./connect.ts";

/**
 * How long `docker start` waits for the leader if the container still has its addresses. After this timeout, the
 * container starts without the leader.
 */
const optionalReservationTimeoutMs = 5_000;

/**
 * Routes that change a container's state. For a standalone container on a swarm network, the response is delayed until
 * the managers have stored the new state. This ensures that a stopped container has released its ports and network
 * before the user runs the next command, such as `docker network rm`.
 */
export function lifecycleRoutes(): readonly LocalRoute[] {
  const startRoutes = ["start", "restart"].map((verb) => route("POST", `/containers/:id/${verb}`, reserveAttachment));
  const otherRoutes = ["stop", "kill", "rename"].map((verb) => route("POST", `/containers/:id/${verb}`));
  return [...startRoutes, ...otherRoutes, route("DELETE", "/containers/:id")];
}

/** Runs before the request is sent to the engine. Returns the engine's response if a step failed. */
type PreRequestHook = (request: LocalContext, call: Call, container: Container) => Promise<ApiResponse | undefined>;

function route(method: "POST" | "DELETE", path: string, prepare?: PreRequestHook): LocalRoute {
  const handle = async (request: LocalContext, call: Call): Promise<ApiResponse> => {
    const { engine, url, nodeId } = await request.engines.resolveTarget(call.url, call.caller, call.signal);
    const isLocal = nodeId === undefined && request.node.state().local === "active";
    const container = isLocal ? await inspectContainer(request, call, call.params["id"] ?? "") : undefined;
    if (container === undefined || !isStandalone(container)) return await engine.relay(call, url);
    try {
      return (await prepare?.(request, call, container)) ?? (await bufferResponse(engine.relay(call, url)));
    } finally {
      await request.node.reportContainer(toContainerKey(container));
    }
  };
  return { method, path, role: "admin", handle };
}

function isStandalone(container: Container): boolean {
  if ("com.docker.swarm.task.id" in container.labels) return false;
  return container.connections.some(({ isSkeins }) => isSkeins);
}

function toContainerKey({ id, labels }: Container): StandaloneContainer {
  return { id, taskId: asString(labels[attachmentLabel]) };
}

/**
 * Reserves the container's addresses and published ports before it starts. If its addresses were released while it was
 * stopped, attaches the container again.
 */
async function reserveAttachment(
  context: LocalContext,
  call: Call,
  container: Container,
): Promise<ApiResponse | undefined> {
  if (container.isRunning) return undefined;
  const hostConfig = parsePortsLabel(container.labels);
  const Bindings = hostConfig && parseBindings(hostConfig, container.exposedPorts);
  await checkHostPorts(Bindings ?? []);
  const attachedTask = await withTimeout(times.requestMs, call.signal, (signal) =>
    context.node.findAttachment(toContainerKey(container), signal),
  );
  const requestAttachment = (request: Omit<AttachmentRequest, "Ports">, timeoutMs: number): Promise<Attachment> =>
    withTimeout(timeoutMs, call.signal, async (signal) => {
      // Before reserving the ports, report the container's current state and wait until the report is committed. State
      // reports are sent separately from this request, and a "stopped" report releases the container's ports. A
      // "stopped" report that arrived late would therefore cancel the reservation, and the node would never receive the
      // ports.
      if (request.Id !== undefined) await context.node.reportContainer(toContainerKey(container));
      return await context.node.attach({ ...request, Phase: "start", ...(Bindings && { Bindings }) }, signal);
    });
  if (attachedTask !== undefined && !lacksStaticAddress(attachedTask)) {
    try {
      await requestAttachment(
        { Id: attachedTask.task.serviceId, Networks: attachedTask.task.spec.Networks ?? [] },
        optionalReservationTimeoutMs,
      );
      return undefined;
    } catch (error) {
      // No leader responded, so start the container anyway. Its ports are published once a leader receives the node's
      // report.
      if (!call.signal.aborted && !(error instanceof SkeinError && leaderErrorCodes.has(error.code))) return undefined;
      // NOT_FOUND means that the addresses have just been released, so the container is attached again below.
      if (!(error instanceof SkeinError && error.code === "NOT_FOUND")) throw error;
    }
  }
  return await reattach({ context, call, container }, { attachedTask, bindings: Bindings ?? [], requestAttachment });
}

/** Error codes that the leader itself returns. Any other code means that no leader responded. */
const leaderErrorCodes: ReadonlySet<string> = new Set(["NOT_FOUND", "UNKNOWN", "BAD_REQUEST", "INVALID", "CONFLICT"]);

/**
 * Whether the container has not yet received the static address that it requested. This happens if the address was in
 * use when the container was created.
 */
function lacksStaticAddress({ task }: AttachedTask): boolean {
  return (task.spec.Networks ?? []).some(({ Address, DriverOpts }) => {
    const originalRequest = toOriginalRequest({ network: "", endpoint: { DriverOpts } }, "");
    return Address === undefined && (originalRequest.Address ?? originalRequest.IPv6Address) !== undefined;
  });
}

interface Reattachment {
  readonly attachedTask: AttachedTask | undefined;
  readonly bindings: readonly PortBinding[];
  requestAttachment(request: Omit<AttachmentRequest, "Ports">, timeoutMs: number): Promise<Attachment>;
}

async function reattach(
  request: { readonly context: LocalContext; readonly call: Call; readonly container: Container },
  { attachedTask, bindings, requestAttachment }: Reattachment,
): Promise<ApiResponse | undefined> {
  const { context, container } = request;
  // Request the networks by name rather than by the engine's network ID. The engine's copy of a swarm network is
  // removed when no container is attached to it.
  const Networks = container.connections
    .filter(({ isSkeins, network }) => isSkeins && !network.startsWith("skein_gateway_"))
    .map(
      (connection): NetworkAttachmentConfig => ({
        Target: connection.network,
        ...toOriginalRequest(connection, container.name),
      }),
    );
  if (attachedTask !== undefined) await context.node.detach(attachedTask.task.serviceId);
  const { id } = await requestAttachment({ Container: container.id, Networks }, times.requestMs);
  try {
    // Ports are reserved in a second request, because they need the task that the first request creates.
    const { networking } = await requestAttachment({ Id: id, Networks }, times.requestMs);
    // Ignore client disconnects, which would otherwise leave the container without its networks.
    const call = { ...request.call, signal: AbortSignal.timeout(4 * times.requestMs) };
    const change = { context, call, container, body: {}, attachedTask: undefined };
    // Disconnects first, because the old connections may refer to a removed network whose name has been reused.
    const removal = await reconcileConnections(change, { attachments: [], dns: [] });
    const response =
      removal.status === 200 ? await reconcileConnections(change, networking, bindings.length > 0) : removal;
    return response.status === 200 ? undefined : response;
  } catch (error) {
    await context.node.detach(id);
    throw error;
  }
}
