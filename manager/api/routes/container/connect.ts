import { withTimeout } from "../../../../base/io/with-timeout.ts";
import { asArray, asObject, asString, getField } from "../../../../base/json.ts";
import { attachmentLabel } from "../../../../model/labels/attachment.ts";
import type { ContainerNetworking } from "../../../../model/network/container-networking.ts";
import type { NetworkAttachmentConfig } from "../../../../model/service/spec.ts";
import { SkeinError } from "../../../../model/shared/error.ts";
import { times } from "../../../../model/shared/limit.ts";
import type { AttachedTask } from "../../../../model/task/attached-task.ts";
import type { Attachment, AttachmentRequest } from "../../backend.ts";
import { type ApiResponse, bufferResponse, type Call, empty } from "../../call.ts";
import {
  type Document,
  type Endpoint,
  toAttachmentRequest,
  toOriginalRequest,
} from "../../engine/container-endpoints.ts";
import { rejectUnsupportedConnectFields } from "../../engine/older-engine.ts";
import { readJson } from "../../http/body.ts";
import type { LocalContext, LocalRoute } from "../../local-route.ts";
import { getSwarmId, listSwarmNetworksOnEngine } from "../../network/lookup.ts";
import { type Container, diffConnections, parseContainer } from "../../standalone/connections.ts";
import { parsePortsLabel } from "../../standalone/port-bindings.ts";
import { findSwarmTargets, withBody } from "./create.ts";

/** One request to connect or disconnect a container. */
interface NetworkChange {
  readonly context: LocalContext;
  readonly call: Call;
  readonly body: Document;
  /** The container's state before the request. */
  readonly container: Container;
  readonly attachedTask: AttachedTask | undefined;
}

/** Changes the container's swarm networks. `target` is the name or ID of the requested network. */
type NetworkAction = (change: NetworkChange, target: string) => Promise<ApiResponse>;

/**
 * Routes for `docker network connect` and `disconnect`. A container has a single attachment for all its swarm networks.
 * The managers update the attachment first, and then the engine's connections are reconciled with it.
 */
export function connectRoutes(): readonly LocalRoute[] {
  // Requests for the same container run one at a time, because each depends on the result of the previous request.
  const queues = new Map<string, Promise<unknown>>();
  const route = (path: string, action: NetworkAction): LocalRoute => ({
    method: "POST",
    path,
    role: "admin",
    handle: async (context, call) => {
      if (call.minor >= 54)
        rejectUnsupportedConnectFields(asObject(readJson(call)), await context.engine.getApiMinor());
      const { id } = await inspectContainer(context, call, asString(getField(readJson(call), "Container")));
      if (id === "") return await relay(context, call);
      const response = (queues.get(id) ?? Promise.resolve()).then(() => runAction(context, call, id, action));
      const finished: Promise<unknown> = response
        .catch(() => {})
        .then(() => queues.get(id) === finished && queues.delete(id));
      queues.set(id, finished);
      return await response;
    },
  });
  return [route("/networks/:id/connect", connect), route("/networks/:id/disconnect", disconnect)];
}

async function runAction(
  context: LocalContext,
  clientCall: Call,
  id: string,
  action: NetworkAction,
): Promise<ApiResponse> {
  // Ignore client disconnects, which would otherwise leave the container partially connected.
  const call = { ...clientCall, signal: AbortSignal.timeout(4 * times.requestMs) };
  const container = await inspectContainer(context, call, id);
  const attachedTask = await context.node.findAttachment(
    { id, taskId: asString(container.labels[attachmentLabel]) },
    call.signal,
  );
  const change = { context, call, body: asObject(readJson(call)), container, attachedTask };
  const [target] = (
    await findSwarmTargets(context, call, [{ network: call.params["id"] ?? "", endpoint: {} }])
  ).values();
  try {
    if (target !== undefined) return await action(change, target);
  } catch (error) {
    // The swarm has no such network, so pass the request to the engine. The engine either matches the key as an ID
    // prefix or reports the error.
    if (!(error instanceof SkeinError && error.code === "NOT_FOUND")) throw error;
  }
  const response = await relay(context, call);
  // Reconcile the swarm connections, because the container may have gained or lost an engine network that provides its
  // default route.
  return response.status === 200 && attachedTask !== undefined
    ? await reconcileConnections(change, attachedTask.networking)
    : response;
}

async function connect(change: NetworkChange, target: string): Promise<ApiResponse> {
  const { container, body } = change;
  if (isTask(container)) {
    const reason = `container ${container.name} is a task: use "docker service update --network-add ${target}"`;
    throw new SkeinError("FORBIDDEN", { reason });
  }
  const existingConnection = findConnection(container, target);
  if (existingConnection !== undefined) {
    throw new SkeinError("FORBIDDEN", {
      reason: `endpoint with name ${container.name} already exists in network ${existingConnection.network}`,
    });
  }
  const before = getSwarmNetworks(change);
  // First detach any networks left over from an interrupted request. Otherwise the container would keep its address and
  // aliases on those networks.
  if (before.length < (change.attachedTask?.task.attachments.length ?? 0)) await attach(change, before);
  const endpoint = asObject(body["EndpointConfig"]);
  const addedNetwork = { Target: target, ...toAttachmentRequest({ network: target, endpoint }, container.name) };
  let attachment: Attachment | undefined;
  let response: ApiResponse | undefined;
  try {
    attachment = await attach(change, [...before, addedNetwork]);
    response = await reconcileConnections(change, attachment.networking);
    await change.context.node.reportContainer({ id: container.id, taskId: attachment.taskId });
    return response;
  } finally {
    // Ignore rollback errors, so that the original failure is reported. The next network change for this container
    // cleans up anything that is left over.
    if (response?.status !== 200) await rollBackConnect(change, attachment, before).catch(() => {});
  }
}

async function rollBackConnect(
  change: NetworkChange,
  attachment: Attachment | undefined,
  before: readonly NetworkAttachmentConfig[],
): Promise<void> {
  if (change.attachedTask === undefined && before.length === 0) {
    await reconcileConnections(change, noNetworks);
    if (attachment !== undefined) await change.context.node.detach(attachment.id);
  } else await reconcileConnections(change, (await attach(change, before, attachment?.id)).networking);
}

const noNetworks: ContainerNetworking = { attachments: [], dns: [] };

async function disconnect(change: NetworkChange, target: string): Promise<ApiResponse> {
  const { context, call, container, attachedTask, body } = change;
  const existingConnection = findConnection(container, target);
  if (attachedTask === undefined) return await relay(context, call);
  const rest = getSwarmNetworks(change).filter(({ Target }) => Target !== existingConnection?.swarmId);
  if (rest.length === attachedTask.task.attachments.length) return await relay(context, call);
  let networking: ContainerNetworking;
  try {
    ({ networking } = await attach(change, rest));
  } catch (error) {
    if (body["Force"] !== true) throw error;
    return await relay(context, call);
  }
  const response = await reconcileConnections(change, networking);
  // Remove the attachment only if the container was not created on swarm networks. A container that was created on them
  // needs the attachment for its DNS server and published ports.
  if (rest.length === 0 && !(attachmentLabel in container.labels))
    await context.node.detach(attachedTask.task.serviceId);
  return response;
}

function isTask({ labels }: Container): boolean {
  return "com.docker.swarm.task.id" in labels;
}

function findConnection({ connections }: Container, target: string): Container["connections"][number] | undefined {
  const swarmConnections = connections.filter(({ swarmId }) => swarmId !== "");
  // Treat the string as an ID prefix only if it has at least five characters. A shorter string could be the name of
  // another network that matches an ID by chance.
  return (
    swarmConnections.find(({ network }) => network === target) ??
    swarmConnections.find(({ swarmId }) => target.length >= 5 && swarmId.startsWith(target))
  );
}

/**
 * Returns the attachment requests for the container's current swarm networks. If the managers have no record of a
 * network, the request asks for the address that the container currently has on that network.
 */
function getSwarmNetworks({ container, attachedTask }: NetworkChange): readonly NetworkAttachmentConfig[] {
  const swarmConnections = container.connections.filter(({ swarmId }) => swarmId !== "");
  const knownNetworks = (attachedTask?.task.spec.Networks ?? []).filter(({ Target }) =>
    swarmConnections.some(({ swarmId }) => swarmId === Target),
  );
  const unknownConnections = swarmConnections.filter(
    ({ swarmId }) => !knownNetworks.some(({ Target }) => Target === swarmId),
  );
  const toRequest = container.isRunning ? toAttachmentRequest : toOriginalRequest;
  return [
    ...knownNetworks,
    ...unknownConnections.map((connection) => ({
      Target: connection.swarmId,
      ...toRequest(connection, container.name),
    })),
  ];
}

function attach(
  { context, call, container, attachedTask }: NetworkChange,
  Networks: readonly NetworkAttachmentConfig[],
  Id = attachedTask?.task.serviceId,
): Promise<Attachment> {
  const request: AttachmentRequest = {
    Networks,
    ...(Id === undefined ? { Container: container.id } : { Id }),
    ...(!container.isRunning && { Phase: "stopped" }),
  };
  return withTimeout(times.requestMs, call.signal, (signal) => context.node.attach(request, signal)).catch(
    (error: unknown) => {
      if (!(error instanceof SkeinError) || error.code !== "UNAVAILABLE") throw error;
      const reason = `failed to change the networks of ${container.name}; check that the swarm has a leader (${error.message})`;
      throw new SkeinError("UNAVAILABLE", { reason }, error);
    },
  );
}

/** Reconciles the container's connections with `networking`. Returns the engine's first error response, if any. */
export async function reconcileConnections(
  change: NetworkChange,
  networking: ContainerNetworking,
  hasBindings = parsePortsLabel(change.container.labels) !== undefined,
): Promise<ApiResponse> {
  const { context, call, container, attachedTask } = change;
  const hasPorts = hasBindings || (attachedTask?.task.ports.length ?? 0) > 0;
  const changes = diffConnections(await inspectContainer(context, call, container.id), networking, hasPorts);
  const requests = [
    ...changes.disconnect.map((network) => ({ network, verb: "disconnect", body: {} })),
    ...changes.connect.map((connection) => ({
      network: connection.network,
      verb: "connect",
      body: { EndpointConfig: buildEndpointSettings(change, connection) },
    })),
  ];
  for (const { network, verb, body } of requests) {
    const path = `/networks/${encodeURIComponent(network)}/${verb}`;
    const response = await bufferResponse(
      context.engine.relay(withBody(call, { Container: container.id, ...body }), path),
    );
    if (response.status !== 200) return response;
  }
  return empty(200);
}

/**
 * Adds the user's endpoint settings that are relevant only to the engine. The settings come from the request. If an
 * existing connection is being recreated, they come from that connection instead.
 */
function buildEndpointSettings({ container, body }: NetworkChange, { network, endpoint }: Endpoint): Document {
  if (network.startsWith("skein_gateway_")) return endpoint;
  const currentConnection = container.connections.find((connection) => connection.network === network);
  const { Links, MacAddress, GwPriority, IPAMConfig } = currentConnection?.endpoint ?? asObject(body["EndpointConfig"]);
  // On an overlay network, the MAC address is derived from the IP address, which may have changed.
  const hasDerivedMacAddress = currentConnection !== undefined && "skein.interface" in asObject(endpoint["DriverOpts"]);
  return {
    Links,
    ...(!hasDerivedMacAddress && { MacAddress }),
    GwPriority,
    ...endpoint,
    IPAMConfig: { ...asObject(IPAMConfig), ...asObject(endpoint["IPAMConfig"]) },
  };
}

/** Inspects a container. The returned ID is "" if the engine has no such container. */
export async function inspectContainer({ engine }: LocalContext, { signal }: Call, key: string): Promise<Container> {
  const { value } = await engine.get(`/containers/${encodeURIComponent(key)}/json`, signal);
  return parseContainer(value, asArray((await engine.get("/networks", signal)).value));
}

/** Proxies the request to the engine, replacing a swarm network ID with the engine's own ID. */
async function relay(context: LocalContext, call: Call): Promise<ApiResponse> {
  const { id = "" } = call.params;
  const engineNetwork = (await listSwarmNetworksOnEngine(context.engine, call.signal)).find(
    (network) => getSwarmId(network) === id,
  );
  return await bufferResponse(
    context.engine.relay(
      call,
      engineNetwork === undefined ? call.url : call.url.replace(id, asString(getField(engineNetwork, "Id"))),
    ),
  );
}
