import { EngineError, type EngineFailure, isEngineError } from "../../base/docker/error.ts";
import { awayError, DockerHttp, type SilenceMax } from "../../base/io/docker-client.ts";
import type { EngineAttachment, EngineNetwork } from "../../model/network/container-networking.ts";
import type { ContainerStatus } from "../container.ts";
import { droppedReason, unsupportedReason } from "./api-needs.ts";
import { createBody, endpointSettings } from "./create-body.ts";
import { findRegistryDigest, type ImageInspection, pullImage } from "./docker-images.ts";
import { ensureDockerNetwork, hasDockerNetwork, removeDockerNetwork } from "./docker-network.ts";
import {
  type CreateAnswer,
  containerEvent,
  containerListing,
  containerStatus,
  type EventAnswer,
  engineInfo,
  type InfoAnswer,
  type InspectAnswer,
  type ListAnswer,
  type NetworkAnswer,
  type VolumeAnswer,
} from "./docker-shapes.ts";
import { DockerVolumeStore, storeIdOf } from "./docker-volume-store.ts";
import type {
  ContainerEvent,
  ContainerListing,
  Engine,
  EngineInfo,
  EngineVolume,
  LogLine,
  LogRequest,
  NetworkListing,
  PullRequest,
} from "./engine.ts";
import { imageDirectory, type StoreAnswer } from "./image-directory.ts";
import { withInterfaceSysctls } from "./interface-sysctls.ts";
import { jsonLines } from "./json-lines.ts";
import { LogFrames } from "./log-frames.ts";
import { withManagedPlugins } from "./managed-plugins.ts";
import type { ContainerPlan } from "./plan.ts";
import { relabel } from "./selinux.ts";

/** A client for Docker Engine 20.10 or newer on a Unix socket. Responses are cast to the types in docker-shapes.ts. */
export class DockerEngine implements Engine {
  readonly volumeStore: DockerVolumeStore;
  readonly #http: DockerHttp;
  readonly #closed = new AbortController();
  #info: Promise<EngineInfo> | undefined;

  constructor(socketPath: string, silenceMax?: Partial<SilenceMax>) {
    this.#http = new DockerHttp(socketPath, silenceMax);
    this.volumeStore = new DockerVolumeStore(this.#http, async () => (await this.info()).volumeStoreId ?? "");
  }

  async ping(): Promise<void> {
    await this.#http.ping();
  }

  /**
   * Cached until the engine restarts, reloads its configuration, or enables or disables a plugin, because the engine
   * starts three processes for each response.
   */
  async info(): Promise<EngineInfo> {
    const info = this.#info ?? this.#freshInfo();
    this.#info = info;
    try {
      return await info;
    } catch (error) {
      if (this.#info === info) this.#info = undefined;
      throw error;
    }
  }

  async #freshInfo(): Promise<EngineInfo> {
    const event = ["reload", "enable", "disable", "remove"];
    const query = { filters: JSON.stringify({ type: ["daemon", "plugin"], event }) };
    const news = await this.#http.open({ path: "/events", query, signal: this.#closed.signal, endless: true });
    // Invalidates the cache on any event, and when the stream closes.
    const forget = (): void => {
      this.#info = undefined;
      news.destroy();
    };
    news.once("data", forget).once("close", forget).on("error", forget);
    const answer = (await this.#http.call({ path: "/info" })) as InfoAnswer & StoreAnswer;
    const info = engineInfo(answer);
    const plugins = await withManagedPlugins(this.#http, info.plugins);
    return { ...info, plugins, directory: imageDirectory(answer), volumeStoreId: await storeIdOf(answer) };
  }

  async imageId(image: string): Promise<string | undefined> {
    const found = await unless("absent", this.#http.call({ path: `/images/${image}/json` }));
    return (found as { readonly Id: string } | undefined)?.Id;
  }

  async registryDigest(image: string): Promise<string | undefined> {
    const found = await unless("absent", this.#http.call({ path: `/images/${image}/json` }));
    return found === undefined ? undefined : findRegistryDigest(image, found as ImageInspection);
  }

  pull(image: string, request: PullRequest): Promise<void> {
    return pullImage(this.#http, image, { ...request, signal: AbortSignal.any([request.signal, this.#closed.signal]) });
  }

  async create(plan: ContainerPlan, patience?: AbortSignal): Promise<string> {
    const minor = await this.#http.minorVersion();
    const reason = unsupportedReason(plan.spec, minor);
    if (reason !== undefined) throw new EngineError("refused", reason);
    const call = {
      method: "POST",
      path: "/containers/create",
      query: { name: plan.name },
      body: createBody(withInterfaceSysctls(plan, minor)),
      patience,
    } as const;
    const made = (await this.#http.call(call)) as CreateAnswer;
    const dropped = droppedReason(plan.spec, made.Warnings ?? []);
    if (dropped === undefined) return made.Id;
    await this.remove(made.Id);
    throw new EngineError("refused", dropped);
  }

  async relabel(containerId: string, paths: readonly string[]): Promise<void> {
    const answer = (await this.#http.call({ path: `/containers/${containerId}/json` })) as InspectAnswer;
    await relabel(paths, answer.MountLabel ?? "");
  }

  async connect(containerId: string, leg: EngineAttachment): Promise<void> {
    const body = { Container: containerId, EndpointConfig: endpointSettings(leg) };
    await this.#http.call({ method: "POST", path: `/networks/${leg.network.name}/connect`, body });
  }

  async start(containerId: string, patience?: AbortSignal): Promise<void> {
    await this.#http.call({ method: "POST", path: `/containers/${containerId}/start`, patience });
  }

  async signal(containerId: string, signal: string): Promise<void> {
    const call = this.#http.call({ method: "POST", path: `/containers/${containerId}/kill`, query: { signal } });
    // 409 means that the container has already stopped, which was the goal.
    await unless("absent", unless("conflict", call));
  }

  async remove(containerId: string): Promise<void> {
    const query = { v: "1", force: "1" };
    await unless("absent", this.#http.call({ method: "DELETE", path: `/containers/${containerId}`, query }));
  }

  async removeImage(idOrName: string): Promise<void> {
    // Removes by ID, because the engine does not store names that have both a tag and a digest.
    const id = await this.imageId(idOrName);
    if (id !== undefined) await unless("absent", this.#http.call({ method: "DELETE", path: `/images/${id}` }));
  }

  async inspect(containerIdOrName: string): Promise<ContainerStatus | undefined> {
    const call = this.#http.call({ path: `/containers/${containerIdOrName}/json`, silence: "inspectMs" });
    const answer = await unless("absent", call);
    return answer === undefined ? undefined : containerStatus(answer as InspectAnswer);
  }

  async list(label: string): Promise<readonly ContainerListing[]> {
    const query = { all: "1", filters: JSON.stringify({ label: [label] }) };
    const answer = (await this.#http.call({ path: "/containers/json", query })) as readonly ListAnswer[];
    return answer.map(containerListing);
  }

  events(label: string, signal: AbortSignal): Promise<AsyncIterable<ContainerEvent>> {
    // A new subscription may follow an engine upgrade.
    this.#http.forgetVersion();
    return this.#events({ label: [label] }, signal);
  }

  containerEvents(containerId: string, signal: AbortSignal): Promise<AsyncIterable<ContainerEvent>> {
    return this.#events({ container: [containerId] }, signal);
  }

  async #events(filters: object, signal: AbortSignal): Promise<AsyncIterable<ContainerEvent>> {
    const event = ["start", "die", "destroy", "rename", "health_status"];
    const query = { filters: JSON.stringify({ type: ["container"], event, ...filters }) };
    // The engine sends the headers once it has subscribed, so no later event is missed.
    return eventsOf(await this.#http.open({ path: "/events", query, signal, endless: true }));
  }

  async *logs(containerId: string, request: LogRequest, signal: AbortSignal): AsyncIterable<LogLine> {
    // Uses the log request's timeout instead of the shorter `inspect` timeout, because a user is waiting for the log.
    const answer = await unless("absent", this.#http.call({ path: `/containers/${containerId}/json`, signal }));
    if (answer === undefined) throw new EngineError("absent", `No such container: ${containerId}`);
    const { tty } = containerStatus(answer as InspectAnswer);
    const { follow, stdout, stderr, tail, since } = request;
    const query = {
      follow: `${follow}`,
      stdout: `${stdout}`,
      stderr: `${stderr}`,
      timestamps: "1",
      tail: tail || "all",
      ...(since !== "" && { since }),
    };
    const response = await this.#http.open({ path: `/containers/${containerId}/logs`, query, signal, endless: true });
    const frames = new LogFrames(tty);
    try {
      for await (const chunk of response) yield* frames.push(chunk as Buffer);
    } catch (error) {
      throw awayError(error);
    }
  }

  async volume(name: string): Promise<EngineVolume | undefined> {
    const found = await unless("absent", this.#http.call({ path: `/volumes/${encodeURIComponent(name)}` }));
    if (found === undefined) return undefined;
    const { Driver, Options, Mountpoint } = found as VolumeAnswer;
    const query = { all: "1", filters: JSON.stringify({ volume: [name] }) };
    const users = (await this.#http.call({ path: "/containers/json", query })) as readonly ListAnswer[];
    return {
      driver: Driver,
      options: Options ?? {},
      folder: Mountpoint,
      users: users.map((user) => ({ ...containerListing(user), name: (user.Names?.[0] ?? user.Id).replace("/", "") })),
    };
  }

  async removeVolume(name: string): Promise<void> {
    await unless("absent", this.#http.call({ method: "DELETE", path: `/volumes/${encodeURIComponent(name)}` }));
  }

  async networks(label: string): Promise<readonly NetworkListing[]> {
    const query = { filters: JSON.stringify({ label: [label] }) };
    const answer = (await this.#http.call({ path: "/networks", query })) as readonly NetworkAnswer[];
    return answer.map(({ Name, Labels }) => ({ name: Name, labels: Labels ?? {} }));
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

async function* eventsOf(response: AsyncIterable<Buffer>): AsyncIterable<ContainerEvent> {
  for await (const line of jsonLines(response)) {
    const event = containerEvent(line as EventAnswer);
    if (event !== undefined) yield event;
  }
  throw new EngineError("away", "the engine closed its event stream");
}

/** Returns the response, or undefined if the call failed with an EngineError of that kind. */
async function unless(kind: EngineFailure, answer: Promise<unknown>): Promise<unknown> {
  try {
    return (await answer) ?? true;
  } catch (error) {
    if (isEngineError(error, kind)) return undefined;
    throw error;
  }
}
