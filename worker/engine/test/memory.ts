import { mkdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { EngineError } from "../../../base/docker/error.ts";
import { isEngineImageName } from "../../../model/image/engine-name.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import type { Probe } from "../../../model/labels/checks.ts";
import type { EngineAttachment, EngineNetwork } from "../../../model/network/container-networking.ts";
import { isLocalVolume } from "../../../model/service/mount-kind.ts";
import type { Mount } from "../../../model/service/spec.ts";
import { parseSince, parseTimestampNanos } from "../../../model/shared/log-position.ts";
import { stagingLabel } from "../../../model/volume/move-protocol.ts";
import type { ProbeResult } from "../../checks.ts";
import type { ContainerStatus, Health } from "../../container.ts";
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
import { AsyncQueue } from "./async-queue.ts";
import { pullFromLoopback } from "./loopback-pull.ts";
import { MemoryComposeEngine } from "./memory-compose.ts";
import { MemoryVolumeStore } from "./memory-volume-store.ts";

interface FakeContainer {
  readonly plan: ContainerPlan;
  readonly imageId: string;
  status: ContainerStatus;
  readonly attachments: EngineAttachment[];
  readonly lines: LogLine[];
  readonly logFeed: AsyncQueue<LogLine>;
}

/** Calls that a test can make fail. */
export type MemoryCall = "pull" | "create" | "start" | "signal" | "remove" | "connect" | "ensureNetwork";

/**
 * An in-memory engine for tests and simulations. It passes the same contract tests as the real engine. Containers run
 * until a test or a signal stops them (exit code 143, or 137 for SIGKILL). A container with the command ["stubborn"]
 * ignores all signals except SIGKILL.
 */
export class MemoryEngine implements Engine {
  /**
   * The names of the local images. An image that has lost its tag to another image is listed by its ID. A pull copies
   * images from `registry` into this set.
   */
  readonly images = new Set<string>();
  readonly registry = new Set<string>();
  /** The digests of the layers that were pulled from the image store. */
  readonly layers = new Set<string>();
  /**
   * For each tag that was moved to another image, the ID of that image. Local tags and registry tags are tracked
   * separately.
   */
  readonly #movedTags = { here: new Map<string, string>(), registry: new Map<string, string>() };
  /** Set this field to let the image cache contact registries. */
  registries: EngineInfo["registries"];
  /** Makes pulls hang, as with a very slow registry. */
  pullsHang = false;
  /** Makes pulls fail with a registry timeout. */
  isRegistrySilent = false;
  /**
   * Makes container starts hang, as if a volume were very slow. As with a real engine, other requests for those
   * containers then fail.
   */
  startsHang = false;
  /** The names of containers that appear in `list` but cannot be inspected. */
  readonly damaged = new Set<string>();
  /** The names of busy containers. They appear in `list`, but all other requests for them time out. */
  readonly busy = new Set<string>();
  /** Makes every call time out, while the event streams stay open. */
  hangs = false;
  /** The paths that each image declares with `VOLUME`. */
  readonly declaredVolumes = new Map<string, readonly string[]>();
  /** Running containers that Skein does not manage. */
  foreignContainers: Awaited<ReturnType<Engine["listRunning"]>> = [];
  /** The mount point of every volume. */
  volumeDirectory = "/absent";
  /** If set, volumes are real directories below this directory, in the layout that Docker uses. */
  volumeRoot: string | undefined;
  /** Every local volume that this engine creates is reported as containing data. */
  readonly volumeStore: MemoryVolumeStore = new MemoryVolumeStore(
    () => this.volumeRoot,
    (name) => this.#volumes.get(name)?.labels[stackLabel],
  );
  /** Maps the ID of each paused container to an AbortController. Aborting the controller makes the pause expire. */
  readonly paused = new Map<string, AbortController>();
  /** Runs the commands of `exec`. */
  onExec: (request: ExecRequest, plan: ContainerPlan) => Promise<ExecResult> = async () => ({
    exitCode: 0,
    messages: "",
  });
  /** Decides a probe of a `ready` or `primary` check. Returns the output of a failure, or undefined for a success. */
  onProbe: (containerName: string, probe: Probe) => string | undefined = () => undefined;
  /** Replaces the worker's probes, because the containers have no network and no processes. */
  readonly probe = async ({ container, probe }: { container: ContainerStatus; probe: Probe }): Promise<ProbeResult> => {
    const failure = this.onProbe(container.name, probe);
    return { isPassing: failure === undefined, summary: failure ?? "" };
  };
  /** A log of all mutating calls, such as "create web.1.t1". */
  readonly calls: string[] = [];
  readonly compose: MemoryComposeEngine = new MemoryComposeEngine(this.calls);
  prepareCreate?: NonNullable<Engine["prepareCreate"]>;
  readonly #containers = new Map<string, FakeContainer>();
  readonly #byName = new Map<string, FakeContainer>();
  readonly #networks = new Map<string, EngineNetwork & { readonly ownerLabel: string }>();
  readonly #volumes = new Map<string, Pick<EngineVolume, "driver" | "options" | "labels">>();
  readonly #feeds = new Set<{ readonly label: string; readonly feed: AsyncQueue<ContainerEvent> }>();
  readonly #failures = new Map<MemoryCall, EngineError>();
  #isUnavailable = false;
  #created = 0;
  #run = 0;
  #isShuttingDown = false;
  /** The result of a health check that the worker runs itself. */
  isHealthCheckPassing = false;

  /** Makes the next call of that kind fail with this error. */
  failNext(call: MemoryCall, error: EngineError): void {
    this.#failures.set(call, error);
  }

  /** Points the tag to another image in the registry. */
  moveTag(image: string, id: string): void {
    this.#movedTags.registry.set(image, id);
  }

  /** Makes the engine unavailable or available. Containers keep running, as with live-restore. */
  setUnavailable(isUnavailable: boolean): void {
    this.#isUnavailable = isUnavailable;
    if (!isUnavailable) return;
    for (const { feed } of this.#feeds) feed.fail(new EngineError("away", "the engine is unavailable"));
    this.#feeds.clear();
  }

  /** Stops all containers. Like Docker 20.10, the engine keeps serving its open connections in the meantime. */
  shutDown(exitCode: number): void {
    this.#isShuttingDown = true;
    for (const fake of this.#containers.values()) if (fake.status.state === "running") this.#terminate(fake, exitCode);
  }

  /** Starts the engine after `shutDown`. */
  startAgain(): void {
    this.setUnavailable(true);
    this.#run += 1;
    this.#isShuttingDown = false;
    this.setUnavailable(false);
  }

  async identifyRun(): Promise<string> {
    this.#checkAvailable();
    if (this.#isShuttingDown) throw new EngineError("away", "the engine is unavailable");
    return `${this.#run}`;
  }

  async passesHealthCheck(containerId: string): Promise<boolean> {
    this.#checkAvailable();
    const { name, health } = this.#require(containerId).status;
    this.calls.push(`check ${name}`);
    return this.isHealthCheckPassing || health === "healthy";
  }

  /** Makes the container's process exit on its own. */
  exit(name: string, exitCode: number): void {
    this.#terminate(this.#getByName(name), exitCode);
  }

  setHealth(name: string, health: Health, output?: string): void {
    const fake = this.#getByName(name);
    fake.status = { ...fake.status, health, ...(output !== undefined && { failedHealthCheck: output }) };
    this.#emit(fake, "health");
  }

  /** Makes the container's process write a line. */
  print(name: string, stream: LogLine["stream"], text: string, timestamp: string): void {
    const fake = this.#getByName(name);
    const line = { stream, timestamp, text: new TextEncoder().encode(`${text}\n`) };
    fake.lines.push(line);
    fake.logFeed.push(line);
  }

  /** All containers, by name. */
  get containers(): ReadonlyMap<string, ContainerStatus> {
    return new Map([...this.#containers.values()].map(({ status }) => [status.name, status]));
  }

  /** The plans that the containers were created from, by container name. */
  get plans(): ReadonlyMap<string, ContainerPlan> {
    return new Map([...this.#containers.values()].map(({ plan }) => [plan.name, plan]));
  }

  async ping(): Promise<void> {
    this.#checkAvailable();
  }

  async info(): Promise<EngineInfo> {
    this.#checkAvailable();
    return {
      version: "20.10.24",
      name: "memory",
      volumeStoreId: await this.volumeStore.id(),
      architecture: "x86_64",
      os: "linux",
      cpus: 4,
      memoryBytes: 8e9,
      labels: {},
      plugins: [],
      genericResources: [],
      directory: tmpdir(),
      registries: this.registries,
    };
  }

  async imageId(image: string): Promise<string | undefined> {
    this.#checkAvailable();
    return this.images.has(image) ? this.#getImageId(image) : undefined;
  }

  async removeImage(idOrName: string): Promise<void> {
    this.#checkAvailable();
    const image = [...this.images].find((one) => one === idOrName || this.#getImageId(one) === idOrName);
    if (image === undefined) return;
    if ((await this.imageNames(image)).length > 1)
      throw new EngineError("conflict", `image ${idOrName} is referenced in multiple repositories`);
    const isUsed = [...this.#containers.values()].some(({ imageId }) => imageId === this.#getImageId(image));
    if (isUsed) throw new EngineError("conflict", `image ${image} is used by a container`);
    this.images.delete(image);
    this.calls.push(`remove image ${image}`);
  }

  async imageNames(idOrName: string): Promise<readonly string[]> {
    this.#checkAvailable();
    const id = this.images.has(idOrName) ? this.#getImageId(idOrName) : idOrName;
    return [...this.images].filter((name) => name !== id && this.#getImageId(name) === id);
  }

  async tagImage(idOrName: string, name: string): Promise<void> {
    this.#checkAvailable();
    if (!this.images.has(idOrName)) throw new EngineError("absent", `No such image: ${idOrName}`);
    this.#movedTags.here.set(name, this.#getImageId(idOrName));
    this.images.add(name);
  }

  async untagImage(name: string): Promise<void> {
    if ((await this.imageNames(name)).length > 1) this.images.delete(name);
    else await this.removeImage(name);
  }

  /** Images that are not in the registry are treated as local builds. */
  async registryDigest(image: string): Promise<string | undefined> {
    return this.images.has(image) && this.registry.has(image) ? this.#getImageId(image) : undefined;
  }

  async pull(image: string, request: PullRequest): Promise<void> {
    this.#checkAvailable("pull");
    if (this.pullsHang) await rejectOnAbort(request.signal);
    if (isEngineImageName(image)) {
      this.#movedTags.here.set(image, await pullFromLoopback(image, request, this.layers));
      this.calls.push(`pull ${image}`);
      this.images.add(image);
      return;
    }
    if (this.isRegistrySilent) throw new EngineError("away", "the registry did not respond");
    if (!this.registry.has(image)) throw new EngineError("absent", `pull access denied for ${image}`);
    this.calls.push(`pull ${image}`);
    const newer = this.#movedTags.registry.get(image);
    if (newer !== undefined && newer !== this.#getImageId(image)) {
      if (this.images.has(image)) this.images.add(this.#getImageId(image));
      this.#movedTags.here.set(image, newer);
    }
    this.images.add(image);
  }

  async create(plan: ContainerPlan): Promise<string> {
    this.#checkAvailable("create");
    const { Image, Healthcheck, StopSignal, TTY } = plan.spec.ContainerSpec;
    if (!this.images.has(Image)) throw new EngineError("absent", `No such image: ${Image}`);
    if (this.#byName.has(plan.name)) {
      throw new EngineError("conflict", `The container name "/${plan.name}" is already in use`);
    }
    for (const { network } of plan.networking.attachments.slice(0, 1)) this.#requireNetwork(network);
    this.#ensureVolumes(plan);
    this.#created += 1;
    const id = `${this.#created}`.padStart(64, "0");
    const status: ContainerStatus = {
      id,
      name: plan.name,
      labels: plan.labels,
      state: "created",
      pid: 0,
      exitCode: 0,
      error: "",
      outOfMemory: false,
      health: (Healthcheck?.Test?.[0] ?? "NONE") === "NONE" ? "none" : "starting",
      stopSignal: StopSignal ?? "SIGTERM",
      tty: TTY ?? false,
      mounts: (plan.spec.ContainerSpec.Mounts ?? []).map(({ Type, Source = "", Target = "", ReadOnly }) => ({
        type: Type,
        ...(Type === "volume" && { volume: Source }),
        source: Source,
        target: Target,
        isWritable: ReadOnly !== true,
      })),
    };
    const attachments = plan.networking.attachments.slice(0, 1);
    const fake = {
      plan,
      imageId: this.#getImageId(Image),
      status,
      attachments,
      lines: [],
      logFeed: new AsyncQueue<LogLine>(),
    };
    this.#containers.set(id, fake);
    this.#byName.set(plan.name, fake);
    this.calls.push(`create ${plan.name}`);
    return id;
  }

  async connect(containerId: string, attachment: EngineAttachment): Promise<void> {
    this.#checkAvailable("connect");
    this.#requireNetwork(attachment.network);
    const fake = this.#require(containerId);
    if (!fake.attachments.some(({ network }) => network.name === attachment.network.name))
      fake.attachments.push(attachment);
    this.calls.push(`connect ${fake.status.name} ${attachment.network.name}`);
  }

  async start(containerId: string, waitSignal?: AbortSignal): Promise<void> {
    this.#checkAvailable("start");
    const fake = this.#require(containerId);
    if (fake.status.state === "running") return;
    if (this.startsHang) {
      this.busy.add(fake.status.name);
      await rejectOnAbort(waitSignal);
    }
    this.busy.delete(fake.status.name);
    // Above the highest PID of Linux, so that /proc never shows a real process for a fake container.
    fake.status = { ...fake.status, state: "running", pid: 5_000_000 + this.#created, exitCode: 0 };
    this.calls.push(`start ${fake.status.name}`);
    this.#emit(fake, "start");
  }

  async signal(containerId: string, signal: string): Promise<void> {
    this.#checkAvailable("signal");
    const fake = this.#find(containerId);
    if (fake?.status.state !== "running") return;
    this.calls.push(`signal ${fake.status.name} ${signal}`);
    const stubborn = fake.plan.spec.ContainerSpec.Command?.[0] === "stubborn";
    if (signal === "SIGKILL") this.#terminate(fake, 137);
    else if (!stubborn) this.#terminate(fake, 143);
  }

  async pause(containerId: string): Promise<Pause> {
    this.#checkAvailable();
    const { status } = this.#require(containerId);
    if (status.state !== "running" || this.paused.has(status.id))
      throw new EngineError("conflict", `Container ${status.id} is not running or is already paused`);
    const expiry = new AbortController();
    expiry.signal.addEventListener("abort", () => this.paused.delete(status.id));
    this.paused.set(status.id, expiry);
    this.calls.push(`pause ${status.name}`);
    return { ended: expiry.signal, unpause: () => this.unpause(status.id) };
  }

  async unpause(containerId: string): Promise<boolean> {
    this.#checkAvailable();
    const wasPaused = this.paused.delete(containerId);
    if (wasPaused) this.calls.push(`unpause ${this.#find(containerId)?.status.name}`);
    return wasPaused;
  }

  async exec(containerId: string, request: ExecRequest): Promise<ExecResult> {
    this.#checkAvailable();
    const { status, plan } = this.#require(containerId);
    if (status.state !== "running") throw new EngineError("conflict", `Container ${status.id} is not running`);
    return await this.onExec(request, plan);
  }

  async remove(containerId: string): Promise<void> {
    this.#checkAvailable("remove");
    const fake = this.#find(containerId);
    if (fake === undefined) return;
    if (fake.status.state === "running") this.#terminate(fake, 137);
    this.#containers.delete(fake.status.id);
    this.#byName.delete(fake.status.name);
    this.calls.push(`remove ${fake.status.name}`);
    this.#emit(fake, "destroy");
  }

  async inspect(containerIdOrName: string): Promise<ContainerStatus | undefined> {
    this.#checkAvailable();
    const status = this.#find(containerIdOrName)?.status;
    if (status !== undefined && this.busy.has(status.name)) throw new EngineError("away", "the engine did not respond");
    if (status === undefined || !this.damaged.has(status.name)) return status;
    throw new EngineError("refused", `RWLayer of container ${status.id} is unexpectedly nil`);
  }

  async list(label: string): Promise<readonly ContainerListing[]> {
    this.#checkAvailable();
    return [...this.#containers.values()]
      .map(({ status: { id, state, health, labels } }) => ({ id, state, health, labels }))
      .filter(({ labels }) => label in labels);
  }

  async events(label: string, signal: AbortSignal): Promise<AsyncIterable<ContainerEvent>> {
    this.#checkAvailable();
    const feed = new AsyncQueue<ContainerEvent>(signal);
    this.#feeds.add({ label, feed });
    return feed;
  }

  async *logs(containerId: string, request: LogRequest, signal: AbortSignal): AsyncIterable<readonly LogLine[]> {
    this.#checkAvailable();
    const fake = this.#require(containerId);
    if (this.busy.has(fake.status.name)) throw new EngineError("away", "the engine did not respond");
    const isRequested = ({ stream }: LogLine): boolean => request[stream];
    const before = fake.lines.filter(isRequested);
    // No log line is missed between the two reads, because there is no `await` between reading `before` and subscribing
    // here.
    const after = request.follow && fake.status.state === "running" ? fake.logFeed.branch(signal) : [];
    const count = request.tail === "all" ? before.length : Number(request.tail);
    const since = parseSince(request.since);
    yield before
      .slice(Math.max(0, before.length - count))
      .filter((line) => parseTimestampNanos(line.timestamp) >= since);
    for await (const line of after) if (isRequested(line)) yield [line];
  }

  async imageVolumes(image: string): Promise<readonly string[]> {
    return this.declaredVolumes.get(image.split("@")[0] ?? "") ?? [];
  }

  async listRunning(): ReturnType<Engine["listRunning"]> {
    const running = [...this.#containers.values()]
      .map(({ status }) => status)
      .filter(({ state }) => state === "running");
    return [...running, ...this.foreignContainers];
  }

  async volume(name: string): Promise<EngineVolume | undefined> {
    this.#checkAvailable();
    const found = this.#volumes.get(name);
    if (found === undefined) return undefined;
    const users = this.#findVolumeUsers(name).map(({ status, plan }) => {
      const { id, name: container, state, health, labels } = status;
      const isReadOnly = getNamedVolumeMounts(plan).every(
        ({ Source, ReadOnly }) => Source !== name || ReadOnly === true,
      );
      return { id, name: container, state, health, labels, ...(isReadOnly && { isReadOnly }) };
    });
    const directory = this.volumeRoot === undefined ? this.volumeDirectory : join(this.volumeRoot, name, "_data");
    return { ...found, directory, users };
  }

  async createVolume(name: string, labels: EngineVolume["labels"]): Promise<void> {
    this.#checkAvailable();
    if (this.#volumes.has(name)) return;
    this.#addVolume(name, { driver: "local", options: {}, labels });
    if (stagingLabel in labels) this.volumeStore.stagingNames.add(name);
    this.volumeStore.set(name, "empty");
  }

  #addVolume(name: string, volume: Pick<EngineVolume, "driver" | "options" | "labels">): void {
    this.#volumes.set(name, volume);
    if (this.volumeRoot !== undefined) mkdirSync(join(this.volumeRoot, name, "_data"), { recursive: true });
  }

  async removeVolume(name: string): Promise<void> {
    this.#checkAvailable();
    if (this.#findVolumeUsers(name).length > 0) throw new EngineError("conflict", `remove ${name}: volume is in use`);
    this.volumeStore.set(name, undefined);
    if (this.volumeRoot !== undefined && this.#volumes.has(name))
      rmSync(join(this.volumeRoot, name), { recursive: true });
    if (this.#volumes.delete(name)) this.calls.push(`remove volume ${name}`);
  }

  async networks(label: string): Promise<readonly NetworkListing[]> {
    this.#checkAvailable();
    const all = [...this.#networks.values()].map(({ name, labels, ownerLabel }) => ({
      name,
      labels: { ...labels, [ownerLabel]: "" },
    }));
    return all.filter(({ labels }) => label in labels);
  }

  async hasNetwork(name: string): Promise<boolean> {
    this.#checkAvailable();
    return name === "bridge" || this.#networks.has(name);
  }

  async ensureNetwork(network: EngineNetwork, ownerLabel: string): Promise<void> {
    this.#checkAvailable("ensureNetwork");
    const found = this.#networks.get(network.name);
    const same = JSON.stringify(found?.options) === JSON.stringify(network.options) && found?.subnet === network.subnet;
    if (same) return;
    if (found !== undefined) await this.removeNetwork(network.name);
    this.#networks.set(network.name, { ...network, ownerLabel });
    this.calls.push(`network ${network.name}`);
  }

  async removeNetwork(name: string): Promise<void> {
    this.#checkAvailable();
    const uses = ({ status, attachments }: FakeContainer): boolean =>
      status.state === "running" && attachments.some(({ network }) => network.name === name);
    if ([...this.#containers.values()].some(uses)) {
      throw new EngineError("conflict", `network ${name} has active endpoints`);
    }
    if (this.#networks.delete(name)) this.calls.push(`remove network ${name}`);
  }

  close(): void {
    for (const { feed } of this.#feeds) feed.end();
  }

  #findVolumeUsers(volume: string): readonly FakeContainer[] {
    return [...this.#containers.values()].filter(({ plan }) =>
      getNamedVolumeMounts(plan).some(({ Source }) => Source === volume),
    );
  }

  /** As with a real engine, an existing volume is not modified. */
  #ensureVolumes(plan: ContainerPlan): void {
    for (const { Source = "", VolumeOptions } of getNamedVolumeMounts(plan)) {
      const { Name = "", Options = {} } = VolumeOptions?.DriverConfig ?? {};
      // A volume that a test has put into the store exists already, so it does not get the mount's labels.
      const labels = this.volumeStore.has(Source) ? {} : (VolumeOptions?.Labels ?? {});
      if (!this.#volumes.has(Source)) this.volumeStore.set(Source, isLocalVolume(Name, Options) ? "data" : "remote");
      if (!this.#volumes.has(Source)) this.#addVolume(Source, { driver: Name || "local", options: Options, labels });
      else this.volumeStore.recheck(Source);
    }
  }

  #terminate(fake: FakeContainer, exitCode: number): void {
    fake.status = { ...fake.status, state: "exited", pid: 0, exitCode };
    this.paused.delete(fake.status.id);
    fake.logFeed.end();
    this.#emit(fake, "die");
  }

  #emit({ status }: FakeContainer, action: ContainerEvent["action"]): void {
    const event = { containerId: status.id, action, labels: status.labels };
    for (const { label, feed } of this.#feeds) if (label in status.labels) feed.push(event);
  }

  #checkAvailable(call?: MemoryCall): void {
    if (this.#isUnavailable || this.hangs) throw new EngineError("away", "the engine is unavailable");
    const failure = call === undefined ? undefined : this.#failures.get(call);
    if (call === undefined || failure === undefined) return;
    this.#failures.delete(call);
    throw failure;
  }

  #requireNetwork({ name, driver }: EngineNetwork): void {
    if (name !== driver && !this.#networks.has(name)) throw new EngineError("absent", `network ${name} not found`);
  }

  #getImageId(image: string): string {
    return this.#movedTags.here.get(image) ?? (image.startsWith("sha256:") ? image : `sha256:${image}`);
  }

  #find(idOrName: string): FakeContainer | undefined {
    return this.#containers.get(idOrName) ?? this.#byName.get(idOrName);
  }

  #require(idOrName: string): FakeContainer {
    const fake = this.#find(idOrName);
    if (fake === undefined) throw new EngineError("absent", `No such container: ${idOrName}`);
    return fake;
  }

  #getByName(name: string): FakeContainer {
    return this.#require(name);
  }
}

function getNamedVolumeMounts({ spec }: ContainerPlan): readonly Mount[] {
  return (spec.ContainerSpec.Mounts ?? []).filter(({ Type, Source = "" }) => Type === "volume" && Source !== "");
}

function rejectOnAbort(signal?: AbortSignal): Promise<never> {
  return new Promise((_, reject) => {
    signal?.addEventListener("abort", () => reject(new EngineError("away", "aborted")), { once: true });
  });
}
