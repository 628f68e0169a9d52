import { withTimeout } from "../../../../base/io/with-timeout.ts";
import { asArray, asObject, asString, getField } from "../../../../base/json.ts";
import { attachmentLabel, managedLabel } from "../../../../model/labels/attachment.ts";
import { SkeinError } from "../../../../model/shared/error.ts";
import { times } from "../../../../model/shared/limit.ts";
import { PermissionDeniedError } from "../../../authz/rbac/routes.ts";
import type { Attachment, AttachmentRequest } from "../../backend.ts";
import { type ApiResponse, type BufferedResponse, bufferResponse, type Call, json } from "../../call.ts";
import {
  buildEndpoints,
  type Document,
  type Endpoint,
  getRequestedEndpoints,
  toAttachmentRequest,
  withoutGateway,
  withPrimaryEndpoint,
} from "../../engine/container-endpoints.ts";
import { rejectUnsupportedFields, supportsMultipleNetworks, withLegacyMacAddress } from "../../engine/older-engine.ts";
import { readJson } from "../../http/body.ts";
import type { LocalContext, LocalRoute } from "../../local-route.ts";
import { getSwarmId, isDockerSwarmNetwork, isSwarmNetwork } from "../../network/lookup.ts";
import { formatPortsLabel, parseBindings, portsLabel } from "../../standalone/port-bindings.ts";
import { addedDnsLabel } from "../../standalone/requested-config.ts";

/** Routes that create standalone containers, optionally on swarm networks, and exec sessions. */
export function containerRoutes(): readonly LocalRoute[] {
  return [
    { method: "POST", path: "/containers/create", role: "admin", handle: createContainer },
    { method: "POST", path: "/containers/:id/exec", role: "deploy", handle: createExec },
  ];
}

/** Creates an exec session and records its node, because later requests contain only the session ID. */
async function createExec({ engines }: LocalContext, original: Call): Promise<ApiResponse> {
  const call = original.caller.role === "admin" ? original : withoutPrivileges(original);
  const { engine, url, nodeId } = await engines.resolveTarget(call.url, call.caller, call.signal);
  if (nodeId === undefined) return await engine.relay(call, url);
  const response = await bufferResponse(engine.relay(call, url));
  if (response.status === 201)
    engines.recordSession(asString(getField(JSON.parse(response.body.toString("utf8")), "Id")), nodeId);
  return response;
}

/**
 * Throws FORBIDDEN for a privileged exec session, because such a session has root access to the node. Otherwise
 * re-serializes the body, so that the engine receives exactly the data that was checked.
 */
function withoutPrivileges(call: Call): Call {
  const body = asObject(readJson(call));
  // Engines match field names case-insensitively.
  const isPrivileged = Object.entries(body).some(
    ([name, value]) => name.toLowerCase() === "privileged" && value === true,
  );
  if (!isPrivileged) return withBody(call, body);
  const reason = `${call.caller.name} has the role ${call.caller.role}: Privileged requires the admin role`;
  throw new PermissionDeniedError(reason);
}

async function createContainer(context: LocalContext, call: Call): Promise<ApiResponse> {
  const engineMinor = await context.engine.getApiMinor();
  const original = asObject(readJson(call));
  if (call.minor > engineMinor) rejectUnsupportedFields(original, engineMinor);
  const body = withLegacyMacAddress(original, engineMinor);
  const requestedEndpoints = getRequestedEndpoints(body);
  const targets = await findSwarmTargets(context, call, requestedEndpoints);
  const attachment =
    targets.size === 0 ? undefined : await attachToSwarm(context, call, { requestedEndpoints, targets, body });
  if (attachment !== undefined)
    return await createOnSwarm(context, call, { requestedEndpoints, targets, body, attachment });
  if (requestedEndpoints.length < 2 || supportsMultipleNetworks(engineMinor)) {
    return context.engine.relay(body === original ? call : withBody(call, body));
  }
  return await createAndConnect(context, call, { body, endpoints: requestedEndpoints });
}

/**
 * The requested networks that are not local engine networks. Each map value is the ID or name to look up in the swarm.
 */
type SwarmTargets = ReadonlyMap<string, string>;

/** The predefined engine networks. Clients send "default" if the user specified no network. */
const predefinedNetworkNames: ReadonlySet<string> = new Set(["default", "bridge", "host", "none"]);

/**
 * The minimum length at which a network reference is treated as an ID prefix. The chance that a name of this length
 * accidentally matches an ID prefix is at most one in a million.
 */
const shortIdLength = 5;

export async function findSwarmTargets(
  context: LocalContext,
  call: Call,
  requestedEndpoints: readonly Endpoint[],
): Promise<SwarmTargets> {
  if (context.node.state().local !== "active") return new Map();
  // Check the local engine first, so that engine networks can be used even when there is no leader.
  const namedEndpoints = requestedEndpoints.filter(({ network }) => !predefinedNetworkNames.has(network));
  const found = await Promise.all(
    namedEndpoints.map(async ({ network }): Promise<readonly [string, string][]> => {
      const local = await context.engine.get(`/networks/${encodeURIComponent(network)}`, call.signal);
      if (local.status !== 200) return [[network, network]];
      const isNameMatch = getField(local.value, "Name") === network;
      // A short name such as "db" may have matched an engine network's ID prefix by chance, so look up the name in the
      // swarm.
      if (!isNameMatch && network.length < shortIdLength) return [[network, network]];
      // During a takeover, Docker Swarm still has a network with the same name as Skein's network.
      if (isNameMatch && isDockerSwarmNetwork(local.value)) return [[network, network]];
      if (!isSwarmNetwork(local.value)) return [];
      // Only the engine knows the name NAME_ID, which it uses if the plain name is taken.
      if (network.endsWith(`_${getSwarmId(local.value)}`)) return [[network, getSwarmId(local.value)]];
      // If the user gave a name, look up the name rather than the ID in the swarm. The engine removes a network
      // slightly later than the swarm does, so the name may already belong to a new swarm network.
      return [[network, isNameMatch ? network : getSwarmId(local.value)]];
    }),
  );
  return new Map(found.flat());
}

interface CreateRequest {
  readonly requestedEndpoints: readonly Endpoint[];
  readonly targets: SwarmTargets;
  readonly body: Document;
}

/**
 * Attaches the container to swarm networks. Returns undefined if a network does not exist, so that the engine reports
 * the error.
 */
async function attachToSwarm(
  context: LocalContext,
  call: Call,
  { requestedEndpoints, targets, body }: CreateRequest,
): Promise<Attachment | undefined> {
  // If the container is also on an engine network, the engine publishes the ports.
  const Bindings =
    targets.size === requestedEndpoints.length ? parseBindings(asObject(body["HostConfig"]), body["ExposedPorts"]) : [];
  const request: AttachmentRequest = {
    Networks: requestedEndpoints.flatMap((connection) => {
      const Target = targets.get(connection.network);
      return Target === undefined ? [] : [{ Target, ...toAttachmentRequest(connection, call.query.get("name")) }];
    }),
    Bindings,
    Phase: "stopped",
  };
  try {
    return await withTimeout(times.requestMs, call.signal, (signal) => context.node.attach(request, signal));
  } catch (error) {
    if (error instanceof SkeinError && error.code === "NOT_FOUND") return undefined;
    throw error;
  }
}

async function createOnSwarm(
  context: LocalContext,
  call: Call,
  { requestedEndpoints, targets, body, attachment }: CreateRequest & { readonly attachment: Attachment },
): Promise<ApiResponse> {
  const host = asObject(body["HostConfig"]);
  const ports = targets.size === requestedEndpoints.length ? formatPortsLabel(host) : undefined;
  const needsGateway = attachment.networking.dns.length > 0 || ports !== undefined;
  const endpoints = buildEndpoints(
    requestedEndpoints,
    needsGateway ? attachment.networking : withoutGateway(attachment.networking),
    ({ network }) => targets.has(network),
  );
  const { dns, dnsOptions = [] } = attachment.networking;
  const attachedBody = {
    ...body,
    Labels: {
      ...asObject(body["Labels"]),
      [managedLabel]: "",
      [attachmentLabel]: attachment.taskId,
      // Always set this label, even to an empty value, to override the image's label. An image created by `docker
      // commit` inherits the ports label of the original container.
      [portsLabel]: ports ?? "",
      [addedDnsLabel]: JSON.stringify({ Dns: dns, DnsOptions: dnsOptions }),
    },
    HostConfig: {
      ...host,
      ...(ports !== undefined && { PortBindings: {}, PublishAllPorts: false }), // Skein publishes the ports instead of the engine.
      Dns: [...dns, ...asArray(host["Dns"])],
      DnsOptions: [...dnsOptions, ...asArray(host["DnsOptions"])],
    },
  };
  let isCreated = false;
  try {
    const response = await createAndConnect(context, call, { body: attachedBody, endpoints });
    isCreated = response.status === 201;
    if (!isCreated) return response;
    const id = asString(getField(JSON.parse(response.body.toString("utf8")), "Id"));
    await context.node.reportContainer({ id, taskId: attachment.taskId });
    return withWarnings(response, getMacAddressWarnings(requestedEndpoints, endpoints));
  } finally {
    if (!isCreated) await context.node.detach(attachment.id);
  }
}

/**
 * Returns warnings for requested MAC addresses that have no effect. Such requests are not rejected, because tools that
 * recreate a container send the MAC addresses of the previous container.
 */
function getMacAddressWarnings(
  requestedEndpoints: readonly Endpoint[],
  endpoints: readonly Endpoint[],
): readonly string[] {
  const getMacAddress = ({ endpoint }: Endpoint): string => asString(endpoint["MacAddress"]);
  return requestedEndpoints
    .filter(
      (connection) =>
        getMacAddress(connection) !== "" &&
        !endpoints.some((other) => getMacAddress(other) === getMacAddress(connection)),
    )
    .map(
      ({ network }) =>
        `MacAddress has no effect on ${network}: on an overlay network it is derived from the IP address`,
    );
}

function withWarnings(response: BufferedResponse, warnings: readonly string[]): ApiResponse {
  if (warnings.length === 0) return response;
  const createResponse = asObject(JSON.parse(response.body.toString("utf8")));
  return json(response.status, { ...createResponse, Warnings: [...asArray(createResponse["Warnings"]), ...warnings] });
}

/** Creates the container and connects its networks one at a time. Engine error messages are returned unchanged. */
async function createAndConnect(
  context: LocalContext,
  call: Call,
  { body, endpoints: [first, ...rest] }: { readonly body: Document; readonly endpoints: readonly Endpoint[] },
): Promise<BufferedResponse> {
  const response = await bufferResponse(
    context.engine.relay(withBody(call, first === undefined ? body : withPrimaryEndpoint(body, first))),
  );
  // Return the error unchanged, because a client that receives "no such image" pulls the image and retries.
  if (response.status !== 201) return response;
  const Container = asString(getField(JSON.parse(response.body.toString("utf8")), "Id"));
  for (const { network, endpoint } of rest) {
    const path = `/networks/${encodeURIComponent(network)}/connect`;
    const request = withBody(call, { Container, EndpointConfig: endpoint });
    const connectResponse = await bufferResponse(context.engine.relay(request, path));
    if (connectResponse.status === 200) continue;
    const removeRequest = { method: "DELETE", body: new Uint8Array(), signal: AbortSignal.timeout(times.requestMs) };
    await context.engine.relay({ ...call, ...removeRequest }, `/containers/${Container}?force=1`);
    // Never return 404 here, even for a missing network, because clients would interpret a 404 as a missing image.
    throw new SkeinError("UNKNOWN", {
      reason: asString(getField(JSON.parse(connectResponse.body.toString("utf8")), "message")),
    });
  }
  return response;
}

export function withBody(call: Call, value: unknown): Call {
  const headers = { ...call.headers, "content-type": "application/json" };
  return { ...call, headers, body: Buffer.from(JSON.stringify(value)) };
}
