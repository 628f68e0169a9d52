import { opendir, readFile, realpath, stat } from "node:fs/promises";
import { join } from "node:path";
import { abortable } from "../../base/io/abortable.ts";
import { withTimeout } from "../../base/io/with-timeout.ts";
import { isAnonymousVolumeName } from "../../model/cluster/volume.ts";
import { isDataBindMount } from "../../model/service/mount-kind.ts";
import type { OutsideData } from "../../model/service/outside-data.ts";
import type { ContainerMount } from "../container.ts";
import type { Engine } from "../engine/engine.ts";
import { label } from "../naming.ts";

export interface OutsideDataQuery {
  /** The replica's container. Anonymous volumes can be found only through a container. */
  readonly containerId: string | undefined;
  /** The writable bind mounts to check if there is no container. */
  readonly bindMounts?: readonly { readonly source: string; readonly target: string }[];
  /** The named volumes that are copied, each with its path in the container if that path is known. */
  readonly volumes: readonly { readonly name: string; readonly path?: string | undefined }[];
  readonly signal: AbortSignal;
}

/** Skein writes /etc/hosts itself. */
const systemTarget = "/etc/hosts";
const searchTimeoutMs = 5_000;
const maxResults = 50;

/**
 * Lists the data that a container keeps outside its named volumes. Mounts that are read-only or contain no regular
 * file, such as a socket or an unused `VOLUME` of the image, are omitted.
 */
export async function findOutsideData(
  engine: Pick<Engine, "inspect" | "volume">,
  { containerId, bindMounts = [], volumes, signal }: OutsideDataQuery,
  procDirectory = "/proc",
): Promise<readonly OutsideData[]> {
  const container = containerId === undefined ? undefined : await engine.inspect(containerId);
  const mounts: readonly ContainerMount[] =
    container?.mounts ?? bindMounts.map((mount) => ({ ...mount, type: "bind", isWritable: true }));
  const candidates = mounts.flatMap(toCandidates);
  const hostMounts = await readMounts(join(procDirectory, "self"));
  const processDirectory = join(procDirectory, String(container?.pid));
  // A privileged container can mount file systems that neither the engine nor the host lists.
  const containerMounts = (container?.pid && mounts.length > 0 ? await readMounts(processDirectory) : []).filter(
    ({ point, type }) => type !== "tmpfs" && !mounts.some(({ target }) => target === point),
  );
  for (const { name, path } of volumes) {
    const mountPoint = (await engine.volume(name))?.directory;
    if (mountPoint === undefined) continue;
    const directory = await realpath(mountPoint).catch(() => mountPoint); // A missing directory contains no mounts.
    const target = mounts.find(({ volume }) => volume === name)?.target ?? path ?? directory;
    for (const { point } of hostMounts.filter((mount) => mount.point.startsWith(`${directory}/`)))
      candidates.push({ kind: "nested-mount", path: join(target, point.slice(directory.length)), source: point });
    for (const { point } of containerMounts.filter((mount) => mount.point.startsWith(`${target}/`)))
      candidates.push({ kind: "nested-mount", path: point, source: join(processDirectory, "root", point) });
  }
  const found = new Map<string, OutsideData>();
  for (const { kind, path, source } of candidates)
    if (found.size < maxResults && !found.has(path) && (await mayContainFiles(source, signal)))
      found.set(path, { kind, path });
  return [...found.values()].sort((left, right) => (left.path < right.path ? -1 : 1));
}

/** Returns the service's container that uses the volume, or used it last. An exited container still has its data. */
export async function findLastContainer(
  engine: Pick<Engine, "volume">,
  serviceId: string,
  volume: string,
): Promise<string | undefined> {
  const users = (await engine.volume(volume))?.users ?? [];
  const containers = users.filter(({ labels, state }) => labels[label.serviceId] === serviceId && state !== "created");
  // The engine lists the newest container first.
  return (containers.find(({ state }) => state === "running") ?? containers[0])?.id;
}

interface Candidate extends OutsideData {
  /** The path on this host. */
  readonly source: string;
}

function toCandidates({ type, volume = "", source, target, isWritable }: ContainerMount): Candidate[] {
  if (!isWritable) return [];
  if (type === "volume" && isAnonymousVolumeName(volume)) return [{ kind: "anonymous-volume", path: target, source }];
  const isUserBind = target !== systemTarget && isDataBindMount({ Type: type, Source: source, Target: target });
  return isUserBind ? [{ kind: "bind-mount", path: target, source }] : [];
}

async function readMounts(processDirectory: string): Promise<readonly { point: string; type: string }[]> {
  const text = await readFile(join(processDirectory, "mountinfo"), "utf8").catch((error: NodeJS.ErrnoException) => {
    if (error.code === "ENOENT" || error.code === "EINVAL") return ""; // The process has exited.
    throw error;
  });
  // The fifth field is the mount point, with special characters escaped in octal. The type follows " - "; see proc(5).
  return text.split("\n").map((line) => ({
    point: (line.split(" ")[4] ?? "").replace(/\\([0-7]{3})/g, (_, digits: string) =>
      String.fromCharCode(Number.parseInt(digits, 8)),
    ),
    type: line.split(" - ")[1]?.split(" ")[0] ?? "",
  }));
}

/** Returns false only if the search proves that the path has no regular file. A file server that hangs proves nothing. */
async function mayContainFiles(path: string, outer: AbortSignal): Promise<boolean> {
  const search = async (signal: AbortSignal): Promise<boolean> => {
    const stats = await stat(path);
    const directories = stats.isDirectory() ? [path] : [];
    for (const directory of directories) {
      signal.throwIfAborted();
      for await (const entry of await opendir(directory)) {
        if (entry.isFile()) return true;
        if (entry.isDirectory()) directories.push(join(directory, entry.name));
      }
    }
    return stats.isFile();
  };
  return await withTimeout(searchTimeoutMs, outer, (signal) => abortable(search(signal), signal)).catch(() => {
    outer.throwIfAborted();
    return true;
  });
}
