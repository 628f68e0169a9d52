import { open } from "node:fs/promises";
import { resolve } from "node:path";
import type { Readable } from "node:stream";
import { getErrorMessage } from "../../base/error.ts";
import { CliError } from "../../client/error.ts";
import { escapeLine } from "../../client/text/escape.ts";
import type { RestoredNode, RestoreResult } from "../../model/cluster/backup.ts";
import { type Context, command } from "../command.ts";
import { stringFlag } from "../flag.ts";
import { readStdin } from "../read-limited.ts";
import { readPassword } from "../read-password.ts";
import { parseSecretKeys, readKeyFile } from "./backup-key.ts";
import { parseAvailability, parseListenAddress } from "./spec-flags.ts";

export const restore = command({
  usage: "swarm restore [OPTIONS] FILE",
  summary: "Restore a swarm from a backup, with this node as its only manager",
  about:
    'Restore a swarm from FILE, or from stdin if FILE is "-", on a node that is not part of a swarm. Stop the previous ' +
    "managers first. The key is read from --key-file, from standard input, or from a prompt. Scheduled jobs, backups and certificate orders stay suspended until " +
    "you run 'skein swarm resume'.",
  examples: [
    ["skein swarm restore --advertise-addr 10.0.0.11 swarm.age", "Restore a backup and enter the key at the prompt"],
    [
      "skein swarm restore --key-file backup.key --availability drain swarm.age",
      "Test a restore without starting any tasks",
    ],
  ],
  next: "follow the printed steps, then run 'skein node ls' to see which nodes have reconnected",
  flags: {
    "key-file": stringFlag("File with the backup's secret key (AGE-SECRET-KEY-…)"),
    "advertise-addr": stringFlag("Advertised address (format: <ip|interface>[:port])"),
    "listen-addr": stringFlag("Listen address (default 0.0.0.0:2377)"),
    "data-path-addr": stringFlag("Address or interface to use for data path traffic"),
    availability: stringFlag('Availability of the node ("active", "pause", "drain") (default "active")'),
  },
  arguments: { min: 1, max: 1 },
  run: async (context, values, [file = ""]) => {
    const { api, terminal, directory, signal } = context;
    const query = {
      listenAddr: parseListenAddress(values["listen-addr"]),
      advertiseAddr: values["advertise-addr"],
      dataPathAddr: values["data-path-addr"],
      availability: parseAvailability(values.availability),
    };
    const upload = file === "-" ? process.stdin : await openFile(resolve(directory, file));
    try {
      const keys = await readBackupKeys(context, { keyFile: values["key-file"], file });
      const headers = { "content-type": "application/vnd.skein.backup", "skein-backup-key": keys.join(",") };
      terminal.print(formatRestoreReport(await api.post("/skein/v1/restore", { query, headers, upload, signal })));
    } finally {
      upload.destroy();
    }
    return 0;
  },
});

async function openFile(path: string): Promise<Readable> {
  try {
    const file = await open(path);
    if (!(await file.stat()).isDirectory()) return file.createReadStream();
    await file.close();
    throw new Error("it is a directory");
  } catch (error) {
    throw new CliError(`failed to read the backup ${path}: ${getErrorMessage(error)}`);
  }
}

async function readBackupKeys(
  { terminal, directory, signal }: Context,
  { keyFile, file }: { readonly keyFile: string | undefined; readonly file: string },
): Promise<readonly string[]> {
  if (keyFile !== undefined) return readKeyFile(keyFile, directory);
  if (file === "-") throw new CliError("--key-file is required when the backup is read from standard input");
  // Read all input, because a piped key file starts with comment lines.
  if (!process.stdin.isTTY) return parseSecretKeys((await readStdin()).toString("latin1"), "standard input");
  return parseSecretKeys(await readPassword("Enter backup key: ", terminal, signal), "the input");
}

function formatRestoreReport(result: RestoreResult): string {
  const { NodeID, Address, BackupCreatedAt, Services, PushedImages = 0, OtherNodes } = result;
  const replaced = OtherNodes.filter((node) => node.IsReplaced);
  const otherNodes = OtherNodes.filter((node) => !node.IsReplaced);
  const managers = otherNodes.filter((node) => node.WasManager);
  const reconnect = `    skein swarm reconnect ${Address}`;
  const promotion =
    otherNodes.length < 2 ? "" : ' Use "skein node promote" to bring the cluster back to three managers.';
  const paragraphs = [
    `Restored the backup from ${BackupCreatedAt} (services: ${Services}). This node (${NodeID}) is now the only manager.`,
    otherNodes.length > 0 &&
      (result.IsKnownAddress
        ? `The other nodes (${formatNodeNames(otherNodes)}) already have this address and will reconnect automatically. If a node stays down, run this command on it:\n\n${reconnect}`
        : `The manager address has changed. Run this command on each of the other nodes (${formatNodeNames(otherNodes)}); their containers keep running:\n\n${reconnect}`),
    managers.length > 0 &&
      `The previous managers (${formatNodeNames(managers)}) are now workers. After "skein swarm resume", each of them that returns stops its tasks and joins this cluster.${promotion}`,
    !result.IsKnownAddress && 'On each workstation, point the context at this node with "skein context update".',
    replaced.length > 0 &&
      `This node has inherited the labels of the previous node with the same hostname. Remove that node once it is marked as down:\n\n    skein node rm ${replaced.map(({ ID }) => ID).join(" ")}`,
    PushedImages > 0 &&
      `The backup does not contain the layers of pushed images (images: ${PushedImages}). If "skein image ls" shows no available node for an image, push or deploy that image again.`,
    Services > 0 &&
      'A service whose volumes were on a lost node waits for its data. Once that node is down, switch to its standby copy with "skein service failover SERVICE", or else restore its backup with "skein service recover --from-backup SERVICE".',
    formatResumeStep(result),
    result.Autolock && 'Autolock is on. Run "skein swarm unlock-key" and store the key before you restart this node.',
    "Join tokens and access grants were restored from the backup. If you rotated a token or revoked a grant after the backup was made, repeat that change.",
  ];
  return `${paragraphs.filter((paragraph) => paragraph !== false).join("\n\n")}\n`;
}

function formatResumeStep(result: RestoreResult): string {
  const suspended = [
    result.SuspendedJobs.length > 0 && `Scheduled jobs are suspended (${escapeLine(result.SuspendedJobs.join(", "))}).`,
    result.SuspendedOrders === true && "Certificate orders and renewals are suspended.",
    result.SuspendedBackups === true && "Scheduled backups and pruning are suspended.",
    result.SuspendedFollow === true && "Automatic image updates (skein.follow) are suspended.",
    result.SuspendedDns === true &&
      "Updates of DNS records are suspended. Check each node's label skein.public-address.",
    result.SuspendedHeartbeats === true && "Requests to heartbeat URLs are suspended.",
  ].filter((sentence) => sentence !== false);
  const step = "Unless this is a drill, run this command after the data is back:\n\n    skein swarm resume";
  return [...suspended, step].join("\n");
}

function formatNodeNames(nodes: readonly RestoredNode[]): string {
  return escapeLine(nodes.map(({ Hostname, ID }) => Hostname || ID).join(", "));
}
