import { isIP } from "node:net";
import { SkeinError } from "../../../base/error.ts";
import { limits } from "../../../base/limit.ts";
import type { PortBinding } from "../../../model/task/standalone.ts";
import type { Document } from "../engine/container-legs.ts";
import { listOf, memberOf, objectOf, textOf } from "../json.ts";

/** Label on a container whose ports Skein publishes instead of the engine: `PortBindings` and `PublishAllPorts` of its HostConfig, as JSON. */
export const portsLabel = "skein.ports";

/** The value of `portsLabel`, or undefined for a container that publishes no port. */
export function formatPortsLabel({ PortBindings, PublishAllPorts }: Document): string | undefined {
  if (Object.keys(objectOf(PortBindings)).length === 0 && PublishAllPorts !== true) return undefined;
  return JSON.stringify({ PortBindings: objectOf(PortBindings), PublishAllPorts: PublishAllPorts === true });
}

/** Reads the fields of HostConfig from `portsLabel`. */
export function parsePortsLabel(labels: Document): Document | undefined {
  const value = parseLabel(labels[portsLabel]);
  return value && { PortBindings: objectOf(value["PortBindings"]), PublishAllPorts: value["PublishAllPorts"] === true };
}

/** Users can set any label or driver option, so the text may not be JSON. */
export function parseLabel(text: unknown): Document | undefined {
  try {
    return objectOf(JSON.parse(textOf(text)));
  } catch {
    return undefined;
  }
}

/** The ports of `-p` and `-P`. Throws BAD_REQUEST. */
export function parseBindings(
  { PortBindings, PublishAllPorts }: Document,
  exposedPorts?: unknown,
): readonly PortBinding[] {
  const given = objectOf(PortBindings);
  const exposed = PublishAllPorts === true ? Object.keys(objectOf(exposedPorts)) : [];
  const bindings = [...new Set([...Object.keys(given), ...exposed])].flatMap((key) => {
    const hostPorts = listOf(given[key]);
    const wanted = hostPorts.length === 0 && exposed.includes(key) ? [{}] : hostPorts;
    return [...Map.groupBy(wanted, (one) => textOf(memberOf(one, "HostPort")))].map(([hostPort, same]) =>
      toBinding(
        key,
        hostPort,
        same.map((one) => textOf(memberOf(one, "HostIp"))),
      ),
    );
  });
  if (bindings.length > limits.portsMax) throw refuse(`a container can publish at most ${limits.portsMax} ports`);
  for (const binding of bindings) checkBinding(binding);
  return bindings;
}

function toBinding(containerPort: string, hostPort: string, hostIps: readonly string[]): PortBinding {
  const [target = "", protocol = "tcp"] = containerPort.toLowerCase().split("/");
  if (protocol !== "tcp" && protocol !== "udp" && protocol !== "sctp")
    throw refuse(`invalid protocol in PortBindings key ${containerPort}: use tcp, udp or sctp`);
  const [first = "", last] = hostPort.split("-");
  return {
    Protocol: protocol,
    TargetPort: Number(target),
    PublishedPort: Number(first),
    ...(last !== undefined && { LastPublishedPort: Number(last) }),
    ...(!hostIps.includes("") && { HostIps: [...new Set(hostIps)] }),
  };
}

/** Throws BAD_REQUEST. */
export function checkBinding({
  TargetPort,
  PublishedPort,
  LastPublishedPort = PublishedPort,
  HostIps = [],
}: PortBinding): void {
  const isInRange = (port: number, min: number): boolean => Number.isInteger(port) && port >= min && port <= 65_535;
  if (!isInRange(TargetPort, 1)) throw refuse("invalid container port in PortBindings: use a number from 1 to 65535");
  if (!isInRange(PublishedPort, 0) || !isInRange(LastPublishedPort, PublishedPort))
    throw refuse(`invalid HostPort for port ${TargetPort}: use a number up to 65535, or a range such as 8000-8010`);
  const wrong = HostIps.find((address) => isIP(address) === 0 || address.includes("%"));
  if (wrong !== undefined)
    throw refuse(`invalid HostIp ${JSON.stringify(wrong)} for port ${TargetPort}: use an IP address of this node`);
}

function refuse(reason: string): SkeinError {
  return new SkeinError("BAD_REQUEST", { reason });
}
