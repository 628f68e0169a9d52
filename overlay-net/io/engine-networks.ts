import { type IncomingHttpHeaders, request } from "node:http";
import { spokenMinor } from "../../base/docker/api-version.ts";
import { managedLabel } from "../../model/attachment-label.ts";
import { driverName, networkOption } from "../container-networking.ts";

/** A network as the Engine API shows it. `Containers` has the running ones by id. */
interface EngineNetworkRow {
  readonly Id: string;
  readonly Options?: Readonly<Record<string, string>>;
  readonly IPAM?: { readonly Config?: readonly { readonly Subnet?: string; readonly Gateway?: string }[] };
  readonly Containers?: Readonly<
    Record<string, { readonly EndpointID: string; readonly IPv4Address: string; readonly IPv6Address?: string }>
  >;
}

const ofDriver = { driver: [driverName] };
/** Also finds the swarm's macvlan, ipvlan and bridge networks. */
const ofSwarm = { label: [managedLabel, networkOption.network] };

/** The engine's networks that pass the filter; without one, those of driver `skein`. For one that is being removed, only the id may be set. */
export async function* engineNetworks(socketPath: string, filter: object = ofDriver): AsyncGenerator<EngineNetworkRow> {
  const ask = await engineAt(socketPath);
  const filters = encodeURIComponent(JSON.stringify(filter));
  const rows = JSON.parse(await ask("GET", `/networks?filters=${filters}`)) as readonly EngineNetworkRow[]; // The Engine API's shape.
  for (const { Id } of rows) {
    yield { ...(JSON.parse(await ask("GET", `/networks/${Id}`)) as EngineNetworkRow), Id }; // As above.
  }
}

/** A running container as the engine shows it. */
export interface EngineContainer {
  /** The path of its network namespace. */
  readonly sandbox: string;
  /** The driver options of its connections, by endpoint. */
  readonly options: ReadonlyMap<string, Readonly<Record<string, unknown>>>;
}

/** Undefined for a container that has ended. */
export async function engineContainer(socketPath: string, containerId: string): Promise<EngineContainer | undefined> {
  const ask = await engineAt(socketPath);
  const answer = await ask("GET", `/containers/${containerId}/json`);
  const { NetworkSettings } = JSON.parse(answer) as ContainerAnswer; // As above.
  const sandbox = NetworkSettings?.SandboxKey ?? "";
  if (sandbox === "") return undefined;
  const networks = Object.values(NetworkSettings?.Networks ?? {});
  return { sandbox, options: new Map(networks.map(({ EndpointID, DriverOpts }) => [EndpointID, DriverOpts ?? {}])) };
}

interface ContainerAnswer {
  readonly NetworkSettings?: {
    readonly SandboxKey: string;
    readonly Networks?: Readonly<
      Record<string, { readonly EndpointID: string; readonly DriverOpts?: Readonly<Record<string, unknown>> | null }>
    >;
  };
}

/** Removes all of Skein's networks from the engine, after it has disconnected their containers. */
export async function removeEngineNetworks(socketPath: string): Promise<void> {
  const ask = await engineAt(socketPath);
  for (const filter of [ofDriver, ofSwarm]) {
    for await (const { Id, Containers = {} } of engineNetworks(socketPath, filter)) {
      for (const Container of Object.keys(Containers)) {
        await ask("POST", `/networks/${Id}/disconnect`, { Container, Force: true });
      }
      await ask("DELETE", `/networks/${Id}`);
    }
  }
}

type Ask = (method: string, path: string, body?: unknown) => Promise<string>;

/** Sends requests to the engine in a version of its API that it speaks, and returns the text of its answers. */
async function engineAt(socketPath: string): Promise<Ask> {
  const { headers } = await call(socketPath, "GET", "/_ping");
  const minor = spokenMinor(headers["api-version"]);
  if (minor === undefined) throw new Error("the Docker Engine does not tell its API version: it is not ready");
  return async (method, path, body) => (await call(socketPath, method, `/v1.${minor}${path}`, body)).text;
}

interface Reply {
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
}

function call(socketPath: string, method: string, path: string, body?: unknown): Promise<Reply> {
  return new Promise((resolve, reject) => {
    const headers = body === undefined ? {} : { "content-type": "application/json" };
    const signal = AbortSignal.timeout(20_000);
    const sent = request({ socketPath, method, path, headers, signal, agent: false }, (response) => {
      let text = "";
      response.setEncoding("utf8").on("data", (chunk: string) => {
        text += chunk;
      });
      response.on("error", reject);
      response.on("end", () => {
        // 404: it is already removed.
        if ((response.statusCode ?? 500) < 300 || response.statusCode === 404)
          resolve({ headers: response.headers, text });
        else reject(new Error(`${method} ${path}: ${response.statusCode}: ${text.trim()}`));
      });
    });
    sent.on("error", reject);
    sent.end(body === undefined ? undefined : JSON.stringify(body));
  });
}
