import { SkeinError } from "../../base/error.ts";
import { withTimeout } from "../../base/io/with-timeout.ts";
import { times } from "../../base/limit.ts";
import { attachmentLabel, managedLabel } from "../../model/labels/attachment.ts";
import { MissingRight } from "../rights/route-right.ts";
import { type Answer, type Call, type Here, json, type LocalRoute, type WholeAnswer, whole } from "./call.ts";
import {
  attachmentOf,
  type Document,
  type Leg,
  legsOf,
  legsWith,
  withFirstLeg,
  withoutGateway,
} from "./engine/container-legs.ts";
import { refuseUnknownFields, takesManyNetworks, withOldMac } from "./engine/older-engine.ts";
import { readJson } from "./http/body.ts";
import { listOf, memberOf, objectOf, textOf } from "./json.ts";
import { isOwn, swarmIdOf } from "./network-lookup.ts";
import type { Attachment, AttachmentRequest } from "./port.ts";
import { formatPortsLabel, parseBindings, portsLabel } from "./standalone/port-bindings.ts";

/** Routes that create standalone containers, optionally on swarm networks, and exec sessions. */
export function containerRoutes(): readonly LocalRoute[] {
  return [
    { method: "POST", path: "/containers/create", handle: createContainer },
    { method: "POST", path: "/containers/:id/exec", handle: createExec },
  ];
}

/** Creates an exec session and records its node, because later requests contain only the session ID. */
async function createExec({ engines }: Here, asked: Call): Promise<Answer> {
  const call = asked.caller.role === "admin" ? asked : withoutPrivileges(asked);
  const { engine, url, nodeId } = await engines.targetOf(call.url, call.caller, call.signal);
  if (nodeId === undefined) return await engine.relay(call, url);
  const answer = await whole(engine.relay(call, url));
  if (answer.status === 201) engines.remember(textOf(memberOf(JSON.parse(answer.body.toString("utf8")), "Id")), nodeId);
  return answer;
}

/**
 * Re-serializes the body, so that the engine gets exactly what was checked. Throws FORBIDDEN for a privileged session,
 * which has root access to the node.
 */
function withoutPrivileges(call: Call): Call {
  const body = objectOf(readJson(call));
  // Engines match field names case-insensitively.
  const wanted = Object.entries(body).some(([name, value]) => name.toLowerCase() === "privileged" && value === true);
  if (!wanted) return withBody(call, body);
  const reason = `${call.caller.name} has the role ${call.caller.role}: Privileged requires the admin role`;
  throw new MissingRight(reason);
}

async function createContainer(here: Here, call: Call): Promise<Answer> {
  const spoken = await here.engine.minor();
  const asked = objectOf(readJson(call));
  if (call.minor > spoken) refuseUnknownFields(asked, spoken);
  const body = withOldMac(asked, spoken);
  const wanted = legsOf(body);
  const targets = await targetsOf(here, call, wanted);
  const place = targets.size === 0 ? undefined : await placeOn(here, call, { wanted, targets, body });
  if (place !== undefined) return await createOnSwarm(here, call, { wanted, targets, body, place });
  if (wanted.length < 2 || takesManyNetworks(spoken)) {
    return here.engine.relay(body === asked ? call : withBody(call, body));
  }
  return await createOn(here, call, { body, legs: wanted });
}

/** Maps each requested non-engine network to the ID or name to look up in the swarm. */
type Targets = ReadonlyMap<string, string>;

/** The predefined engine networks. Clients send "default" if the user specified no network. */
const everyEngines: ReadonlySet<string> = new Set(["default", "bridge", "host", "none"]);

/** A name of this length matches an ID prefix by chance at most once in a million times. */
const shortIdLength = 5;

export async function targetsOf(here: Here, call: Call, wanted: readonly Leg[]): Promise<Targets> {
  if (here.node.state().local !== "active") return new Map();
  // Engine networks are resolved without the managers, so that they work when there is no leader.
  const named = wanted.filter(({ network }) => !everyEngines.has(network));
  const found = await Promise.all(
    named.map(async ({ network }): Promise<readonly [string, string][]> => {
      const local = await here.engine.get(`/networks/${encodeURIComponent(network)}`, call.signal);
      if (local.status !== 200) return [[network, network]];
      const isName = memberOf(local.value, "Name") === network;
      // The engine treats an unknown name, such as "db", as an ID prefix.
      if (!isName && network.length < shortIdLength) return [[network, network]];
      if (!isOwn(local.value)) return [];
      // If the user gave a name, look up that name in the swarm. The engine removes a network slightly later than the
      // swarm does, so a new network may already have the name.
      return [[network, isName ? network : swarmIdOf(local.value)]];
    }),
  );
  return new Map(found.flat());
}

interface Wish {
  readonly wanted: readonly Leg[];
  readonly targets: Targets;
  readonly body: Document;
}

/**
 * Attaches the container to swarm networks. Returns undefined if a network does not exist, so that the engine reports
 * the error.
 */
async function placeOn(here: Here, call: Call, { wanted, targets, body }: Wish): Promise<Attachment | undefined> {
  // If the container is also on an engine network, the engine publishes the ports.
  const Bindings =
    targets.size === wanted.length ? parseBindings(objectOf(body["HostConfig"]), body["ExposedPorts"]) : [];
  const request: AttachmentRequest = {
    Networks: wanted.flatMap((leg) => {
      const Target = targets.get(leg.network);
      return Target === undefined ? [] : [{ Target, ...attachmentOf(leg, call.query.get("name")) }];
    }),
    // A leader of an older version would publish a port with a HostIp on all addresses.
    Ports: Bindings.filter(({ HostIps }) => HostIps?.includes("0.0.0.0") ?? true).map(
      ({ Protocol, TargetPort, PublishedPort }) => ({ Protocol, TargetPort, PublishedPort }),
    ),
    Bindings,
    Phase: "stopped",
  };
  try {
    return await withTimeout(times.requestMs, call.signal, (signal) => here.node.attach(request, signal));
  } catch (error) {
    if (error instanceof SkeinError && error.code === "NOT_FOUND") return undefined;
    throw error;
  }
}

async function createOnSwarm(
  here: Here,
  call: Call,
  { wanted, targets, body, place }: Wish & { readonly place: Attachment },
): Promise<Answer> {
  const host = objectOf(body["HostConfig"]);
  const ports = targets.size === wanted.length ? formatPortsLabel(host) : undefined;
  const isServed = place.networking.dns.length > 0 || ports !== undefined;
  const legs = legsWith(wanted, isServed ? place.networking : withoutGateway(place.networking), ({ network }) =>
    targets.has(network),
  );
  const { dns, dnsOptions = [] } = place.networking;
  const attached = {
    ...body,
    Labels: {
      ...objectOf(body["Labels"]),
      [managedLabel]: "",
      [attachmentLabel]: place.taskId,
      [portsLabel]: ports ?? "", // Overrides the label of an image that `docker commit` made from a container with ports.
    },
    HostConfig: {
      ...host,
      ...(ports !== undefined && { PortBindings: {}, PublishAllPorts: false }), // Skein publishes the ports instead of the engine.
      Dns: [...dns, ...listOf(host["Dns"])],
      DnsOptions: [...dnsOptions, ...listOf(host["DnsOptions"])],
    },
  };
  let isMade = false;
  try {
    const answer = await createOn(here, call, { body: attached, legs });
    isMade = answer.status === 201;
    if (!isMade) return answer;
    const id = textOf(memberOf(JSON.parse(answer.body.toString("utf8")), "Id"));
    await here.node.reportContainer({ id, taskId: place.taskId });
    return withWarnings(answer, macWarnings(wanted, legs));
  } finally {
    if (!isMade) await here.node.detach(place.id);
  }
}

/** Only warns, because tools that recreate a container send the previous container's MAC addresses. */
function macWarnings(wanted: readonly Leg[], given: readonly Leg[]): readonly string[] {
  const macOf = ({ endpoint }: Leg): string => textOf(endpoint["MacAddress"]);
  return wanted
    .filter((leg) => macOf(leg) !== "" && !given.some((other) => macOf(other) === macOf(leg)))
    .map(
      ({ network }) =>
        `MacAddress has no effect on ${network}: on an overlay network it is derived from the IP address`,
    );
}

function withWarnings(answer: WholeAnswer, warnings: readonly string[]): Answer {
  if (warnings.length === 0) return answer;
  const created = objectOf(JSON.parse(answer.body.toString("utf8")));
  return json(answer.status, { ...created, Warnings: [...listOf(created["Warnings"]), ...warnings] });
}

/** Creates the container and connects its networks one at a time. Engine error messages are returned unchanged. */
async function createOn(
  here: Here,
  call: Call,
  { body, legs: [first, ...others] }: { readonly body: Document; readonly legs: readonly Leg[] },
): Promise<WholeAnswer> {
  const answer = await whole(here.engine.relay(withBody(call, first === undefined ? body : withFirstLeg(body, first))));
  // The error is returned unchanged, because a client that gets "no such image" pulls the image and retries.
  if (answer.status !== 201) return answer;
  const Container = textOf(memberOf(JSON.parse(answer.body.toString("utf8")), "Id"));
  for (const { network, endpoint } of others) {
    const path = `/networks/${encodeURIComponent(network)}/connect`;
    const request = withBody(call, { Container, EndpointConfig: endpoint });
    const connected = await whole(here.engine.relay(request, path));
    if (connected.status === 200) continue;
    const removal = { method: "DELETE", body: new Uint8Array(), signal: AbortSignal.timeout(times.requestMs) };
    await here.engine.relay({ ...call, ...removal }, `/containers/${Container}?force=1`);
    // Never returns 404, even for a missing network, because clients would mistake it for a missing image.
    throw new SkeinError("UNKNOWN", {
      reason: textOf(memberOf(JSON.parse(connected.body.toString("utf8")), "message")),
    });
  }
  return answer;
}

export function withBody(call: Call, value: unknown): Call {
  const headers = { ...call.headers, "content-type": "application/json" };
  return { ...call, headers, body: Buffer.from(JSON.stringify(value)) };
}
