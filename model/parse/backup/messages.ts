import { toPrintable } from "../../../base/printable.ts";
import type { RunRequest, TargetRequest } from "../../backup/api.ts";
import type { TargetSettings } from "../../backup/command.ts";
import type { JobReport, Snapshot } from "../../backup/job.ts";
import { parseRetention } from "../../backup/retention.ts";
import {
  type ClusterStatePolicy,
  getTargetKind,
  type TargetCredentials,
  type TargetKind,
} from "../../backup/target.ts";
import { defaultSchedule, isSafeRepositoryName } from "../../labels/features/backups.ts";
import { validateCron } from "../../labels/schedule.ts";
import { badRequest } from "../../shared/error.ts";
import { outsideDataList } from "../outside-data.ts";
import {
  boundedString,
  choice,
  count,
  type Field,
  flag,
  keepZero,
  list,
  objectSchema,
  readDocument,
  text,
} from "../schema.ts";
import { directoryInfo } from "./directory.ts";

/* Parses backup requests from users and replies from nodes. Error messages never include a URL, key or credential. */

const settingField = boundedString(1_000);
const credential = keepZero(boundedString(32 * 1024));

export const targetRequestSchema = objectSchema(
  {
    Name: settingField,
    URL: settingField,
    /**
     * A secret key for the age encryption tool. The client generates the key, so the server never has to send it in a
     * response.
     */
    Key: settingField,
    Credentials: objectSchema<{ readonly [Key in keyof TargetCredentials as Capitalize<Key>]?: string }>(
      {
        AccessKeyId: credential,
        SecretAccessKey: credential,
        Region: credential,
        CaCertificate: credential,
        SshKey: credential,
        KnownHosts: credential,
      },
      { defaults: {} },
    ),
    /**
     * Whether the target receives the backups of the services that name no target. A new target becomes the default if
     * the cluster has none.
     */
    Default: keepZero(flag),
    /**
     * The schedule and retention policy of cluster state backups. An empty string removes the setting. A target that
     * becomes the default gets a daily schedule, unless it has one or the request sets this field.
     */
    ClusterSchedule: keepZero(settingField),
    ClusterKeep: keepZero(settingField),
    /**
     * For an update: the path of a lost repository, such as `stacks/shop`, or `all`. The next backup may create that
     * repository again.
     */
    CreateRepository: settingField,
    /** For a directory target: accepts that the backups are on the nodes' own disks. */
    AllowLocal: keepZero(flag),
    /** Stores the target without checking that a node can read it. */
    SkipCheck: flag,
  },
  { defaults: {} },
);

export function parseTargetRequest(json: unknown): TargetRequest {
  return readDocument(targetRequestSchema, json);
}

/** Returns the name of a new target. Throws BAD_REQUEST. */
export function parseTargetName({ Name = "" }: TargetRequest): string {
  if (isSafeRepositoryName(Name)) return Name;
  throw badRequest('invalid Name: use 1 to 63 letters, digits, "_", "." and "-", and start with a letter or digit');
}

/** Applies the request to the settings of a new or existing backup target, and returns the result. */
export function applyTargetRequest(request: TargetRequest, before: TargetSettings | undefined): TargetSettings {
  if (before !== undefined && (request.Name ?? request.Key) !== undefined)
    throw badRequest("the Name and Key of a backup target cannot be changed: add another target");
  if (before === undefined && request.CreateRepository !== undefined)
    throw badRequest("CreateRepository applies only to an existing backup target: remove it");
  const url = request.URL === undefined && before !== undefined ? before.url : parseUrl(request.URL ?? "");
  const key = before?.key ?? request.Key ?? "";
  if (!/^AGE-SECRET-KEY-1[0-9A-Z]{58}$/.test(key))
    throw badRequest("invalid Key: specify an age secret key, which starts with AGE-SECRET-KEY-1");
  const kind = getTargetKind(url);
  const existingCredentials = before !== undefined && getTargetKind(before.url) === kind ? before.credentials : {};
  const isDefault = request.Default ?? before?.isDefault === true;
  const initialState = isDefault && before?.isDefault !== true ? { schedule: defaultSchedule } : undefined;
  const clusterState = parseClusterState(request, before?.clusterState ?? initialState);
  if (request.AllowLocal === true && kind !== "directory")
    throw badRequest("AllowLocal applies only to directory targets: remove it");
  const allowsLocal = request.AllowLocal ?? (url === before?.url && before.allowsLocal === true);
  return {
    url,
    key,
    ...(isDefault && { isDefault }),
    ...(allowsLocal && { allowsLocal }),
    credentials: parseCredentials(request, kind, existingCredentials),
    ...(clusterState && { clusterState }),
  };
}

const host = String.raw`(?:[a-zA-Z0-9][\w.-]*|\[[0-9a-fA-F:]+\])`;
const usernamePattern = String.raw`\w[\w.-]*`;
const segments = String.raw`[\w.+=-]+(?:/[\w.+=-]+)*`;
const urlPatterns: readonly RegExp[] = [
  `s3:(?:https?://)?${host}(?::\\d{1,5})?/${segments}`,
  `sftp://${usernamePattern}@${host}(?::\\d{1,5})?//?${segments}`,
  `sftp:${usernamePattern}@[a-zA-Z0-9][\\w.-]*:/?${segments}`,
  `/${segments}`,
].map((pattern) => new RegExp(`^${pattern}$`));

function parseUrl(input: string): string {
  const url = input.replace(/\/$/, "");
  if (urlPatterns.some((pattern) => pattern.test(url)) && !/[/:]\.\.?(\/|$)/.test(url)) return url;
  const supportedUrlFormats =
    "s3:https://HOST/BUCKET[/PREFIX], sftp:USER@HOST:PATH, sftp://USER@HOST:PORT//PATH or /DIRECTORY";
  throw badRequest(`invalid URL: use ${supportedUrlFormats}, without a password, spaces or ".."`);
}

const credentialRules = [
  { name: "AccessKeyId", field: "accessKeyId", kind: "s3", isRequired: true, pattern: /^[!-~]+$/ },
  { name: "SecretAccessKey", field: "secretAccessKey", kind: "s3", isRequired: true, pattern: /^[ -~]+$/ },
  { name: "Region", field: "region", kind: "s3", isRequired: false, pattern: /^[\w-]+$/ },
  { name: "CaCertificate", field: "caCertificate", kind: "s3", isRequired: false, pattern: /-BEGIN CERTIFICATE-/ },
  { name: "SshKey", field: "sshKey", kind: "sftp", isRequired: true, pattern: /-BEGIN [A-Z ]{0,20}PRIVATE KEY-/ },
  { name: "KnownHosts", field: "knownHosts", kind: "sftp", isRequired: true, pattern: /\S \S{1,64} \S/ },
] as const;

function parseCredentials(
  { Credentials = {} }: TargetRequest,
  kind: TargetKind,
  existingCredentials: TargetCredentials,
) {
  const entries = credentialRules.flatMap((rule) => {
    const value = Credentials[rule.name] ?? existingCredentials[rule.field] ?? "";
    const subject = `Credentials.${rule.name}`;
    if (value === "" && rule.kind === kind && rule.isRequired)
      throw badRequest(`${subject} is required for an ${kind.toUpperCase()} target`);
    if (value === "") return [];
    if (rule.kind !== kind) throw badRequest(`${subject} applies only to ${rule.kind.toUpperCase()} targets`);
    if (!rule.pattern.test(value) || value.includes("\0")) throw badRequest(`${subject} has an invalid format`);
    return [[rule.field, value] as const];
  });
  return Object.fromEntries(entries) satisfies TargetCredentials;
}

function parseClusterState(request: TargetRequest, before?: ClusterStatePolicy): ClusterStatePolicy | undefined {
  const schedule = (request.ClusterSchedule ?? before?.schedule ?? "").trim();
  if (schedule === "" || schedule === "off") {
    if (request.ClusterKeep) throw badRequest("ClusterKeep requires ClusterSchedule");
    return undefined;
  }
  validateCron({ expression: schedule, timezone: "UTC" }, "ClusterSchedule", "");
  const keep = request.ClusterKeep ?? before?.keep ?? "";
  if (keep === "") return { schedule };
  parseRetention(keep, "ClusterKeep");
  return { schedule, keep };
}

export const runRequestSchema = objectSchema(
  {
    /**
     * By default, a backup or verification covers every replica. A restore requires this field if the service has several
     * replicas.
     */
    Slot: count,
    /** A backup ID or a unique prefix. The default is the newest backup. */
    Backup: settingField,
    /** The name of the service that made the backup, if that is another service. The service may have been removed. */
    From: settingField,
    /** The default is the service's target. */
    Target: settingField,
    /** For `recover`: the node that receives the data. */
    Node: settingField,
    /** For `restore` and `recover`: returns the plan and changes nothing. */
    DryRun: flag,
    /** For `restore`: loads a dump into a primary without backing up the current data first. */
    SkipBackup: flag,
    /**
     * The only field of `POST /skein/v1/services/{id}/prune` and `POST /skein/v1/backups/targets/{name}/prune`. Applies
     * the retention policy to recent and manual backups too.
     */
    IncludeRecent: flag,
  },
  { defaults: {} },
);

/** Throws BAD_REQUEST if the request has a field that is not in `accepted`. */
export function parseRunRequest(json: unknown, accepted: readonly (keyof RunRequest)[]): RunRequest {
  const request = readDocument(runRequestSchema, json);
  const unexpectedField = Object.keys(request).find((field) => !accepted.some((name) => name === field));
  if (unexpectedField !== undefined) throw badRequest(`${unexpectedField} does not apply to this operation: remove it`);
  return request;
}

function truncatedString(maxLength: number): Field<string> {
  return { ...text, read: (value, path) => toPrintable((text.read(value, path) ?? "").slice(0, maxLength)) };
}

/**
 * Snapshot IDs are validated strictly, because they are later passed as arguments to restic on the node that restores
 * them.
 */
const snapshotId: Field<string> = {
  ...text,
  read(value, path) {
    if (typeof value === "string" && /^[0-9a-f]{8,64}$/.test(value)) return value;
    throw badRequest(`${path} is not a snapshot ID`);
  },
};

const jobReport = objectSchema<JobReport>(
  {
    state: choice("running", "complete", "failed"),
    error: truncatedString(1_000),
    message: truncatedString(1_000),
    isLocked: flag,
    bytes: count,
    totalBytes: count,
    addedBytes: keepZero(count),
    pausedMs: keepZero(count),
    snapshotIds: list(snapshotId, 1_000),
    previousVolumes: list(truncatedString(255), 1_000),
    outsideData: outsideDataList,
    otherFiles: list(truncatedString(1_000), 1_000),
    unreadBytes: count,
    commandError: truncatedString(300),
    repositoryWarning: truncatedString(1_000),
    directory: keepZero(directoryInfo),
    isIntact: flag,
  },
  { defaults: { state: "failed" } },
);

export function parseJobReport(json: unknown): JobReport {
  return readDocument(jobReport, json);
}

const snapshot = objectSchema<Snapshot>(
  { id: snapshotId, tags: list(truncatedString(1_000), 100) },
  { defaults: { id: "", tags: [] } },
);
const snapshotList = objectSchema({ snapshots: list(snapshot, 50_000) }, { defaults: { snapshots: [] } });

export function parseSnapshotList(json: unknown): readonly Snapshot[] {
  return readDocument(snapshotList, json).snapshots.filter(({ id }) => id !== "");
}
