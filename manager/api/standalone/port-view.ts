import { asArray, asObject, asString, getField } from "../../../base/json.ts";
import type { PortConfig } from "../../../model/service/spec.ts";
import type { Document } from "../engine/container-endpoints.ts";
import { parsePortsLabel } from "./port-bindings.ts";

/*
 * The ports that Skein publishes, by container ID. Docker Engine has no record of them, so this module adds them to the
 * responses for `docker ps`, `port` and `inspect`.
 */

export type HostPorts = ReadonlyMap<string, readonly PortConfig[]>;

/** Adds the published ports to a `GET /containers/ID/json` response. */
export function withInspectedPorts(container: Document, hostPorts: HostPorts): Document {
  const [host, network] = [asObject(container["HostConfig"]), asObject(container["NetworkSettings"])];
  const publishedPorts = Map.groupBy(
    listPublishedPorts(container, hostPorts),
    ({ PrivatePort, Type }) => `${PrivatePort}/${Type}`,
  );
  const Ports = [...publishedPorts].map(([key, ports]) => [
    key,
    ports.map(({ IP, PublicPort }) => ({ HostIp: IP, HostPort: `${PublicPort}` })),
  ]);
  // Ignore the label if Docker Engine publishes the ports itself. If a tool recreates a container on an engine network,
  // the new container still has the old label.
  const isEnginePublishing = Object.keys(asObject(host["PortBindings"])).length > 0;
  const requested = isEnginePublishing
    ? undefined
    : (parsePortsLabel(asObject(getField(container["Config"], "Labels"))) ?? getTaskBindings(publishedPorts));
  return {
    ...container,
    ...(requested && { HostConfig: { ...host, ...requested } }),
    ...(Ports.length > 0 && {
      NetworkSettings: { ...network, Ports: { ...asObject(network["Ports"]), ...Object.fromEntries(Ports) } },
    }),
  };
}

/**
 * Derives the port bindings of a task's container. Such a container has no `skein.ports` label. As in Swarm, each
 * host-mode port is bound to all addresses.
 */
function getTaskBindings(publishedPorts: ReadonlyMap<string, readonly ListedPort[]>): Document | undefined {
  if (publishedPorts.size === 0) return undefined;
  const bindings = [...publishedPorts].map(([key, ports]) => [
    key,
    [...new Set(ports.map(({ PublicPort }) => PublicPort))].map((port) => ({ HostIp: "", HostPort: `${port}` })),
  ]);
  return { PortBindings: Object.fromEntries(bindings) };
}

/** Adds the published ports to an entry of a `GET /containers/json` response. */
export function withListedPorts(container: Document, hostPorts: HostPorts): Document {
  const publishedPorts = listPublishedPorts(container, hostPorts);
  if (publishedPorts.length === 0) return container;
  const enginePorts = asArray(container["Ports"]).filter(
    (port) =>
      !publishedPorts.some(
        ({ PrivatePort, Type }) => getField(port, "PrivatePort") === PrivatePort && getField(port, "Type") === Type,
      ),
  );
  return { ...container, Ports: [...enginePorts, ...publishedPorts] };
}

interface ListedPort {
  readonly IP: string;
  readonly PrivatePort: number;
  readonly PublicPort: number;
  readonly Type: string;
}

function listPublishedPorts(container: Document, hostPorts: HostPorts): readonly ListedPort[] {
  return (hostPorts.get(asString(container["Id"])) ?? []).flatMap(
    ({ HostIps = ["0.0.0.0", "::"], TargetPort, PublishedPort = 0, Protocol }) =>
      HostIps.map((IP) => ({ IP, PrivatePort: TargetPort, PublicPort: PublishedPort, Type: Protocol })),
  );
}
