import { resolve } from "node:path";
import { getErrorMessage } from "../../base/error.ts";
import { ApiError } from "../../client/api/api.ts";
import { CliError } from "../../client/error.ts";
import { decodeText } from "../../client/text/encoding.ts";
import { optionalField } from "../../client/text/strings.ts";
import type { TargetRequest } from "../../model/backup/api.ts";
import { type Context, command, createUsageError } from "../command.ts";
import { yesFlag } from "../confirm.ts";
import { boolFlag, type FlagValues, stringFlag } from "../flag.ts";
import { removeEach } from "../for-each-name.ts";
import { readFileLimited } from "../read-limited.ts";
import { formatFlag, printList } from "../template/list.ts";
import { readTargetKey } from "./password.ts";
import { printWarnings } from "./wait.ts";

const path = "/skein/v1/backups/targets";

/**
 * Credentials are read from files or environment variables, so that they never appear in the process list or the shell
 * history.
 */
export const credentialFlags = {
  "access-key-id": stringFlag("S3 access key ID"),
  "secret-key-file": stringFlag("File with the S3 secret access key"),
  region: stringFlag("S3 region"),
  "ca-cert": stringFlag("CA certificate file, if the S3 server uses a private CA"),
  "ssh-key": stringFlag("SSH private key file for SFTP (must not have a passphrase)"),
  "known-hosts": stringFlag("File in known_hosts format that contains the SFTP server's host key"),
};

const settingFlags = {
  ...credentialFlags,
  default: boolFlag("Back up all services that name no target to this target (the first target is the default)"),
  "cluster-schedule": stringFlag(
    'Cron schedule in UTC for backups of the cluster state, or "off" (the default target has "@daily")',
  ),
  "cluster-keep": stringFlag('Retention policy for the cluster state, or "all" (default "7d/4w/6m")'),
  "allow-local": boolFlag("Accept that a directory target is on the nodes' own disks, and raise no alert for that"),
  "skip-check": boolFlag("Do not check that the target is reachable"),
};

export const add = command({
  usage: "backup target add [OPTIONS] NAME URL",
  summary: "Add a backup target",
  about:
    "Add a storage location for backups. The first target receives daily backups of all data and of the cluster state. " +
    "URL is s3:https://HOST/BUCKET[/PREFIX], sftp:USER@HOST:PATH, sftp://USER@HOST:PORT//PATH, or " +
    "a directory that is mounted on every node. The S3 keys default to $AWS_ACCESS_KEY_ID and $AWS_SECRET_ACCESS_KEY. " +
    "Without --key-file, a new encryption key is generated and printed once.",
  examples: [
    [
      "skein backup target add offsite s3:https://s3.example.com/backups",
      "Add an S3 bucket, using the access keys from environment variables",
    ],
    [
      "skein backup target add --ssh-key id_ed25519 --known-hosts known_hosts nas sftp:backup@nas:skein",
      "Add an SFTP server",
    ],
  ],
  next: "store the key outside the cluster, and check the backups with skein backup ls",
  flags: { ...settingFlags, "key-file": stringFlag("File with the encryption key to use (AGE-SECRET-KEY-…)") },
  arguments: { min: 2, max: 2 },
  run: async (context, values, [name = "", url = ""]) => {
    const { api, terminal, directory } = context;
    const settings = readSettings(values, context);
    const credentials = readNewCredentials(url, values, context);
    const keyFile = values["key-file"];
    const key =
      keyFile === undefined
        ? await (await import("age-encryption")).generateX25519Identity()
        : readTargetKey(keyFile, directory);
    const printKey = (): void => {
      if (keyFile === undefined) terminal.print(formatKeyNotice(key));
    };
    const body: TargetRequest = { ...settings, Name: name, URL: url, Key: key, Credentials: credentials };
    const response = await api.post(path, { body }).catch((error: unknown) => {
      // The backup target may have been created despite a connection failure or a server error. Print its key now,
      // because no later command can show the key.
      if (!(error instanceof ApiError) || error.status >= 500) printKey();
      throw error;
    });
    printWarnings(context, response.Warnings);
    terminal.printLine(name);
    printKey();
    return 0;
  },
});

const updateUsage = "backup target update [OPTIONS] NAME";

export const update = command({
  usage: updateUsage,
  summary: "Update a backup target",
  about:
    "Change the URL, the credentials or the cluster state backup schedule of a target, or make it the default. The encryption key cannot be changed.",
  examples: [
    ["skein backup target update --default offsite", "Back up all data and the cluster state to this target"],
    ["skein backup target update --access-key-id NEW_ID --secret-key-file secret.txt offsite", "Rotate the S3 keys"],
  ],
  next: "skein backup target ls",
  flags: {
    ...settingFlags,
    url: stringFlag("New URL. Existing backups are not copied"),
    "create-repository": stringFlag(
      'Let the next backup create a lost repository again, such as "stacks/shop", or "all"',
    ),
    yes: yesFlag,
  },
  arguments: { min: 1, max: 1 },
  run: async (context, values, [name = ""]) => {
    const body: TargetRequest = {
      ...readSettings(values, context),
      ...optionalField("URL", values.url),
      ...optionalField("CreateRepository", values["create-repository"]),
    };
    if (Object.keys(body).length === 0)
      throw createUsageError("skein: specify at least one setting to change", updateUsage, 1);
    const { Warnings } = await context.api.post(`${path}/${encodeURIComponent(name)}/update`, { body });
    printWarnings(context, Warnings);
    context.terminal.printLine(name);
    return 0;
  },
});

export const list = command({
  usage: "backup target ls [OPTIONS]",
  summary: "List backup targets",
  about: "List the backup targets and the services that use them. Credentials and keys are never shown.",
  examples: [
    ["skein backup target ls", "List all targets"],
    ["skein backup target ls --format '{{.Name}} {{.URL}}'", "Show the URL of each target"],
  ],
  next: "skein backup ls",
  flags: {
    format: formatFlag("{{.URL}}"),
    quiet: boolFlag("Only display names", "q"),
  },
  arguments: { min: 0, max: 0 },
  run: async ({ api, terminal }, values) => {
    const rows = (await api.get(path)).map((target) => ({
      ID: target.Name,
      Name: target.Name,
      URL: target.URL,
      Default: target.Default ? "yes" : "",
      Services: target.Services.join(", "),
      ClusterSchedule: target.ClusterSchedule ?? "",
      ClusterKeep: target.ClusterKeep ?? "",
    }));
    const titles = {
      ID: "ID",
      Name: "NAME",
      URL: "URL",
      Default: "DEFAULT",
      Services: "SERVICES",
      ClusterSchedule: "CLUSTER SCHEDULE",
      ClusterKeep: "CLUSTER KEEP",
    };
    printList(
      terminal,
      { titles, table: "{{.Name}}\t{{.URL}}\t{{.Default}}\t{{.ClusterSchedule}}\t{{.Services}}", rows },
      values,
    );
    return 0;
  },
});

export const remove = command({
  usage: "backup target rm NAME [NAME...]",
  summary: "Remove one or more backup targets",
  about:
    "Remove unused backup targets. Existing backups are not deleted, but their encryption keys are removed from the cluster.",
  examples: [
    ["skein backup target rm offsite", "Remove a target"],
    ["skein backup target rm $(skein backup target ls -q)", "Remove all targets"],
  ],
  next: "skein backup target ls",
  flags: {},
  arguments: { min: 1 },
  run: (context, _, names) =>
    removeEach(context, names, (name) => context.api.delete(`${path}/${encodeURIComponent(name)}`)),
});

type Credentials = NonNullable<TargetRequest["Credentials"]>;

/** Throws unless the flags and the environment have all credentials that the URL needs. */
export function readNewCredentials(
  url: string,
  values: FlagValues<typeof credentialFlags>,
  context: Context,
): Credentials {
  const { environment } = context;
  const defaults = url.startsWith("s3:") && {
    ...optionalField("AccessKeyId", environment["AWS_ACCESS_KEY_ID"]),
    ...optionalField("SecretAccessKey", environment["AWS_SECRET_ACCESS_KEY"]),
  };
  const credentials = { ...defaults, ...readCredentials(values, context) };
  if (defaults && !(credentials.AccessKeyId && credentials.SecretAccessKey))
    throw new CliError(
      "an S3 target needs keys: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or use --access-key-id and --secret-key-file",
    );
  if (url.startsWith("sftp:") && !(credentials.SshKey && credentials.KnownHosts))
    throw new CliError('an SFTP target needs --ssh-key and --known-hosts: run "ssh-keyscan HOST" to get the host key');
  return credentials;
}

function readCredentials(values: FlagValues<typeof credentialFlags>, { directory }: Context): Credentials {
  const readFlagFile = (flag: "secret-key-file" | "ca-cert" | "ssh-key" | "known-hosts"): string | undefined => {
    const file = values[flag];
    try {
      return file && decodeText(readFileLimited(resolve(directory, file), file), file).trim();
    } catch (error) {
      throw new CliError(`failed to read --${flag} ${file}: ${getErrorMessage(error)}`);
    }
  };
  return {
    ...optionalField("AccessKeyId", values["access-key-id"]),
    ...optionalField("SecretAccessKey", readFlagFile("secret-key-file")),
    ...optionalField("Region", values.region),
    ...optionalField("CaCertificate", readFlagFile("ca-cert")),
    ...optionalField("SshKey", readFlagFile("ssh-key")),
    ...optionalField("KnownHosts", readFlagFile("known-hosts")),
  };
}

function readSettings(values: FlagValues<typeof settingFlags>, context: Context): TargetRequest {
  const credentials = readCredentials(values, context);
  return {
    ...(Object.keys(credentials).length > 0 && { Credentials: credentials }),
    ...optionalField("Default", values.default),
    ...optionalField("ClusterSchedule", values["cluster-schedule"]),
    ...optionalField("ClusterKeep", values["cluster-keep"]),
    ...optionalField("AllowLocal", values["allow-local"]),
    ...optionalField("SkipCheck", values["skip-check"]),
  };
}

function formatKeyNotice(key: string): string {
  return `
If the cluster is lost, the backups can be restored only with this key. It is shown only once.
Store it outside the cluster, for example in a password manager:

    ${key}
`;
}
