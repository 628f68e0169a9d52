import { invalid } from "../base/error.ts";
import { parseSize } from "../base/size.ts";
import type { Labels } from "./meta.ts";
import { isServiceLabel, ours, refuseLongLabel } from "./service-label.ts";

/*
 * Container labels for settings that Docker's API has for containers but not for services. They are part of the task:
 * changing one replaces the tasks, unlike changing a label of the service.
 */

/** `true`: the container has all rights on its node, as with `docker run --privileged`. */
const privilegedLabel = "skein.privileged";
/** Devices, each as in `docker run --device`, separated by commas. */
const devicesLabel = "skein.devices";
/** Graphics cards, as in `docker run --gpus`: `all`, or how many. */
const gpusLabel = "skein.gpus";
/** `host`: the container sees the processes of its node. */
export const pidLabel = "skein.pid";
/** `host`: the container uses the node's shared memory; `none`: it has none. */
export const ipcLabel = "skein.ipc";
/**
 * A mounted Docker socket is replaced by Skein's. `view`: by the one that only reads; `engine`: it stays the engine's
 * own.
 */
const dockerSocketLabel = "skein.docker-socket";
/** The size of /dev/shm. */
const shmSizeLabel = "skein.shm-size";

export interface Device {
  readonly pathOnHost: string;
  readonly pathInContainer: string;
  /** Letters of r (read), w (write) and m (mknod). */
  readonly permissions: string;
}

export function isPrivileged(labels: Labels): boolean {
  return labels[privilegedLabel] === "true";
}

export function devicesOf(labels: Labels): readonly Device[] {
  const devices = labels[devicesLabel] ?? "";
  return devices === "" ? [] : devices.split(",").flatMap((device) => deviceOf(device) ?? []);
}

/** How many graphics cards; -1 for all that the node has. */
export function gpusOf(labels: Labels): number | undefined {
  const text = labels[gpusLabel] ?? "";
  if (text === "all") return -1;
  return /^[1-9]\d?$/.test(text) ? Number(text) : undefined;
}

export function shmBytesOf(labels: Labels): number | undefined {
  return parseSize(labels[shmSizeLabel] ?? "");
}

export function keepsEngineSocket(labels: Labels): boolean {
  return labels[dockerSocketLabel] === "engine";
}

export function viewsDockerSocket(labels: Labels): boolean {
  return labels[dockerSocketLabel] === "view";
}

/** Whether this is the path of the engine's socket on a node, as services mount it. */
export function isDockerSocket(path: string | undefined): boolean {
  return path === "/var/run/docker.sock" || path === "/run/docker.sock";
}

/** Throws INVALID, naming the label, for an invalid value, or for a label that belongs on the service. */
export function validateContainerLabels(labels: Labels): void {
  for (const [label, value] of Object.entries(labels)) {
    if (label.startsWith(ours)) refuseLongLabel(`container label ${label}`, value);
  }
  const privileged = labels[privilegedLabel] ?? "false";
  if (!["true", "false"].includes(privileged)) {
    throw invalid(`container label ${privilegedLabel}: "${privileged}" is not one of true, false`);
  }
  for (const [label, words] of [
    [pidLabel, ["host"]],
    [ipcLabel, ["host", "none"]],
    [dockerSocketLabel, ["engine", "view"]],
  ] as const) {
    const value = labels[label];
    if (value === undefined || words.some((word) => word === value)) continue;
    throw invalid(`container label ${label}: "${value}" is not ${words.join(" or ")}`);
  }
  const wrong = labels[devicesLabel]?.split(",").find((device) => deviceOf(device) === undefined);
  if (wrong !== undefined) {
    throw invalid(`container label ${devicesLabel}: "${wrong}" is not like /dev/ttyUSB0 or /dev/a:/dev/b:rwm`);
  }
  const gpus = labels[gpusLabel];
  if (gpus !== undefined && gpusOf(labels) === undefined) {
    throw invalid(`container label ${gpusLabel}: "${gpus}" is not all, or a number of them`);
  }
  const size = labels[shmSizeLabel];
  if (size !== undefined && (parseSize(size) ?? 0) === 0) {
    throw invalid(`container label ${shmSizeLabel}: "${size}" is not a size such as 256m`);
  }
  const misplaced = Object.keys(labels).find(isServiceLabel);
  if (misplaced !== undefined) {
    throw invalid(`label ${misplaced} means nothing on containers: give it to the service (compose: deploy.labels)`);
  }
}

/** `/dev/a`, `/dev/a:/dev/b`, `/dev/a:rw` or `/dev/a:/dev/b:rw`. */
function deviceOf(text: string): Device | undefined {
  const [, pathOnHost, pathInContainer, permissions] =
    /^(\/[^:]+)(?::(\/[^:]+))?(?::([rwm]{1,3}))?$/.exec(text.trim()) ?? [];
  if (pathOnHost === undefined) return undefined;
  return { pathOnHost, pathInContainer: pathInContainer ?? pathOnHost, permissions: permissions ?? "rwm" };
}
