import { SkeinError } from "../../base/error.ts";
import { withTimeout } from "../../base/io/with-timeout.ts";
import { times } from "../../base/limit.ts";
import { attachmentLabel } from "../../model/labels/attachment.ts";
import type { ContainerNetworking } from "../../model/network/container-networking.ts";
import type { NetworkAttachmentConfig } from "../../model/service/spec.ts";
import type { AttachedTask } from "../../model/task/attached-task.ts";
import { type Answer, type Call, empty, type Here, type LocalRoute, whole } from "./call.ts";
import { type Container, connectionChanges, containerFrom } from "./connections.ts";
import { attachmentOf, type Document, type Leg, originalRequestOf } from "./engine/container-legs.ts";
import { refuseUnknownConnectFields } from "./engine/older-engine.ts";
import { readJson } from "./http/body.ts";
import { listOf, memberOf, objectOf, textOf } from "./json.ts";
import { ownNetworks, swarmIdOf } from "./network-lookup.ts";
import type { Attachment, AttachmentRequest } from "./port.ts";
import { targetsOf, withBody } from "./route-container.ts";
import { parsePortsLabel } from "./standalone/port-bindings.ts";

/** One request to connect or disconnect a container. */
interface Change {
  readonly here: Here;
  readonly call: Call;
  readonly body: Document;
  /** The container's state before the request. */
  readonly container: Container;
  readonly held: AttachedTask | undefined;
}

/** Changes the container's swarm networks. `target` is the name or ID of the requested network. */
type Action = (change: Change, target: string) => Promise<Answer>;

/**
 * Routes for `docker network connect` and `disconnect`. A container has a single attachment for all its swarm networks.
 * The managers update the attachment first, and then the engine's connections are reconciled with it.
 */
export function connectRoutes(): readonly LocalRoute[] {
  // Requests are serialized per container, because each depends on the result of the previous request.
  const queues = new Map<string, Promise<unknown>>();
  const route = (path: string, action: Action): LocalRoute => ({
    method: "POST",
    path,
    handle: async (here, call) => {
      if (call.minor >= 54) refuseUnknownConnectFields(objectOf(readJson(call)), await here.engine.minor());
      const { id } = await inspect(here, call, textOf(memberOf(readJson(call), "Container")));
      if (id === "") return await relay(here, call);
      const answer = (queues.get(id) ?? Promise.resolve()).then(() => perform(here, call, id, action));
      const over: Promise<unknown> = answer.catch(() => {}).then(() => queues.get(id) === over && queues.delete(id));
      queues.set(id, over);
      return await answer;
    },
  });
  return [route("/networks/:id/connect", connect), route("/networks/:id/disconnect", disconnect)];
}

async function perform(here: Here, asked: Call, id: string, action: Action): Promise<Answer> {
  // A client that disconnects must not leave the container partially connected.
  const call = { ...asked, signal: AbortSignal.timeout(4 * times.requestMs) };
  const container = await inspect(here, call, id);
  const held = await here.node.attachmentOf({ id, taskId: textOf(container.labels[attachmentLabel]) }, call.signal);
  const change = { here, call, body: objectOf(readJson(call)), container, held };
  const [target] = (await targetsOf(here, call, [{ network: call.params["id"] ?? "", endpoint: {} }])).values();
  try {
    if (target !== undefined) return await action(change, target);
  } catch (error) {
    // The swarm has no such network. The engine either matches the key as an ID prefix or reports the error.
    if (!(error instanceof SkeinError && error.code === "NOT_FOUND")) throw error;
  }
  const answer = await relay(here, call);
  // The container may have gained or lost a network that provides its default route.
  return answer.status === 200 && held !== undefined ? await match(change, held.networking) : answer;
}

async function connect(change: Change, target: string): Promise<Answer> {
  const { container, body } = change;
  if (isTask(container)) {
    const reason = `container ${container.name} is a task: use "docker service update --network-add ${target}"`;
    throw new SkeinError("FORBIDDEN", { reason });
  }
  const present = connectionTo(container, target);
  if (present !== undefined) {
    throw new SkeinError("FORBIDDEN", {
      reason: `endpoint with name ${container.name} already exists in network ${present.network}`,
    });
  }
  const before = networksOf(change);
  // Drops leftovers from an interrupted request, which would otherwise keep their address and aliases.
  if (before.length < (change.held?.task.attachments.length ?? 0)) await attach(change, before);
  const endpoint = objectOf(body["EndpointConfig"]);
  const added = { Target: target, ...attachmentOf({ network: target, endpoint }, container.name) };
  let made: Attachment | undefined;
  let answer: Answer | undefined;
  try {
    made = await attach(change, [...before, added]);
    answer = await match(change, made.networking);
    await change.here.node.reportContainer({ id: container.id, taskId: made.taskId });
    return answer;
  } finally {
    // Rollback errors are ignored so that the original failure is reported. The container's next change repairs any
    // leftovers.
    if (answer?.status !== 200) await undo(change, made, before).catch(() => {});
  }
}

async function undo(
  change: Change,
  made: Attachment | undefined,
  before: readonly NetworkAttachmentConfig[],
): Promise<void> {
  if (change.held === undefined && before.length === 0) {
    await match(change, noNetworks);
    if (made !== undefined) await change.here.node.detach(made.id);
  } else await match(change, (await attach(change, before, made?.id)).networking);
}

const noNetworks: ContainerNetworking = { attachments: [], dns: [] };

async function disconnect(change: Change, target: string): Promise<Answer> {
  const { here, call, container, held, body } = change;
  const present = connectionTo(container, target);
  if (held === undefined) return await relay(here, call);
  const rest = networksOf(change).filter(({ Target }) => Target !== present?.swarmId);
  if (rest.length === held.task.attachments.length) return await relay(here, call);
  let networking: ContainerNetworking;
  try {
    ({ networking } = await attach(change, rest));
  } catch (error) {
    if (body["Force"] !== true) throw error;
    return await relay(here, call);
  }
  const answer = await match(change, networking);
  // A container created on swarm networks keeps its attachment, which provides its DNS server and published ports.
  if (rest.length === 0 && !(attachmentLabel in container.labels)) await here.node.detach(held.task.serviceId);
  return answer;
}

function isTask({ labels }: Container): boolean {
  return "com.docker.swarm.task.id" in labels;
}

function connectionTo({ connections }: Container, target: string): Container["connections"][number] | undefined {
  const own = connections.filter(({ swarmId }) => swarmId !== "");
  // Requires a minimum prefix length, because another network's short name could match an ID prefix by chance.
  return (
    own.find(({ network }) => network === target) ??
    own.find(({ swarmId }) => target.length >= 5 && swarmId.startsWith(target))
  );
}

/**
 * Returns the container's swarm networks. Networks missing from its attachment are requested with their current
 * addresses.
 */
function networksOf({ container, held }: Change): readonly NetworkAttachmentConfig[] {
  const own = container.connections.filter(({ swarmId }) => swarmId !== "");
  const known = (held?.task.spec.Networks ?? []).filter(({ Target }) => own.some(({ swarmId }) => swarmId === Target));
  const unknown = own.filter(({ swarmId }) => !known.some(({ Target }) => Target === swarmId));
  const requestOf = container.isRunning ? attachmentOf : originalRequestOf;
  return [...known, ...unknown.map((leg) => ({ Target: leg.swarmId, ...requestOf(leg, container.name) }))];
}

function attach(
  { here, call, container, held }: Change,
  Networks: readonly NetworkAttachmentConfig[],
  Id = held?.task.serviceId,
): Promise<Attachment> {
  const request: AttachmentRequest = {
    Networks,
    Ports: [],
    ...(Id === undefined ? { Container: container.id } : { Id }),
    ...(!container.isRunning && { Phase: "stopped" }),
  };
  return withTimeout(times.requestMs, call.signal, (signal) => here.node.attach(request, signal)).catch(
    (error: unknown) => {
      if (!(error instanceof SkeinError) || error.code !== "UNAVAILABLE") throw error;
      const reason = `failed to change the networks of ${container.name}; check that the swarm has a leader (${error.message})`;
      throw new SkeinError("UNAVAILABLE", { reason }, error);
    },
  );
}

/** Reconciles the container's connections with `networking`. Returns the engine's first error response, if any. */
export async function match(
  change: Change,
  networking: ContainerNetworking,
  hasBindings = parsePortsLabel(change.container.labels) !== undefined,
): Promise<Answer> {
  const { here, call, container, held } = change;
  const hasPorts = hasBindings || (held?.task.ports.length ?? 0) > 0;
  const changes = connectionChanges(await inspect(here, call, container.id), networking, hasPorts);
  const requests = [
    ...changes.disconnect.map((network) => ({ network, verb: "disconnect", body: {} })),
    ...changes.connect.map((leg) => ({
      network: leg.network,
      verb: "connect",
      body: { EndpointConfig: settingsOf(change, leg) },
    })),
  ];
  for (const { network, verb, body } of requests) {
    const path = `/networks/${encodeURIComponent(network)}/${verb}`;
    const answer = await whole(here.engine.relay(withBody(call, { Container: container.id, ...body }), path));
    if (answer.status !== 200) return answer;
  }
  return empty(200);
}

/** Adds the user's engine-only endpoint settings, taken from the request or from the connection being recreated. */
function settingsOf({ container, body }: Change, { network, endpoint }: Leg): Document {
  if (network.startsWith("skein_gateway_")) return endpoint;
  const former = container.connections.find((one) => one.network === network);
  const { Links, MacAddress, GwPriority, IPAMConfig } = former?.endpoint ?? objectOf(body["EndpointConfig"]);
  // On an overlay network, the MAC address is derived from the IP address, which may have changed.
  const isDerived = former !== undefined && "skein.interface" in objectOf(endpoint["DriverOpts"]);
  return {
    Links,
    ...(!isDerived && { MacAddress }),
    GwPriority,
    ...endpoint,
    IPAMConfig: { ...objectOf(IPAMConfig), ...objectOf(endpoint["IPAMConfig"]) },
  };
}

/** Inspects a container. The returned ID is "" if the engine has no such container. */
export async function inspect({ engine }: Here, { signal }: Call, key: string): Promise<Container> {
  const { value } = await engine.get(`/containers/${encodeURIComponent(key)}/json`, signal);
  return containerFrom(value, listOf((await engine.get("/networks", signal)).value));
}

/** Proxies the request to the engine, replacing a swarm network ID with the engine's own ID. */
async function relay(here: Here, call: Call): Promise<Answer> {
  const { id = "" } = call.params;
  const side = (await ownNetworks(here.engine, call.signal)).find((network) => swarmIdOf(network) === id);
  return await whole(
    here.engine.relay(call, side === undefined ? call.url : call.url.replace(id, textOf(memberOf(side, "Id")))),
  );
}
