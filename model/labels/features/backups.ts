import type { Instant } from "../../../base/clock.ts";
import type { BackupMode } from "../../backup/api.ts";
import { type DumpPreset, dumpPresets } from "../../backup/dump-presets.ts";
import type { Retention } from "../../backup/retention.ts";
import type { Labels } from "../../cluster/meta.ts";
import { getMode, type SharedSpec } from "../../service/service.ts";
import type { ServiceSpec } from "../../service/spec.ts";
import { invalid } from "../../shared/error.ts";
import { isHostPath, listSpecMounts, normalizePath } from "../../volume/data-mount.ts";
import { stackLabel } from "../affinity.ts";
import { probeLabels } from "../checks.ts";
import { type Cron, getNextRun, validateCron } from "../schedule.ts";
import { getDefault, parseLabel } from "../table/read.ts";
import { serviceLabels } from "../table/service.ts";
import { repositoryNamePattern } from "../table/service-values.ts";
import { volumeAffinityLabel } from "../volume-affinity.ts";

/** A service's backup settings: its labels, and the defaults for the missing labels. */
export interface BackupPolicy {
  /** Absent if the service uses the default target. See `findBackupTarget`. */
  readonly target?: string;
  readonly schedule?: Cron;
  /** Absent if `defaultRetention` applies. */
  readonly keep?: Retention;
  readonly mode: BackupMode;
  readonly command?: string;
  readonly restoreCommand?: string;
  /** The mount sources that are backed up. */
  readonly sources: readonly string[];
  readonly maxDowntimeMs: number;
  /** Lower than `maxDowntimeMs` if the user has chosen neither the time nor the length of the pause. */
  readonly maxScheduledPauseMs: number;
  readonly timeoutMs: number;
  readonly maxAgeMs?: number;
  readonly verify?: Cron;
  readonly verifyCommand?: string;
  /** The check before a restore. A preset needs none, because its restore stops at the first error. */
  readonly trialCommand?: string;
}

export const backupLabel = {
  off: "skein.backup",
  to: "skein.backup.to",
  schedule: "skein.backup.schedule",
  timezone: "skein.backup.timezone",
  keep: "skein.backup.keep",
  mode: "skein.backup.mode",
  dump: "skein.backup.dump",
  command: "skein.backup.command",
  restoreCommand: "skein.backup.restore-command",
  volumes: "skein.backup.volumes",
  maxDowntime: "skein.backup.max-downtime",
  timeout: "skein.backup.timeout",
  maxAge: "skein.backup.max-age",
  verify: "skein.backup.verify",
  verifyCommand: "skein.backup.verify-command",
} as const;
export const backupLabels: readonly string[] = Object.values(backupLabel);

const hourMs = 3_600_000;
export const defaultRunTimeoutMs = getDefault(backupLabel.timeout);
export const defaultMaxDowntimeMs = getDefault(backupLabel.maxDowntime);
/** Half of the time after which clients commonly time out. */
export const defaultScheduledPauseMs = 15_000;
export const defaultSchedule = serviceLabels[backupLabel.schedule].default;
/**
 * The replica count is limited because each replica has its own backup runs, which take up space in the cluster state.
 */
const maxReplicas = 100;

/** Whether the name is safe to use both as a directory name in a repository path and as an unquoted shell argument. */
export function isSafeRepositoryName(name: string): boolean {
  return repositoryNamePattern.test(name);
}

export function isBackupOff(labels: Labels): boolean {
  return labels[backupLabel.off] === "off";
}

/** Whether the labels ask for backups, instead of relying on the defaults or turning backups off. */
export function hasBackupSettings(labels: Labels): boolean {
  return !isBackupOff(labels) && backupLabels.some((label) => label in labels);
}

/**
 * Returns undefined if backups are off, or if the service has no backup labels and cannot be backed up. Throws INVALID
 * with the name of the offending label.
 */
export function parseBackupPolicy(spec: ServiceSpec): BackupPolicy | undefined {
  const { Labels: labels } = spec;
  if (parseLabel(labels, backupLabel.off) === "off") return undefined;
  const firstLabel = backupLabels.find((label) => label in labels);
  if (firstLabel !== undefined) requireEligibleService(spec, `label ${firstLabel}`);
  else if (findIneligibility(spec) !== undefined) return undefined;
  const target = parseLabel(labels, backupLabel.to);
  const [schedule, verify] = [parseCron(labels, backupLabel.schedule), parseCron(labels, backupLabel.verify)];
  if (backupLabel.timezone in labels && (schedule ?? verify) === undefined)
    throw invalid(`label ${backupLabel.timezone} has no effect, because both schedules are off: remove it`);
  const maxDowntimeMs = parseLabel(labels, backupLabel.maxDowntime);
  const isPauseChosen = backupLabel.maxDowntime in labels || backupLabel.schedule in labels;
  const maxAgeMs = parseLabel(labels, backupLabel.maxAge);
  return {
    ...(target !== undefined && { target }),
    ...parseCommands(labels),
    sources: parseSources(spec),
    maxDowntimeMs,
    maxScheduledPauseMs: isPauseChosen ? maxDowntimeMs : defaultScheduledPauseMs,
    timeoutMs: parseLabel(labels, backupLabel.timeout),
    ...(schedule && { schedule }),
    ...(verify && { verify }),
    ...(backupLabel.keep in labels && { keep: parseLabel(labels, backupLabel.keep) }),
    ...(maxAgeMs !== undefined && { maxAgeMs }),
  };
}

const policyCache = new WeakMap<ServiceSpec, BackupPolicy | undefined>();

/**
 * A cached version of `parseBackupPolicy` for stored specs. Returns undefined instead of throwing if the labels are
 * invalid.
 */
export function getBackupPolicy(spec: ServiceSpec): BackupPolicy | undefined {
  if (policyCache.has(spec)) return policyCache.get(spec);
  try {
    policyCache.set(spec, parseBackupPolicy(spec));
  } catch {
    policyCache.set(spec, undefined); // Ignore the error here, because `findServiceBackupProblems` reports it.
  }
  return policyCache.get(spec);
}

/**
 * Returns the time when the last successful backup (made at `lastGoodAt`) becomes too old. By default, this is one hour
 * after the second scheduled run following that backup. A single slow or failed run is therefore tolerated.
 */
export function getBackupOverdueTime(
  { schedule, maxAgeMs }: Pick<BackupPolicy, "schedule" | "maxAgeMs">,
  lastGoodAt: Instant,
): Instant | undefined {
  if (maxAgeMs !== undefined) return lastGoodAt + maxAgeMs;
  const first = schedule && getNextRun(schedule, lastGoodAt);
  const secondRunTime = schedule && first !== undefined ? getNextRun(schedule, first) : undefined;
  return secondRunTime === undefined ? undefined : secondRunTime + hourMs;
}

/** Throws INVALID with a message that starts with `subject`. */
export function requireEligibleService(spec: ServiceSpec, subject: string): void {
  const reason = findIneligibility(spec);
  if (reason !== undefined) throw invalid(`${subject}: ${reason}`);
}

function findIneligibility(spec: ServiceSpec): string | undefined {
  const mode = getMode(spec.Mode);
  if (mode.kind !== "replicated") return "only replicated services can be backed up";
  if (mode.replicas > maxReplicas) return `a service with backups can have at most ${maxReplicas} replicas`;
  if (spec.Labels[volumeAffinityLabel] === "off") return `backups cannot be combined with ${volumeAffinityLabel}=off`;
  return findUnsafeStackName(spec);
}

/**
 * Checks that the stack name can be used in a repository path. Throws INVALID with a message that starts with
 * `subject`.
 */
export function requireSafeStackName(spec: SharedSpec, subject: string): void {
  const reason = findUnsafeStackName(spec);
  if (reason !== undefined) throw invalid(`${subject}: ${reason}`);
}

function findUnsafeStackName({ Labels }: SharedSpec): string | undefined {
  const stack = Labels[stackLabel];
  if (stack === undefined || isSafeRepositoryName(stack)) return undefined;
  return 'the stack name may contain only letters, digits, "_", "." and "-"';
}

type BackupCommandSettings = Pick<
  BackupPolicy,
  "mode" | "command" | "restoreCommand" | "verifyCommand" | "trialCommand"
>;

/** Returns the command of the label or the preset, without validating the other labels. */
export function getDumpCommand(labels: Labels): string | undefined {
  const preset = dumpPresets.get(labels[backupLabel.dump] ?? "");
  return preset === undefined ? labels[backupLabel.command] : `${preset.prelude}\n${preset.dump}`;
}

function parsePreset(labels: Labels): DumpPreset | undefined {
  const preset = dumpPresets.get(parseLabel(labels, backupLabel.dump) ?? "");
  if (preset === undefined) return undefined;
  const subject = `label ${backupLabel.dump}`;
  if (backupLabel.command in labels) throw invalid(`${subject} cannot be combined with ${backupLabel.command}`);
  // A preset's restore drops all databases first, which is safe only in a scratch container.
  if (probeLabels.some((label) => label.includes(".primary.") && label in labels))
    throw invalid(`${subject} cannot be combined with a primary check: use ${backupLabel.command} instead`);
  return preset;
}

function parseCommands(labels: Labels): BackupCommandSettings {
  const preset = parsePreset(labels);
  const ownRestoreCommand = parseLabel(labels, backupLabel.restoreCommand);
  const ownVerifyCommand = parseLabel(labels, backupLabel.verifyCommand);
  const withPrelude = (script: string | undefined): string | undefined =>
    preset === undefined || script === undefined ? script : `${preset.prelude}\n${script}`;
  const command = parseLabel(labels, backupLabel.command) ?? getDumpCommand(labels);
  const restoreCommand = withPrelude(ownRestoreCommand ?? preset?.restore);
  const trialCommand = withPrelude(ownVerifyCommand);
  // Dumping the restored database again reads every row.
  const verifyCommand = trialCommand ?? withPrelude(preset && `{ ${preset.dump}\n} >/dev/null`);
  const mode = command === undefined || backupLabel.mode in labels ? parseLabel(labels, backupLabel.mode) : "command";
  if (mode === "command" && command === undefined)
    throw invalid(`label ${backupLabel.mode}: the value "command" requires the label ${backupLabel.command}`);
  if (mode !== "command" && command !== undefined)
    throw invalid(
      `label ${preset ? backupLabel.dump : backupLabel.command} cannot be combined with ${backupLabel.mode}=${mode}`,
    );
  if (backupLabel.maxDowntime in labels && mode !== "pause" && mode !== "stop")
    throw invalid(`label ${backupLabel.maxDowntime} applies only to the pause and stop modes`);
  if (command !== undefined && verifyCommand !== undefined && restoreCommand === undefined)
    throw invalid(`label ${backupLabel.verifyCommand} requires ${backupLabel.restoreCommand}, which loads the dump`);
  return {
    mode,
    ...(command !== undefined && { command }),
    ...(restoreCommand !== undefined && { restoreCommand }),
    ...(verifyCommand !== undefined && { verifyCommand }),
    ...(trialCommand !== undefined && { trialCommand }),
  };
}

/**
 * Parses the list of volumes to back up. A volume name may omit the stack prefix, as it does in the compose file. A path
 * in the container selects a mount of any kind. Only a node can tell whether the image declares a volume there.
 */
function parseSources({ Labels: labels, TaskTemplate }: ServiceSpec): readonly string[] {
  const mounts = listSpecMounts(TaskTemplate, labels);
  const sources = [...new Set(mounts.map(({ name }) => name))];
  const names = parseLabel(labels, backupLabel.volumes);
  const selectedSources = names?.map((name) => {
    if (name.startsWith("/"))
      return mounts.find(({ target }) => target === normalizePath(name))?.name ?? normalizePath(name);
    const source = [name, `${labels[stackLabel]}_${name}`].find((candidate) => sources.includes(candidate));
    if (source !== undefined) return source;
    throw invalid(`label ${backupLabel.volumes}: "${name}" is not one of the local volumes ${sources.join(", ")}`);
  });
  return selectedSources === undefined ? sources : [...new Set(selectedSources)];
}

interface MountedVolume {
  readonly source: string;
  readonly path: string;
}

/** Returns those of a replica's data mounts that its backups contain. */
export function selectBackupVolumes<Volume extends MountedVolume>(
  spec: ServiceSpec,
  volumes: readonly Volume[],
): readonly Volume[] {
  const sources = backupLabel.volumes in spec.Labels ? getBackupPolicy(spec)?.sources : undefined;
  return volumes.filter(
    ({ source, path }) => sources === undefined || sources.includes(source) || sources.includes(path),
  );
}

/** Returns a volume that the backups should contain, and that is not among the replica's data mounts. */
export function findUnmatchedSource(spec: ServiceSpec, volumes: readonly MountedVolume[]): string | undefined {
  // A host path that was not selected by name may be a single file or shared storage.
  const isRequired = (name: string): boolean => backupLabel.volumes in spec.Labels || !isHostPath(name);
  return getBackupPolicy(spec)?.sources.find(
    (name) => isRequired(name) && !volumes.some(({ source, path }) => source === name || path === name),
  );
}

function parseCron(labels: Labels, label: typeof backupLabel.schedule | typeof backupLabel.verify): Cron | undefined {
  const expression = parseLabel(labels, label).trim();
  if (expression === "off") return undefined;
  const cron = { expression, timezone: parseLabel(labels, backupLabel.timezone) };
  // Every service has the default schedules, and a validation is slow.
  if (label in labels || backupLabel.timezone in labels)
    validateCron(cron, `label ${label}`, `label ${backupLabel.timezone}`);
  return cron;
}
