import type { Labels } from "../cluster/meta.ts";
import { isHostProvided } from "./mount-paths.ts";

/**
 * What a mount means for a second task of the same replica:
 * - `scratch`: memory, which is empty in every container.
 * - `anonymous`: a volume without a name. It belongs to its replica, or else to its container (see `isKeptTarget`).
 * - `host-provided`: a socket, a kernel interface, configuration, logs or a cache. Every host has its own, and two tasks
 *   can share it.
 * - `read-only`: files that the task cannot change.
 * - `node-data`: a named volume on the node's disk.
 * - `external-data`: a remote volume, or a bind mount, which may be a shared file system. A task on another node may
 *   write to the same files.
 */
export type MountKind = "scratch" | "anonymous" | "host-provided" | "read-only" | "node-data" | "external-data";

/** The fields that decide a mount's kind. Both a client's spec and a stored spec have them. */
export interface MountFields {
  readonly Type?: string;
  readonly Source?: string;
  readonly Target?: string;
  readonly ReadOnly?: boolean;
  readonly VolumeOptions?: { readonly DriverConfig?: { readonly Name?: string; readonly Options?: Labels } };
}

export function classifyMount(mount: MountFields): MountKind {
  const { Type = "volume", Source = "", Target = "", ReadOnly, VolumeOptions } = mount;
  const { Name = "", Options = {} } = VolumeOptions?.DriverConfig ?? {};
  if (Type === "tmpfs" || Options["type"] === "tmpfs") return "scratch";
  if (Type === "bind" && isHostProvided(Source, Target)) return "host-provided";
  if (ReadOnly === true || Type === "image") return "read-only";
  if (Source === "") return "anonymous";
  return Type === "volume" && isLocalVolume(Name, Options) ? "node-data" : "external-data";
}

/** Whether the mount has data that outlives the container, and that another task could write to as well. */
export function isDataMount(mount: MountFields): boolean {
  const kind = classifyMount(mount);
  return kind === "node-data" || kind === "external-data";
}

export function isDataBindMount(mount: MountFields): boolean {
  return mount.Type === "bind" && isDataMount(mount);
}

export function mountsData(task: { readonly ContainerSpec: { readonly Mounts?: readonly MountFields[] } }): boolean {
  return task.ContainerSpec.Mounts?.some(isDataMount) === true;
}

/** Whether the task writes files that a task on another node may not find. */
export function writesFiles(task: Parameters<typeof mountsData>[0]): boolean {
  return mountsData(task) || task.ContainerSpec.Mounts?.some((mount) => classifyMount(mount) === "anonymous") === true;
}

/** Returns whether a volume with this driver and these options stores its data on the node. */
export function isLocalVolume(driver: string, options: Labels): boolean {
  return (driver === "" || driver === "local") && !nonLocalFsTypes.test(options["type"] ?? "");
}

/** Returns the host path of a bind volume if `next` points the same volume at another host path. */
export function findReplacedDevice(mount: MountFields, next: MountFields): string | undefined {
  const [before, after] = [getBindDevice(mount), getBindDevice(next)];
  return mount.Source === next.Source && after !== undefined && after !== before ? before : undefined;
}

function getBindDevice({ VolumeOptions }: MountFields): string | undefined {
  const { o = "", device } = VolumeOptions?.DriverConfig?.Options ?? {};
  return /(^|,)r?bind(,|$)/.test(o) ? device?.replace(/\/+$/, "") : undefined;
}

const nonLocalFsTypes = /^(nfs|cifs|smb|ceph|glusterfs|9p|tmpfs)/i;
