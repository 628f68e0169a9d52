import { isIP } from "node:net";
import { asArray, asObject, asString, getField } from "../../../base/json.ts";
import { badRequest } from "../../../model/shared/error.ts";
import { limits } from "../../../model/shared/limit.ts";
import type { PortBinding } from "../../../model/task/standalone.ts";
import type { Document } from "../engine/container-endpoints.ts";

/**
 * The label on a container whose ports are published by Skein instead of Docker Engine. Its value is the `PortBindings`
 * and `PublishAllPorts` of the container's HostConfig, as JSON.
 */
export const portsLabel = "skein.ports";

/** The value of `portsLabel`, or undefined for a container that publishes no port. */
export function formatPortsLabel({ PortBindings, PublishAllPorts }: Document): string | undefined {
  if (Object.keys(asObject(PortBindings)).length === 0 && PublishAllPorts !== true) return undefined;
  return JSON.stringify({ PortBindings: asObject(PortBindings), PublishAllPorts: PublishAllPorts === true });
}

/** Reads the fields of HostConfig from `portsLabel`. */
export function parsePortsLabel(labels: Document): Document | undefined {
  const value = parseLabel(labels[portsLabel]);
  return value && { PortBindings: asObject(value["PortBindings"]), PublishAllPorts: value["PublishAllPorts"] === true };
}

/**
 * Parses a label that contains JSON. Returns undefined if the JSON is invalid, which can happen because users can set
 * any label or driver option.
 */
export function parseLabel(text: unknown): Document | undefined {
  try {
    return asObject(JSON.parse(asString(text)));
  } catch {
    return undefined;
  }
}

/** Parses the port bindings that `-p` and `-P` request. Throws BAD_REQUEST. */
export function parseBindings(
  { PortBindings, PublishAllPorts }: Document,
  exposedPorts?: unknown,
): readonly PortBinding[] {
  const portBindings = asObject(PortBindings);
  const exposedPortKeys = PublishAllPorts === true ? Object.keys(asObject(exposedPorts)) : [];
  const bindings = [...new Set([...Object.keys(portBindings), ...exposedPortKeys])].flatMap((key) => {
    const hostPorts = asArray(portBindings[key]);
    const requested = hostPorts.length === 0 && exposedPortKeys.includes(key) ? [{}] : hostPorts;
    return [...Map.groupBy(requested, (binding) => asString(getField(binding, "HostPort")))].map(([hostPort, same]) =>
      toBinding(
        key,
        hostPort,
        same.map((binding) => asString(getField(binding, "HostIp"))),
      ),
    );
  });
  if (bindings.length > limits.portsMax) throw badRequest(`a container can publish at most ${limits.portsMax} ports`);
  for (const binding of bindings) checkBinding(binding);
  return bindings;
}

function toBinding(containerPort: string, hostPort: string, hostIps: readonly string[]): PortBinding {
  const [target = "", protocol = "tcp"] = containerPort.toLowerCase().split("/");
  if (protocol !== "tcp" && protocol !== "udp" && protocol !== "sctp")
    throw badRequest(`invalid protocol in PortBindings key ${containerPort}: use tcp, udp or sctp`);
  const [first = "", last] = hostPort.split("-");
  return {
    Protocol: protocol,
    TargetPort: Number(target),
    PublishedPort: Number(first),
    ...(last !== undefined && { LastPublishedPort: Number(last) }),
    ...(!hostIps.includes("") && { HostIps: [...new Set(hostIps)] }),
  };
}

/** Validates a port binding. Throws BAD_REQUEST. */
export function checkBinding({
  TargetPort,
  PublishedPort,
  LastPublishedPort = PublishedPort,
  HostIps = [],
}: PortBinding): void {
  const isInRange = (port: number, min: number): boolean => Number.isInteger(port) && port >= min && port <= 65_535;
  if (!isInRange(TargetPort, 1))
    throw badRequest("invalid container port in PortBindings: use a number from 1 to 65535");
  if (!isInRange(PublishedPort, 0) || !isInRange(LastPublishedPort, PublishedPort))
    throw badRequest(`invalid HostPort for port ${TargetPort}: use a number up to 65535, or a range such as 8000-8010`);
  const invalidAddress = HostIps.find((address) => isIP(address) === 0 || address.includes("%"));
  if (invalidAddress !== undefined)
    throw badRequest(
      `invalid HostIp ${JSON.stringify(invalidAddress)} for port ${TargetPort}: use an IP address of this node`,
    );
}
