import { isEngineError } from "../../../base/docker/error.ts";
import type { DockerHttp } from "../../../base/io/docker-client.ts";
import { composeLabel as label } from "../../../model/labels/compose.ts";
import { dependsOnLabel } from "../../../model/labels/stack.ts";
import {
  type ComposeContainer,
  type ComposeProject,
  toServiceKey,
  type UnusedComposeVolume,
} from "../../../model/stack/compose-takeover.ts";
import { normalizePath } from "../../../model/volume/data-mount.ts";
import type { ComposeEngine } from "../engine.ts";
import { inspectContent } from "../volumes/directory.ts";
import { findRegistryDigest, type ImageInspection } from "./images.ts";
import type { InspectResponse, ListResponse, VolumeResponse } from "./responses.ts";

/** An image that Compose has built has the project's label too, and passes it on to every container. */
const containerFilter = [label.project, label.configHash, `${label.oneOff}=False`];

/**
 * The engine has no lock for a container. But it connects a stopped container to a network that does not exist, and then
 * refuses each start with "network NAME not found".
 */
const blockPrefix = "blocked-by-skein-stack-";

interface ProcessConfig {
  readonly Env?: readonly string[] | null;
  readonly Cmd?: readonly string[] | null;
}

type NetworkMember = ListResponse & { readonly NetworkSettings?: { readonly Networks?: object | null } | null };

type Inspection = InspectResponse & {
  readonly Image: string;
  readonly Config: ProcessConfig & { readonly Image: string };
  readonly HostConfig: { readonly RestartPolicy?: { readonly Name?: string; readonly MaximumRetryCount?: number } };
  readonly NetworkSettings?: {
    readonly Networks?: object | null;
    readonly Ports?: Readonly<
      Record<string, readonly { readonly HostIp: string; readonly HostPort: string }[] | null>
    > | null;
  };
};

/** Reads and stops the projects of Docker Compose. Responses are cast to the types of the Docker API. */
export class DockerComposeEngine implements ComposeEngine {
  readonly #http: DockerHttp;

  constructor(http: DockerHttp) {
    this.#http = http;
  }

  async listProjects(): Promise<readonly ComposeProject[]> {
    const query = { all: "1", filters: JSON.stringify({ label: containerFilter }) };
    const listed = (await this.#http.call({ path: "/containers/json", query })) as readonly ListResponse[];
    const sorted = listed.toSorted(
      (left, right) =>
        getLabel(left, label.service).localeCompare(getLabel(right, label.service)) ||
        Number(getLabel(left, label.number)) - Number(getLabel(right, label.number)),
    );
    const neighbors = listed.some(({ State }) => State === "running") ? await this.#findNeighbors() : undefined;
    const projects = Map.groupBy(sorted, (container) => getLabel(container, label.project));
    return await Promise.all(
      [...projects].map(async ([name, members]) => ({
        name,
        directory: members.map((container) => getLabel(container, label.directory)).find(Boolean) ?? "",
        containers: (
          await Promise.all(members.map((container) => this.#describe(container, neighbors?.get(container.Id))))
        ).flat(),
      })),
    );
  }

  /** Maps each running container to those of other projects, or of no project, that it can reach by name. */
  async #findNeighbors(): Promise<ReadonlyMap<string, readonly string[]>> {
    const query = { filters: JSON.stringify({ driver: ["bridge"], type: ["custom"] }) };
    const bridges = (await this.#http.call({ path: "/networks", query })) as readonly { readonly Name: string }[];
    const running = (await this.#http.call({ path: "/containers/json" })) as readonly NetworkMember[];
    const listBridges = ({ NetworkSettings }: NetworkMember): readonly string[] =>
      Object.keys(NetworkSettings?.Networks ?? {}).filter((name) => bridges.some(({ Name }) => Name === name));
    const members = running.map((container) => ({ ...container, networks: listBridges(container) }));
    return new Map(
      members.map((own) => [
        own.Id,
        members
          .filter((other) => getLabel(other, label.project) !== getLabel(own, label.project))
          .filter(({ networks }) => networks.some((name) => own.networks.includes(name)))
          .map(({ Names, Id }) => Names?.[0]?.replace("/", "") ?? Id),
      ]),
    );
  }

  async #describe(listed: ListResponse, neighbors: readonly string[] = []): Promise<readonly ComposeContainer[]> {
    const found = await this.#find<Inspection>(`/containers/${listed.Id}/json`);
    if (found === undefined) return [];
    const { Id, Name, Config, State, HostConfig, NetworkSettings, Mounts } = found;
    // The tag may have moved since the container was created, so the image is inspected by its ID.
    const image = await this.#find<ImageInspection & { readonly Config?: ProcessConfig | null }>(
      `/images/${found.Image}/json`,
    );
    const digest = image && findRegistryDigest(Config.Image, image);
    const { Name: policy, MaximumRetryCount: retries } = HostConfig.RestartPolicy ?? {};
    const bindings = Object.entries(NetworkSettings?.Ports ?? {}).flatMap(([target, hosts]) =>
      (hosts ?? []).map((host) => ({ ...host, target })),
    );
    const tcp = bindings.filter(({ target }) => target.endsWith("/tcp"));
    const open = bindings.filter(({ HostIp }) => HostIp === "0.0.0.0");
    // Each entry has the form SERVICE:CONDITION:RESTART.
    const dependencies = getLabel(listed, dependsOnLabel).split(",").filter(Boolean);
    return [
      {
        id: Id,
        name: Name.replace("/", ""),
        service: toServiceKey(getLabel(listed, label.service)),
        image: Config.Image,
        ...(digest !== undefined && { digest }),
        isRunning: State.Running,
        restartPolicy: `${policy || "no"}${retries ? `:${retries}` : ""}`,
        dependsOn: dependencies
          .map((entry) => entry.split(":"))
          .map(([service = "", condition]) => ({
            service: toServiceKey(service),
            needsHealth: condition === "service_healthy",
          })),
        ports: [...new Set(tcp.map(({ HostPort }) => Number(HostPort)))],
        openPorts: open.map(({ HostPort, target }) => `${HostPort}:${target}`),
        ...(neighbors.length > 0 && { neighbors }),
        ...(image && {
          settings: {
            env: Config.Env ?? [],
            imageEnv: image.Config?.Env ?? [],
            command: Config.Cmd ?? [],
            imageCommand: image.Config?.Cmd ?? [],
          },
        }),
        mounts: (Mounts ?? [])
          .filter(({ Type }) => Type === "volume" || Type === "bind")
          .map(({ Name: volume, Source, Destination, RW }) => ({
            source: volume || normalizePath(Source),
            target: normalizePath(Destination),
            isWritable: RW,
          })),
      },
    ];
  }

  async #find<Response>(path: string): Promise<Response | undefined> {
    try {
      return (await this.#http.call({ path, timeout: "inspectMs" })) as Response;
    } catch (error) {
      if (isEngineError(error, "absent")) return undefined;
      throw error;
    }
  }

  async listUnusedVolumes(keys: readonly string[]): Promise<readonly UnusedComposeVolume[]> {
    const query = { filters: JSON.stringify({ label: [label.volume] }) };
    const { Volumes } = (await this.#http.call({ path: "/volumes", query })) as {
      readonly Volumes: readonly (VolumeResponse & { readonly Name: string })[] | null;
    };
    const candidates = (Volumes ?? []).filter((volume) => keys.includes(getLabel(volume, label.volume)));
    if (candidates.length === 0) return [];
    const running = (await this.#http.call({ path: "/containers/json" })) as readonly ListResponse[];
    const mounted = new Set(running.flatMap(({ Mounts }) => (Mounts ?? []).map(({ Name }) => Name)));
    const unused: UnusedComposeVolume[] = [];
    for (const volume of candidates.filter(({ Name }) => !mounted.has(Name))) {
      const { Name: name, Driver: driver, Options, Mountpoint: directory } = volume;
      if ((await inspectContent({ driver, options: Options ?? {}, directory })) === "data")
        unused.push({ name, project: getLabel(volume, label.project), key: getLabel(volume, label.volume) });
    }
    return unused;
  }

  async setRestartPolicy(containerId: string, policy: string): Promise<void> {
    const [Name, retries = "0"] = policy.split(":");
    const body = { RestartPolicy: { Name, MaximumRetryCount: Number(retries) } };
    await this.#http.call({ method: "POST", path: `/containers/${containerId}/update`, body });
  }

  async stop(containerId: string, signal: AbortSignal): Promise<void> {
    await this.#http.call({ method: "POST", path: `/containers/${containerId}/stop`, keepWaiting: signal });
  }

  async start(containerId: string, signal: AbortSignal): Promise<void> {
    await this.#http.call({ method: "POST", path: `/containers/${containerId}/start`, keepWaiting: signal });
  }

  async blockStart(containerId: string, stack: string): Promise<void> {
    // A container in the network namespace of another container has no networks, and cannot get any.
    if ((await this.#listNetworks(containerId)).length === 0) return;
    const body = { Container: containerId };
    await this.#http.call({ method: "POST", path: `/networks/${blockPrefix}${stack}/connect`, body });
  }

  async allowStart(containerId: string): Promise<void> {
    const body = { Container: containerId, Force: true };
    for (const name of await this.#listNetworks(containerId))
      if (name.startsWith(blockPrefix))
        await this.#http.call({ method: "POST", path: `/networks/${name}/disconnect`, body });
  }

  async #listNetworks(containerId: string): Promise<readonly string[]> {
    const found = await this.#find<Inspection>(`/containers/${containerId}/json`);
    return Object.keys(found?.NetworkSettings?.Networks ?? {});
  }
}

function getLabel({ Labels }: Pick<ListResponse, "Labels">, name: string): string {
  return Labels?.[name] ?? "";
}
