import { mountsData } from "../service/mount-kind.ts";
import { isOlderMinor, oldestPeerVersion } from "../shared/supported-versions.ts";
import type { TaskItem } from "../task/assignment.ts";
import { isHostPath } from "../volume/data-mount.ts";
import { type NodeDescription, versionLabel } from "./node.ts";

/*
 * The rule for mixed versions: the leader gives a node of the previous version no work that the node would do only in
 * part. Messages grow only by additions, so such work is any message with a field that the previous version lacks.
 */

/**
 * The fields of the previous version's queries, operations, tasks and backup jobs. Nearly every task has `data`, so that
 * field counts only if the task relies on it: see `needsWriterCheck` and `anonymousVolumes`.
 */
const previousFields: ReadonlySet<string> = new Set(
  `
  accessKeyId address after aliases args at attachments attempts awaitsStandbyNode baseId bindMounts blockedBy body
  bytes caCertificate captureId capturedAt checkCommand checks checksRepository command conntrackTable content
  createdAt credentials data decidedAt desiredState directoryId directoryIds diskBytes driverOptions dump egress
  endedAfter entries exists expectedPauseMs expectedVolumes expects files fingerprint force from gatewayAddress
  genericResources hasData host id ignoresCase inspects intervalMs ipv6Address isCommand isDown isDraining isDryRun
  isEmpty isExclusive isFile isFinal isFromManager isImageCached isInPlace isLast isLastCopy isLive isOneOff
  isPrimary isProvisional isProxyDraining isReplaced isStaging isSuperseded isUnmounted isUnready isUnverified
  isWarmUp job keepsOldCopies key kind knownHosts knownVersion labels lastBackup limit localRestart managers mark
  markedAt maxMs maxPauseMs mayBeEmpty mountPoint moveId name names namesToKeep neighbourTables networkId nodeId
  nodes number offset optionalPorts password path paths pause port ports precedesInstall previewId previousName
  probe protectedNames randomId readsBack refreshCounts region registryAuth remappedRoot removedHosts replaceable
  replacedBy replaces repository retries runId scratchTask search secretAccessKey seedId service serviceId
  serviceLabels serviceName services siblings signature since slot snapshot snapshotIds source spec sshKey stack
  stagingName standbyId step storedImage swaps tags tail target targetUrl task taskId taskIds tasks text time
  timeoutMs to trialCommand unchangedSince verifies version volumeStoreId volumes waitMs watchedPaths withContainers`.split(
    /\s+/,
  ),
);

const uncheckedFields: ReadonlySet<string> = new Set([
  // Users choose the keys of labels and options, and a spec has Docker's fields.
  ...["labels", "serviceLabels", "driverOptions", "spec"],
  // These new fields only relax a check that the previous version lacks.
  ...["ignoredPaths", "isRemote", "composeProject"],
  // The leader measures this period too, so an update works without the node's confirmation.
  "monitorMs",
]);

export function getSkeinVersion(description: NodeDescription | undefined): string | undefined {
  return description?.engineLabels?.[versionLabel];
}

export function hasOlderVersion(description: NodeDescription | undefined): boolean {
  const version = getSkeinVersion(description);
  return version !== undefined && isOlderMinor(version);
}

/** Explains why the node must not get this message yet. Returns undefined if the node would act on all of it. */
export function findUnsupportedWork(description: NodeDescription | undefined, message: unknown): string | undefined {
  const field = hasOlderVersion(description) ? findNewField(message) : undefined;
  return field === undefined ? undefined : describeUnsupportedWork(description, field);
}

export const writerCheck = "the check for other writers on the task's data";

/** Whether the node must keep the task from starting while another container writes to the task's data. */
function needsWriterCheck({ spec, data }: Partial<Pick<TaskItem, "spec" | "data">>): boolean {
  return data?.isExclusive === true && spec !== undefined && mountsData(spec);
}

export function describeUnsupportedWork(description: NodeDescription | undefined, field: string): string {
  const name = description?.hostname;
  return `${name} runs Skein ${oldestPeerVersion}, which would ignore a part of this work (${field}): upgrade ${name} first, with \`skein machine upgrade\``;
}

/** Explains why a manager of the previous version cannot connect to another node's Docker Engine. */
export function describeOlderManager(name: string): string {
  return `${name} runs Skein ${oldestPeerVersion}, which cannot reach containers through upgraded nodes: upgrade ${name} with \`skein machine upgrade\`, or run the command on the container's node`;
}

function findNewField(value: unknown): string | undefined {
  if (typeof value !== "object" || value === null) return undefined;
  // The previous version knows `isExclusive` only in a backup job.
  if (needsWriterCheck(value)) return writerCheck;
  for (const [key, child] of Object.entries(value)) {
    // An empty field requests nothing.
    if (
      uncheckedFields.has(key) ||
      child === undefined ||
      child === false ||
      (Array.isArray(child) && child.length === 0)
    )
      continue;
    // The previous version would take a host path for the name of a volume.
    if (/^names?$/.test(key) && [child].flat().some((name) => typeof name === "string" && isHostPath(name)))
      return "a host path";
    const found = /^[a-z]/.test(key) && !previousFields.has(key) ? key : findNewField(child);
    if (found !== undefined) return found;
  }
  return undefined;
}
