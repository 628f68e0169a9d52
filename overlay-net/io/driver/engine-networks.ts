import { isEngineError } from "../../../base/docker/error.ts";
import { DockerHttp, type HttpRequest } from "../../../base/io/docker-client.ts";
import { managedLabel } from "../../../model/labels/attachment.ts";
import { driverName, networkOption } from "../../container-networking.ts";

/** A network in an Engine API response. `Containers` lists the running containers by id. */
interface EngineNetworkResponse {
  readonly Id: string;
  readonly Options?: Readonly<Record<string, string>>;
  readonly IPAM?: { readonly Config?: readonly { readonly Subnet?: string; readonly Gateway?: string }[] };
  readonly Containers?: Readonly<
    Record<string, { readonly EndpointID: string; readonly IPv4Address: string; readonly IPv6Address?: string }>
  >;
}

const timeoutMs = 20_000;
const driverFilter = { driver: [driverName] };
/** Unlike the default filter, this filter also matches the swarm's macvlan, ipvlan and bridge networks. */
const swarmFilter = { label: [managedLabel, networkOption.network] };

/**
 * Yields the engine networks that match the filter (by default, networks with the `skein` driver). A network that is
 * being removed may have only its id set.
 */
export async function* listEngineNetworks(
  socketPath: string,
  filter: object = driverFilter,
): AsyncGenerator<EngineNetworkResponse> {
  using engine = connect(socketPath);
  const query = { filters: JSON.stringify(filter) };
  // The cast follows the Docker Engine API schema.
  const rows = (await engine.call({ path: "/networks", query })) as readonly EngineNetworkResponse[];
  for (const { Id } of rows) {
    // The cast follows the Docker Engine API schema.
    yield { ...((await engine.call({ path: `/networks/${Id}` })) as EngineNetworkResponse), Id };
  }
}

/** The network details of a running container. */
export interface EngineContainer {
  /** The path of the container's network namespace. */
  readonly sandbox: string;
  /** The driver options of each endpoint, by endpoint id. */
  readonly options: ReadonlyMap<string, Readonly<Record<string, unknown>>>;
}

/** Inspects a container's network settings. Returns undefined if the container is no longer running. */
export async function inspectEngineContainer(
  socketPath: string,
  containerId: string,
): Promise<EngineContainer | undefined> {
  using engine = connect(socketPath);
  const { NetworkSettings } = (await engine.call({ path: `/containers/${containerId}/json` })) as ContainerResponse;
  const sandbox = NetworkSettings?.SandboxKey ?? "";
  if (sandbox === "") return undefined;
  const networks = Object.values(NetworkSettings?.Networks ?? {});
  return { sandbox, options: new Map(networks.map(({ EndpointID, DriverOpts }) => [EndpointID, DriverOpts ?? {}])) };
}

interface ContainerResponse {
  readonly NetworkSettings?: {
    readonly SandboxKey: string;
    readonly Networks?: Readonly<
      Record<string, { readonly EndpointID: string; readonly DriverOpts?: Readonly<Record<string, unknown>> | null }>
    >;
  };
}

/** Disconnects all containers from Skein's networks and removes those networks from the engine. */
export async function removeEngineNetworks(socketPath: string): Promise<void> {
  using engine = connect(socketPath);
  for (const filter of [driverFilter, swarmFilter]) {
    for await (const { Id, Containers = {} } of listEngineNetworks(socketPath, filter)) {
      for (const Container of Object.keys(Containers)) {
        await engine.call({ method: "POST", path: `/networks/${Id}/disconnect`, body: { Container, Force: true } });
      }
      await engine.call({ method: "DELETE", path: `/networks/${Id}` });
    }
  }
}

interface EngineConnection extends Disposable {
  /** Returns an empty object when the network or container has already been removed. */
  call(request: HttpRequest): Promise<unknown>;
}

function connect(socketPath: string): EngineConnection {
  const client = new DockerHttp(socketPath, { pingMs: timeoutMs, callMs: timeoutMs });
  return {
    call: (request) =>
      client.call(request).catch((error: unknown) => {
        if (isEngineError(error, "absent")) return {};
        throw error;
      }),
    [Symbol.dispose]: () => client.close(),
  };
}
