import { EngineError, type EngineFailure, isEngineError } from "../../../base/docker/error.ts";
import { DockerHttp, type IdleTimeouts, toUnavailableError } from "../../../base/io/docker-client.ts";
import { isAnonymousVolumeName } from "../../../model/cluster/volume.ts";
import type { EngineAttachment, EngineNetwork } from "../../../model/network/container-networking.ts";
import type { EngineDiskUsage } from "../../../model/usage/disk.ts";
import { isHostPath } from "../../../model/volume/data-mount.ts";
import type { ContainerStatus } from "../../container.ts";
import { findDiscardedLimit, findUnsupportedField } from "../container/api-requirements.ts";
import { buildEndpointSettings, createBody } from "../container/create-body.ts";
import { withInterfaceSysctls } from "../container/interface-sysctls.ts";
import type {
  ContainerEvent,
  ContainerListing,
  Engine,
  EngineInfo,
  EngineVolume,
  ExecRequest,
  ExecResult,
  LogLine,
  LogRequest,
  NetworkListing,
  Pause,
  PullRequest,
} from "../engine.ts";
import type { ContainerPlan } from "../plan.ts";
import { DockerComposeEngine } from "./compose.ts";
import { withDataPriority } from "./data-priority.ts";
import { measureEngineDisk } from "./disk-usage.ts";
import { identifyRun } from "./engine-run.ts";
import { execInContainer, runHealthCheck } from "./exec.ts";
import { getImageDirectory, type ImageStoreInfo } from "./image-directory.ts";
import { buildPullQuery } from "./image-reference.ts";
import { ImageVolumes } from "./image-volumes.ts";
import { findRegistryDigest, type ImageInspection, pullImage } from "./images.ts";
import { parseJsonLines } from "./json-lines.ts";
import { LogLineDecoder } from "./log-frames.ts";
import { LogRotation } from "./log-rotation.ts";
import { withManagedPlugins } from "./managed-plugins.ts";
import { ensureDockerNetwork, hasDockerNetwork, removeDockerNetwork } from "./networks.ts";
import { pauseContainer, unpauseContainer } from "./pause.ts";
import {
  type CreateResponse,
  type EventResponse,
  type InfoResponse,
  type InspectResponse,
  type ListResponse,
  listMountsOf,
  type NetworkResponse,
  toContainerEvent,
  toContainerListing,
  toContainerMount,
  toContainerStatus,
  toEngineInfo,
  type VolumeResponse,
} from "./responses.ts";
import { relabel } from "./selinux.ts";
import { computeStoreId, DockerVolumeStore } from "./volume-store.ts";

/** A client for Docker Engine 20.10 or newer on a Unix socket. Responses are cast to the types in responses.ts. */
export class DockerEngine implements Engine {
  readonly volumeStore: DockerVolumeStore;
  readonly compose: DockerComposeEngine;
  readonly #http: DockerHttp;
  readonly #socketPath: string;
  readonly #logRotation: LogRotation;
  readonly #imageVolumes: ImageVolumes;
  readonly #closed = new AbortController();
  #info: Promise<EngineInfo> | undefined;

  constructor(socketPath: string, silenceMax?: Partial<IdleTimeouts>) {
    this.#http = new DockerHttp(socketPath, silenceMax);
    this.#socketPath = socketPath;
    this.compose = new DockerComposeEngine(this.#http);
    this.#logRotation = new LogRotation(this.#http);
    this.#imageVolumes = new ImageVolumes(this.#http);
    this.volumeStore = new DockerVolumeStore(this.#http, () => this.info());
  }

  async ping(): Promise<void> {
    await this.#http.ping();
  }

  /** The engine queries containerd and runc for their versions on each request, without a timeout. */
  async pingRuntime(signal: AbortSignal): Promise<void> {
    await this.#http.call({ path: "/version", signal, keepWaiting: signal });
  }

  /**
   * The result is cached because the engine starts three processes for each /info request. The cache is cleared when
   * the engine restarts, reloads its configuration, or enables or disables a plugin.
   */
  async info(): Promise<EngineInfo> {
    const info = this.#info ?? this.#fetchInfo();
    this.#info = info;
    try {
      return await info;
    } catch (error) {
      if (this.#info === info) this.#info = undefined;
      throw error;
    }
  }

  async #fetchInfo(): Promise<EngineInfo> {
    const event = ["reload", "enable", "disable", "remove"];
    const query = { filters: JSON.stringify({ type: ["daemon", "plugin"], event }) };
    const events = await this.#http.open({ path: "/events", query, signal: this.#closed.signal, isLongLived: true });
    // Invalidates the cache on any event, and when the stream closes.
    const invalidate = (): void => {
      this.#info = undefined;
      events.destroy();
    };
    events.once("data", invalidate).once("close", invalidate).on("error", invalidate);
    const response = (await this.#http.call({ path: "/info" })) as InfoResponse & ImageStoreInfo;
    const info = toEngineInfo(response);
    const plugins = await withManagedPlugins(this.#http, info.plugins);
    return { ...info, plugins, directory: getImageDirectory(response), volumeStoreId: await computeStoreId(response) };
  }

  async measureDisk(signal: AbortSignal): Promise<EngineDiskUsage> {
    return await measureEngineDisk(this.#http, await this.info(), signal);
  }

  identifyRun(): Promise<string> {
    return identifyRun(this.#http, () => this.info());
  }

  async imageId(image: string): Promise<string | undefined> {
    const found = await ignoreError("absent", this.#http.call({ path: `/images/${image}/json` }));
    return (found as { readonly Id: string } | undefined)?.Id;
  }

  imageVolumes(image: string): Promise<readonly string[]> {
    return this.#imageVolumes.list(image);
  }

  async registryDigest(image: string): Promise<string | undefined> {
    const found = await ignoreError("absent", this.#http.call({ path: `/images/${image}/json` }));
    return found === undefined ? undefined : findRegistryDigest(image, found as ImageInspection);
  }

  pull(image: string, request: PullRequest): Promise<void> {
    return pullImage(this.#http, image, { ...request, signal: AbortSignal.any([request.signal, this.#closed.signal]) });
  }

  async create(plan: ContainerPlan, waitSignal?: AbortSignal): Promise<string> {
    const minor = await this.#http.minorVersion();
    const reason = findUnsupportedField(plan.spec, minor);
    if (reason !== undefined) throw new EngineError("refused", reason);
    const rotatedPlan = await this.#logRotation.apply(plan, await this.info());
    const call = {
      method: "POST",
      path: "/containers/create",
      query: { name: plan.name },
      body: createBody(withInterfaceSysctls(await this.#withDataPriority(rotatedPlan), minor)),
      keepWaiting: waitSignal,
    } as const;
    const createResponse = (await this.#http.call(call)) as CreateResponse;
    const discardedLimit = findDiscardedLimit(plan.spec, createResponse.Warnings ?? []);
    if (discardedLimit === undefined) return createResponse.Id;
    await this.remove(createResponse.Id);
    throw new EngineError("refused", discardedLimit);
  }

  async #withDataPriority(plan: ContainerPlan): Promise<ContainerPlan> {
    return await withDataPriority(plan, () =>
      this.imageVolumes(plan.spec.ContainerSpec.Image).catch((error: unknown) => {
        // The request that creates the container reports the missing image.
        if (isEngineError(error, "absent")) return [];
        throw error;
      }),
    );
  }

  async prepareCreate(spec: ContainerPlan["spec"]): Promise<void> {
    await this.#logRotation.findDefaults(spec, await this.info());
  }

  async relabel(containerId: string, paths: readonly string[]): Promise<void> {
    const response = (await this.#http.call({ path: `/containers/${containerId}/json` })) as InspectResponse;
    await relabel(paths, response.MountLabel ?? "");
  }

  async connect(containerId: string, attachment: EngineAttachment): Promise<void> {
    const body = { Container: containerId, EndpointConfig: buildEndpointSettings(attachment) };
    await this.#http.call({ method: "POST", path: `/networks/${attachment.network.name}/connect`, body });
  }

  async start(containerId: string, waitSignal?: AbortSignal): Promise<void> {
    await this.#http.call({ method: "POST", path: `/containers/${containerId}/start`, keepWaiting: waitSignal });
  }

  async signal(containerId: string, signal: string): Promise<void> {
    const call = this.#http.call({ method: "POST", path: `/containers/${containerId}/kill`, query: { signal } });
    // Ignore status 409, which means that the container has already stopped.
    await ignoreError("absent", ignoreError("conflict", call));
  }

  pause(containerId: string, maxMs: number): Promise<Pause> {
    return pauseContainer({ http: this.#http, socketPath: this.#socketPath }, containerId, maxMs);
  }

  unpause(containerId: string): Promise<boolean> {
    return unpauseContainer(this.#http, containerId);
  }

  exec(containerId: string, request: ExecRequest): Promise<ExecResult> {
    return execInContainer({ http: this.#http, socketPath: this.#socketPath }, containerId, request);
  }

  passesHealthCheck(containerId: string, signal: AbortSignal): Promise<boolean> {
    return runHealthCheck({ http: this.#http, socketPath: this.#socketPath }, containerId, signal);
  }

  async remove(containerId: string): Promise<void> {
    // The engine deletes all anonymous volumes of a container, or none.
    const tracked = await this.volumeStore.listTrackedVolumes();
    const mounts = tracked.length === 0 ? [] : ((await this.inspect(containerId))?.mounts ?? []);
    const anonymous = mounts.flatMap(({ volume = "" }) => (isAnonymousVolumeName(volume) ? volume : []));
    const keepsAny = anonymous.some((name) => tracked.includes(name));
    const query = { v: keepsAny ? "0" : "1", force: "1" };
    await ignoreError("absent", this.#http.call({ method: "DELETE", path: `/containers/${containerId}`, query }));
  }

  async removeImage(idOrName: string): Promise<void> {
    // Remove the image by ID. The engine does not store names that contain both a tag and a digest, so removing the
    // image by such a name would fail.
    const id = await this.imageId(idOrName);
    this.#imageVolumes.clear();
    if (id !== undefined) await ignoreError("absent", this.#http.call({ method: "DELETE", path: `/images/${id}` }));
  }

  async imageNames(idOrName: string): Promise<readonly string[]> {
    const found = await ignoreError("absent", this.#http.call({ path: `/images/${idOrName}/json` }));
    const { RepoTags, RepoDigests } = (found ?? {}) as ImageInspection;
    return [...new Set([...(RepoTags ?? []), ...(RepoDigests ?? [])])];
  }

  async tagImage(idOrName: string, name: string): Promise<void> {
    const { fromImage: repo, tag } = buildPullQuery(name);
    await this.#http.call({ method: "POST", path: `/images/${idOrName}/tag`, query: { repo, tag } });
  }

  async untagImage(name: string): Promise<void> {
    await ignoreError("absent", this.#http.call({ method: "DELETE", path: `/images/${name}` }));
  }

  async inspect(containerIdOrName: string): Promise<ContainerStatus | undefined> {
    const call = this.#http.call({ path: `/containers/${containerIdOrName}/json`, timeout: "inspectMs" });
    const response = await ignoreError("absent", call);
    return response === undefined ? undefined : toContainerStatus(response as InspectResponse);
  }

  async list(label: string): Promise<readonly ContainerListing[]> {
    const query = { all: "1", filters: JSON.stringify({ label: [label] }) };
    const response = (await this.#http.call({ path: "/containers/json", query })) as readonly ListResponse[];
    return response.map(toContainerListing);
  }

  async listRunning(): ReturnType<Engine["listRunning"]> {
    const response = (await this.#http.call({ path: "/containers/json" })) as readonly ListResponse[];
    return response.map((container) => ({
      ...toContainerListing(container),
      name: getName(container),
      mounts: (container.Mounts ?? []).map(toContainerMount),
    }));
  }

  events(label: string, signal: AbortSignal): Promise<AsyncIterable<ContainerEvent>> {
    // Detect the API version again, because the event stream may have ended due to an engine upgrade.
    this.#http.resetVersion();
    return this.#events({ label: [label] }, signal);
  }

  containerEvents(containerId: string, signal: AbortSignal): Promise<AsyncIterable<ContainerEvent>> {
    return this.#events({ container: [containerId] }, signal);
  }

  async #events(filters: object, signal: AbortSignal): Promise<AsyncIterable<ContainerEvent>> {
    const event = ["start", "die", "destroy", "rename", "health_status"];
    const query = { filters: JSON.stringify({ type: ["container"], event, ...filters }) };
    // The engine sends the response headers only after it has subscribed to events, so no event after this point is
    // missed.
    return parseEvents(await this.#http.open({ path: "/events", query, signal, isLongLived: true }));
  }

  async *logs(containerId: string, request: LogRequest, signal: AbortSignal): AsyncIterable<readonly LogLine[]> {
    // Use the longer timeout for log requests instead of the `inspect` timeout, because this inspection is part of a
    // user's log request.
    const inspection = await ignoreError(
      "absent",
      this.#http.call({ path: `/containers/${containerId}/json`, signal }),
    );
    if (inspection === undefined) throw new EngineError("absent", `No such container: ${containerId}`);
    const { tty } = toContainerStatus(inspection as InspectResponse);
    const { follow, stdout, stderr, tail, since } = request;
    const query = {
      follow: `${follow}`,
      stdout: `${stdout}`,
      stderr: `${stderr}`,
      timestamps: "1",
      tail: tail || "all",
      ...(since !== "" && { since }),
    };
    const response = await this.#http.open({
      path: `/containers/${containerId}/logs`,
      query,
      signal,
      isLongLived: true,
    });
    const frames = new LogLineDecoder(tty);
    try {
      for await (const chunk of response) yield frames.push(chunk as Buffer);
    } catch (error) {
      throw toUnavailableError(error);
    }
  }

  async volume(name: string): Promise<EngineVolume | undefined> {
    const found = await ignoreError("absent", this.volumeStore.inspect(name));
    if (found === undefined) return undefined;
    const { Driver, Options, Mountpoint, Labels } = found as VolumeResponse;
    // The engine's filter does not match the source of a bind mount.
    const query = { all: "1", filters: JSON.stringify(isHostPath(name) ? {} : { volume: [name] }) };
    const containers = (await this.#http.call({ path: "/containers/json", query })) as readonly ListResponse[];
    const users = containers.filter((user) => !isHostPath(name) || listMountsOf(user, name).length > 0);
    const isReadOnly = (user: ListResponse): boolean =>
      listMountsOf(user, name).length > 0 && listMountsOf(user, name).every(({ RW }) => !RW);
    return {
      driver: Driver,
      options: Options ?? {},
      labels: Labels ?? {},
      directory: Mountpoint,
      users: users.map((user) => ({
        ...toContainerListing(user),
        name: getName(user),
        ...(isReadOnly(user) && { isReadOnly: true as const }),
      })),
    };
  }

  async createVolume(name: string, labels: EngineVolume["labels"]): Promise<void> {
    if (isHostPath(name) || isAnonymousVolumeName(name)) await this.volumeStore.track(name, labels);
    if (isHostPath(name)) return;
    await this.#http.call({
      method: "POST",
      path: "/volumes/create",
      body: { Name: name, Driver: "local", Labels: labels },
    });
  }

  async removeVolume(name: string): Promise<void> {
    if (!isHostPath(name))
      await ignoreError("absent", this.#http.call({ method: "DELETE", path: `/volumes/${encodeURIComponent(name)}` }));
    await this.volumeStore.untrack(name);
  }

  async networks(label: string): Promise<readonly NetworkListing[]> {
    const query = { filters: JSON.stringify({ label: [label] }) };
    const response = (await this.#http.call({ path: "/networks", query })) as readonly NetworkResponse[];
    return response.map(({ Name, Labels }) => ({ name: Name, labels: Labels ?? {} }));
  }

  hasNetwork(name: string): Promise<boolean> {
    return hasDockerNetwork(this.#http, name);
  }

  ensureNetwork(network: EngineNetwork, ownerLabel: string): Promise<void> {
    return ensureDockerNetwork(this.#http, network, ownerLabel);
  }

  removeNetwork(name: string): Promise<void> {
    return removeDockerNetwork(this.#http, name);
  }

  close(): void {
    this.#closed.abort();
    this.#http.close();
  }
}

function getName({ Names, Id }: ListResponse): string {
  return (Names?.[0] ?? Id).replace("/", "");
}

async function* parseEvents(response: AsyncIterable<Buffer>): AsyncIterable<ContainerEvent> {
  for await (const line of parseJsonLines(response)) {
    const event = toContainerEvent(line as EventResponse);
    if (event !== undefined) yield event;
  }
  throw new EngineError("away", "the engine closed its event stream");
}

/** Returns the response. Returns undefined if the call failed with an EngineError of the given kind. */
async function ignoreError(kind: EngineFailure, response: Promise<unknown>): Promise<unknown> {
  try {
    return (await response) ?? true;
  } catch (error) {
    if (isEngineError(error, kind)) return undefined;
    throw error;
  }
}
