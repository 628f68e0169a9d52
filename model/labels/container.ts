import type { Labels } from "../cluster/meta.ts";
import { invalid } from "../shared/error.ts";
import { isServiceLabel, skeinLabelPrefix, validateLabelLength } from "./registry.ts";
import { containerLabels, type Device } from "./table/container.ts";
import { getLabel, validateValues } from "./table/read.ts";

export const pidLabel = "skein.pid";
export const ipcLabel = "skein.ipc";

export function isPrivileged(labels: Labels): boolean {
  return getLabel(labels, "skein.privileged");
}

export function parseDevices(labels: Labels): readonly Device[] {
  return getLabel(labels, "skein.devices") ?? [];
}

/** Returns the number of GPUs, or -1 for all GPUs on the node. */
export function parseGpuCount(labels: Labels): number | undefined {
  const count = getLabel(labels, "skein.gpus");
  return count === "all" ? -1 : count;
}

export function parseShmSize(labels: Labels): number | undefined {
  return getLabel(labels, "skein.shm-size");
}

export function usesEngineSocket(labels: Labels): boolean {
  return getLabel(labels, "skein.docker-socket") === "engine";
}

export function usesReadOnlySocket(labels: Labels): boolean {
  return getLabel(labels, "skein.docker-socket") === "view";
}

/** Returns whether a mount source is the Docker Engine socket. */
export function isDockerSocket(path: string | undefined): boolean {
  return path === "/var/run/docker.sock" || path === "/run/docker.sock";
}

/** Throws INVALID if a label has an invalid value or belongs on the service instead of the container. */
export function validateContainerLabels(labels: Labels): void {
  for (const [label, value] of Object.entries(labels)) {
    if (label.startsWith(skeinLabelPrefix)) validateLabelLength(`container label ${label}`, value);
  }
  validateValues(containerLabels, labels, "container label");
  const misplacedLabel = Object.keys(labels).find(isServiceLabel);
  if (misplacedLabel !== undefined) {
    throw invalid(
      `label ${misplacedLabel} has no effect on containers; set it on the service (compose: deploy.labels)`,
    );
  }
}
