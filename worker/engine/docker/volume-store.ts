import { createHash } from "node:crypto";
import { lstat, opendir, readFile, stat, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { omit } from "../../../base/collections.ts";
import { EngineError, isEngineError } from "../../../base/docker/error.ts";
import type { DockerHttp } from "../../../base/io/docker-client.ts";
import { replaceFile } from "../../../base/io/replace-file.ts";
import type { Labels } from "../../../model/cluster/meta.ts";
import {
  isAnonymousVolumeName,
  type ReportedVolume,
  type VolumeContent,
  type VolumeMetadata,
} from "../../../model/cluster/volume.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { isLocalVolume } from "../../../model/service/mount-kind.ts";
import { isHostPath } from "../../../model/volume/data-mount.ts";
import { isVolumeMark, type VolumeMark } from "../../../model/volume/mark.ts";
import { recreatedForLabel, stagingLabel } from "../../../model/volume/move-protocol.ts";
import type { RefreshCount } from "../../../model/volume/refresh-count.ts";
import type { EngineInfo, StoredMetadata, VolumeStore } from "../engine.ts";
import { getDataDirectory, inspectContent, type VolumeLocation } from "../volumes/directory.ts";
import { FirstWriteWatcher } from "../volumes/first-write.ts";
import type { HostPathKind } from "../volumes/host-path.ts";
import { readIdentity, saveIdentity, saveRefreshCount } from "../volumes/identity.ts";
import { listMountPoints } from "../volumes/mount-point.ts";
import { inspectDisk, recordDisk } from "../volumes/own-disk.ts";
import { inspectTrackedPath, recordShare } from "../volumes/share.ts";
import { TrackedData, type TrackedEntry } from "../volumes/tracked-data.ts";
import { parseJsonLines } from "./json-lines.ts";
import type { EventResponse, VolumeResponse } from "./responses.ts";

export interface ListedVolume extends VolumeResponse {
  readonly Name: string;
  /** Set for a host path. */
  readonly pathKind?: HostPathKind;
}

interface RunningContainer {
  readonly Mounts?: readonly { readonly Name?: string; readonly Source: string }[] | null;
}

/** Engines drop events during bursts, so the volumes are also listed at this interval. */
const relistIntervalMs = 5 * 60_000;
/** Empty volumes are also checked at this interval, because inotify may be unavailable, and reports no mounts. */
const emptyCheckIntervalMs = 3_000;
/** Limits the checks if an application keeps creating and deleting a file in an empty volume. */
const writeDebounceMs = 50;

/**
 * Provides access to Docker Engine's volumes. The files in the volumes are read directly from the host's file system.
 */
export class DockerVolumeStore implements VolumeStore {
  readonly #http: Pick<DockerHttp, "call" | "open">;
  readonly #getInfo: () => Promise<EngineInfo>;
  readonly #tracked: TrackedData;
  /** The directory of each local volume, from the most recent volume listing. */
  #directories: ReadonlyMap<string, string | undefined> = new Map();
  readonly #watchers = new Set<VolumeEvents>();
  /** Serializes the writes of entries, marks and identities. */
  #lastWrite: Promise<unknown> = Promise.resolve();

  constructor(http: Pick<DockerHttp, "call" | "open">, getInfo: () => Promise<EngineInfo>) {
    this.#http = http;
    this.#getInfo = getInfo;
    this.#tracked = new TrackedData(async () => {
      const { directory, rootDirectory = directory } = await getInfo();
      return join(rootDirectory, "skein-data");
    });
  }

  async id(): Promise<string> {
    return (await this.#getInfo()).volumeStoreId ?? "";
  }

  async track(name: string, labels: Labels): Promise<void> {
    // The files may have changed since the last task, even if the name was tracked before.
    await this.#serialize(async () => {
      const entry = await this.#tracked.add(name, labels);
      if (isHostPath(name)) await recordShare(entry);
    });
    this.recheck(name);
  }

  async untrack(name: string): Promise<void> {
    if (!isHostPath(name) && !isAnonymousVolumeName(name)) return;
    await this.#tracked.remove(name);
    this.recheck(name);
  }

  /** Returns the tracked volumes that the engine has named. */
  async listTrackedVolumes(): Promise<readonly string[]> {
    return (await this.#tracked.list()).map(({ name }) => name).filter(isAnonymousVolumeName);
  }

  async *watch(signal: AbortSignal): AsyncIterable<readonly ReportedVolume[]> {
    const filters = { type: ["volume", "container"], event: ["create", "destroy", "start", "die"] };
    const query = { filters: JSON.stringify(filters) };
    // Open the event stream before listing the volumes for the first time, so that no change is missed.
    const stream = await this.#http.open({ path: "/events", query, signal, isLongLived: true });
    const changes = new VolumeEvents(stream);
    let listedVolumes: readonly ListedVolume[] = [];
    let listedAt = Number.NEGATIVE_INFINITY;
    let polledVolumes = new Set<ListedVolume>();
    let mountedVolumeNames: ReadonlySet<string | undefined> | undefined;
    const metadata = new Map<string, VolumeMetadata>();
    const identified = new WeakSet<ListedVolume>();
    const firstWrites = new FirstWriteWatcher(() => changes.addWrite());
    this.#watchers.add(changes);
    try {
      while (!signal.aborted) {
        const changed = changes.take();
        const isDue = performance.now() - listedAt >= relistIntervalMs;
        if (changed.containers || isDue) mountedVolumeNames = undefined;
        if (changed.volumes.size > 0 || isDue) {
          const volumesWithFiles = new Set(
            listedVolumes.filter((volume) => !polledVolumes.has(volume)).map(({ Name }) => Name),
          );
          listedVolumes = await this.#list();
          changes.listedNames = new Set(listedVolumes.map(({ Name }) => Name));
          polledVolumes = new Set(
            listedVolumes.filter(({ Name }) => isDue || !volumesWithFiles.has(Name) || changed.volumes.has(Name)),
          );
          if (isDue) listedAt = performance.now();
          for (const name of isDue ? [...metadata.keys()] : changed.volumes) metadata.delete(name);
          for (const volume of listedVolumes)
            if (!metadata.has(volume.Name)) metadata.set(volume.Name, await readReportedMetadata(volume));
        }
        const inspected = [...polledVolumes];
        const states = await inspectVolumes(polledVolumes);
        for (const volume of inspected)
          if (!states.has(volume) && !identified.has(volume)) {
            identified.add(volume);
            await this.#saveIdentity(volume);
            metadata.set(volume.Name, await readReportedMetadata(volume));
          }
        if ([...states.values()].includes("empty")) mountedVolumeNames ??= await this.#listMountedVolumes();
        const usedVolumes = inspected.filter(
          (each) => states.get(each) === "empty" && mountedVolumeNames?.has(each.Name),
        );
        firstWrites.update(usedVolumes.flatMap((volume) => getDataDirectory(toLocation(volume)) ?? []));
        yield listedVolumes.flatMap((volume) => {
          const state = states.get(volume) ?? "data";
          if (state === "lost") return [];
          const isMounted = mountedVolumeNames?.has(volume.Name) === true;
          return {
            ...convertVolume(volume, state === "empty" && isMounted ? "mounted" : reportedContent[state]),
            ...(state === "unmounted" && { isUnmounted: true }),
            ...metadata.get(volume.Name),
          };
        });
        const isWatchingFiles = polledVolumes.size > 0;
        // The interval grows with the number of empty volumes. With 1,000 empty volumes, it is ten times longer.
        const delayMs = isWatchingFiles ? Math.max(emptyCheckIntervalMs, 30 * polledVolumes.size) : relistIntervalMs;
        await changes.wait(delayMs, { forContainers: isWatchingFiles });
      }
    } finally {
      firstWrites.update([]);
      this.#watchers.delete(changes);
      stream.destroy();
    }
  }

  async find(name: string): Promise<StoredMetadata | undefined> {
    try {
      return await readMetadata(await this.inspect(name));
    } catch (error) {
      if (isEngineError(error, "absent")) return undefined;
      throw error;
    }
  }

  async writeMark(name: string, mark: VolumeMark): Promise<void> {
    await this.#write(await this.inspect(name), (directory) =>
      replaceFile(join(directory, markFile), JSON.stringify(mark)),
    );
    this.recheck(name);
  }

  async writeRefreshCount(count: RefreshCount): Promise<void> {
    await this.#write(await this.inspect(count.name), (directory) => saveRefreshCount(directory, count));
  }

  /** Volumes that are empty or temporary are left alone, because the engine may be about to delete their directory. */
  async #saveIdentity(volume: ListedVolume): Promise<void> {
    if (volume.Labels?.[stagingLabel] !== undefined) return;
    // The volume has its alias without the file, so a full disk does no harm. The next listing tries again.
    await this.#write(volume, saveIdentity).catch(() => undefined);
  }

  async #write(volume: ListedVolume, write: (directory: string) => Promise<void>): Promise<void> {
    const directory = getMetadataDirectory(volume);
    if (directory === undefined)
      throw new EngineError("refused", `volume ${volume.Name} is not a volume of the local driver`);
    await this.#serialize(() => write(directory));
  }

  async #serialize(write: () => Promise<void>): Promise<void> {
    const result = this.#lastWrite.then(write);
    this.#lastWrite = result.catch(() => undefined); // The caller receives the error.
    await result;
  }

  recheck(name: string): void {
    for (const watcher of this.#watchers) watcher.addVolume(name);
  }

  /** Throws "absent" if there is no such volume or tracked host path. */
  async inspect(name: string): Promise<ListedVolume> {
    if (isHostPath(name)) {
      const entry = await this.#tracked.find(name);
      const volume = entry && (await describeHostPath(entry));
      if (volume === undefined) throw new EngineError("absent", `no such host path: ${name}`);
      return volume;
    }
    return (await this.#http.call({ path: `/volumes/${encodeURIComponent(name)}` })) as ListedVolume;
  }

  async measure(name: string, signal: AbortSignal): Promise<number | undefined> {
    const directory = this.#directories.get(name);
    if (directory === undefined) return undefined;
    try {
      return await measureDirectory(directory, (await stat(directory)).dev, signal);
    } catch {
      return undefined; // The measurement timed out, or the volume was removed.
    }
  }

  async #list(): Promise<readonly ListedVolume[]> {
    const { Volumes } = (await this.#http.call({ path: "/volumes" })) as { Volumes: readonly ListedVolume[] | null };
    const tracked = await this.#tracked.list();
    const namedVolumes = (Volumes ?? []).flatMap((volume) => {
      if (!isAnonymousVolumeName(volume.Name)) return volume;
      const entry = tracked.find(({ name }) => name === volume.Name);
      return entry === undefined ? [] : { ...volume, Labels: { ...volume.Labels, ...entry.labels } };
    });
    for (const entry of tracked.filter(({ name }) => isHostPath(name))) {
      const volume = await describeHostPath(entry);
      if (volume !== undefined) namedVolumes.push(volume);
    }
    this.#directories = new Map(namedVolumes.map((volume) => [volume.Name, getDataDirectory(toLocation(volume))]));
    return namedVolumes;
  }

  async #listMountedVolumes(): Promise<ReadonlySet<string | undefined>> {
    const runningContainers = (await this.#http.call({ path: "/containers/json" })) as readonly RunningContainer[];
    return new Set(runningContainers.flatMap(({ Mounts }) => (Mounts ?? []).map(({ Name, Source }) => Name || Source)));
  }
}

/**
 * Describes a host path as the volume that would bind it. Returns undefined if the path is gone, unless only its disk is
 * not mounted.
 */
async function describeHostPath({ name, labels, directory }: TrackedEntry): Promise<ListedVolume | undefined> {
  const pathKind = await inspectTrackedPath({ name, directory });
  const Options = { type: pathKind === "network" || pathKind === "special" ? "nfs" : "none", o: "bind", device: name };
  const volume = {
    Name: name,
    Driver: "local",
    Options,
    Labels: labels,
    Mountpoint: join(directory, "_data"),
    pathKind,
  };
  const isGone = pathKind === "missing" && (await inspectDisk(toLocation(volume)))?.kind !== "unmounted";
  return isGone ? undefined : volume;
}

const reportedContent = {
  data: "data",
  empty: "empty",
  // A blank disk attracts a first task, but does not take the place of lost data.
  "blank disk": "mounted",

  unmounted: "data",
} as const;

/** A `lost` volume is not reported, so that the leader treats its data as deleted. */
type VolumeState = keyof typeof reportedContent | "lost";

/** Inspects the volumes, and keeps only those in the set that need polling: empty volumes, and volumes on their own disk. */
async function inspectVolumes(volumes: Set<ListedVolume>): Promise<ReadonlyMap<ListedVolume, VolumeState>> {
  const states = new Map<ListedVolume, VolumeState>();
  let mountPoints: readonly string[] | undefined;
  for (const volume of volumes) {
    const location = toLocation(volume);
    // In this order, a disk that is unmounted between the two calls cannot look like an empty volume.
    const content = await inspectContent(location);
    const disk = await inspectDisk(location);
    // The worker is about to remove a volume that the engine has recreated for a task.
    const isRecreated = content === "empty" && volume.Labels?.[recreatedForLabel] !== undefined;
    if (disk?.kind === "unmounted") states.set(volume, "unmounted");
    else if (disk?.kind === "replaced" || isRecreated) states.set(volume, "lost");
    else if (content !== "data") states.set(volume, content);
    else {
      mountPoints ??= await listMountPoints();
      if (!(await recordDisk(location, mountPoints)) && disk === undefined) volumes.delete(volume);
    }
  }
  return states;
}

/** Collects the engine's events between two checks. */
class VolumeEvents {
  /** The listed volumes. Events of other anonymous volumes are frequent, and irrelevant. */
  listedNames: ReadonlySet<string> = new Set();
  #volumes = new Set<string>();
  #hasContainerEvents = false;
  #hasWrites = false;
  #failure: EngineError | undefined;
  #onEvent: () => void = () => undefined;

  constructor(stream: AsyncIterable<Buffer>) {
    const fail = (cause?: unknown): void => {
      this.#failure = new EngineError("away", "the engine closed its event stream", cause);
      this.#onEvent();
    };
    this.#read(stream).then(fail, fail);
  }

  /**
   * Returns a summary of the events since the last call. `volumes` lists the named volumes that were created or
   * removed, and `containers` is true if any container started or exited.
   */
  take(): { readonly volumes: ReadonlySet<string>; readonly containers: boolean } {
    if (this.#failure !== undefined) throw this.#failure;
    const changed = { volumes: this.#volumes, containers: this.#hasContainerEvents };
    this.#volumes = new Set();
    this.#hasContainerEvents = false;
    this.#hasWrites = false;
    return changed;
  }

  /** Records a change to a volume for which the engine sends no event. */
  addVolume(name: string): void {
    this.#volumes.add(name);
    this.#onEvent();
  }

  /** Records that an empty volume may have files now. */
  addWrite(): void {
    this.#hasWrites = true;
    this.#onEvent();
  }

  /**
   * Waits up to `ms` for a volume event. After a container event, the method returns early but not immediately, so that
   * a burst of container events causes only one check.
   */
  async wait(ms: number, { forContainers }: { readonly forContainers: boolean }): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const timer = setTimeout(resolve, ms);
    let debounceTimer: NodeJS.Timeout | undefined;
    let writeTimer: NodeJS.Timeout | undefined;
    this.#onEvent = () => {
      if (this.#failure !== undefined || this.#volumes.size > 0) resolve();
      else if (this.#hasWrites) writeTimer ??= setTimeout(resolve, writeDebounceMs);
      else if (this.#hasContainerEvents && forContainers) debounceTimer ??= setTimeout(resolve, ms / 12);
    };
    this.#onEvent();
    await promise;
    this.#onEvent = () => undefined;
    clearTimeout(timer);
    clearTimeout(debounceTimer);
    clearTimeout(writeTimer);
  }

  async #read(stream: AsyncIterable<Buffer>): Promise<void> {
    for await (const line of parseJsonLines(stream)) {
      const { Type, Action, Actor } = line as EventResponse;
      if (Type === "volume" && (!isAnonymousVolumeName(Actor.ID) || this.listedNames.has(Actor.ID)))
        this.#volumes.add(Actor.ID);
      if (Type === "container" && (Action === "start" || Action === "die")) this.#hasContainerEvents = true;
      this.#onEvent();
    }
  }
}

/**
 * Returns an identifier for an engine's data directory. The engine ID alone is not enough. Before version 23, the
 * engine stores its ID in /etc/docker, so the ID stays the same when the data directory is lost.
 */
export async function computeStoreId({
  ID,
  DockerRootDir,
}: {
  readonly ID?: string;
  readonly DockerRootDir: string;
}): Promise<string> {
  const parts = [ID, ...(await identifyStore(`${DockerRootDir}/volumes`))];
  return createHash("sha256").update(JSON.stringify(parts)).digest("hex").slice(0, 24);
}

/**
 * Returns the inode and creation time that the directory had at first. They are stored in it, so that a copy on another
 * disk is the same store. The engine ignores files there, and no volume's name starts with a dot.
 */
async function identifyStore(directory: string): Promise<readonly (number | undefined)[]> {
  const path = join(directory, ".skein-store");
  const stored = /^(\d+) ([\d.]+)\n$/.exec(await readFile(path, "utf8").catch(() => ""));
  if (stored !== null) return stored.slice(1).map(Number);
  const stats = await stat(directory).catch(() => undefined);
  // The result is the same without the file, so a full disk does no harm.
  if (stats !== undefined) await writeFile(path, `${stats.ino} ${stats.birthtimeMs}\n`).catch(() => undefined);
  return [stats?.ino, stats?.birthtimeMs];
}

function convertVolume(
  { Name, Driver, Options, Labels, pathKind }: ListedVolume,
  content: VolumeContent,
): ReportedVolume {
  const stack = Labels?.[stackLabel];
  const isLocal = isLocalVolume(Driver, Options ?? {});
  return {
    name: Name,
    content: isLocal ? content : "remote",
    ...(stack !== undefined && { stack }),
    ...(Labels?.[stagingLabel] !== undefined && { isStaging: true }),
    ...(pathKind === "file" && { isFile: true }),
  };
}

function toLocation({ Driver, Options, Mountpoint }: ListedVolume): VolumeLocation {
  return { driver: Driver, options: Options ?? {}, directory: Mountpoint };
}

const markFile = "skein-mark.json";

/** Metadata is stored next to `_data`, in the directory that the engine deletes when the volume is removed. */
function getMetadataDirectory({ Driver, Mountpoint }: ListedVolume): string | undefined {
  return Driver === "local" && basename(Mountpoint) === "_data" ? dirname(Mountpoint) : undefined;
}

async function readMetadata(volume: ListedVolume): Promise<StoredMetadata> {
  const directory = getMetadataDirectory(volume);
  if (directory === undefined) return {};
  const mark = await readMark(directory);
  return { ...(mark && { mark }), ...(await readIdentity(directory)) };
}

/** One unreadable volume must not prevent the report of the other volumes. */
async function readReportedMetadata(volume: ListedVolume): Promise<VolumeMetadata> {
  return omit(await readMetadata(volume).catch((): StoredMetadata => ({})), ["lastRefresh"]);
}

/** A damaged mark is treated as missing, so that the leader writes the mark again. */
async function readMark(directory: string): Promise<VolumeMark | undefined> {
  try {
    const mark: unknown = JSON.parse(await readFile(join(directory, markFile), "utf8"));
    return isVolumeMark(mark) ? mark : undefined;
  } catch {
    return undefined;
  }
}

/** Adds up the file sizes, as `docker system df` does. Does not follow symbolic links or cross file systems. */
async function measureDirectory(root: string, device: number, signal: AbortSignal): Promise<number> {
  let bytes = 0;
  const hardLinks = new Set<number>();
  const directories = [root];
  for (let directory = directories.pop(); directory !== undefined; directory = directories.pop()) {
    // Ignore errors, because applications may remove files while the directory tree is being read.
    for await (const entry of await opendir(directory).catch(() => [])) {
      signal.throwIfAborted();
      const path = join(directory, entry.name);
      const found = await lstat(path).catch(() => undefined);
      if (found?.dev !== device || hardLinks.has(found.ino)) continue;
      if (found.isDirectory()) directories.push(path);
      else bytes += found.size;
      if (found.isFile() && found.nlink > 1) hardLinks.add(found.ino);
    }
  }
  return bytes;
}
