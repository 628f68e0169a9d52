import { statSync } from "node:fs";
import { open, rename, rm, writeFile } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import { pipeline } from "node:stream/promises";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import { getErrorMessage } from "../../base/error.ts";
import { readChunks } from "../../client/api/api.ts";
import { CliError } from "../../client/error.ts";
import { command } from "../command.ts";
import { stringListFlag } from "../flag.ts";

export const backup = command({
  usage: "swarm backup [OPTIONS] FILE",
  summary: "Create an encrypted backup of the cluster state",
  about:
    'Write a consistent backup of the running cluster to FILE, or to stdout if FILE is "-". The backup contains services, networks, ' +
    "secrets, configs, nodes, access grants and the root CA, but no images and no volume data. The file is encrypted with age. " +
    "Without --recipient, a new key is generated and printed once.",
  examples: [
    ["skein swarm backup swarm.age", "Encrypt the backup with a new key"],
    [
      "skein swarm backup --recipient age1… swarm.age",
      "Encrypt the backup to an existing public key, for example in a cron job",
    ],
  ],
  next: "copy the file off the cluster; 'skein swarm restore' can restore it on any host",
  flags: { recipient: stringListFlag("Encrypt to this age public key (age1…)", { short: "r" }) },
  arguments: { min: 1, max: 1 },
  run: async ({ api, terminal, directory, signal }, values, [file = ""]) => {
    const isStdout = file === "-";
    if (isStdout && terminal.isInteractive) {
      throw new CliError("cannot write a backup to a terminal: redirect standard output or specify a file");
    }
    const key = values.recipient.length === 0 ? await generateX25519Identity() : undefined;
    const recipients = key === undefined ? values.recipient : [await identityToRecipient(key)];
    if (recipients.some((recipient) => !recipient.startsWith("age1"))) {
      throw new CliError("invalid --recipient: specify an age public key, which starts with age1");
    }
    const query = new URLSearchParams(recipients.map((recipient): [string, string] => ["recipient", recipient]));
    const download = async function* (): AsyncGenerator<Buffer> {
      yield* readChunks(await api.stream(`/skein/v1/backup?${query}`, {}, signal));
    };
    if (isStdout) await pipeline(download(), process.stdout, { end: false });
    else await writeAtomically(resolve(directory, file), download());
    if (!isStdout) terminal.printLine(`Backup written to ${file}.`);
    if (key !== undefined) (isStdout ? terminal.warn : terminal.print)(formatNewKeyNotice(key, recipients.join()));
    return 0;
  },
});

/**
 * Replaces an existing backup only after the new backup is complete and synced to disk. Only the owner can read the
 * file.
 */
async function writeAtomically(path: string, content: AsyncIterable<Buffer>): Promise<void> {
  const temporaryPath = `${path}.${process.pid}.tmp` as const;
  try {
    if (statSync(path, { throwIfNoEntry: false })?.isFile() === false) {
      throw new CliError(`${path} is not a regular file: specify a file name, or - for standard output`);
    }
    await writeFile(temporaryPath, content, { flag: "wx", mode: 0o600, flush: true });
    await rename(temporaryPath, path);
    const parent = await open(dirname(path));
    await parent.sync().finally(() => parent.close());
  } catch (error) {
    await rm(temporaryPath, { force: true }).catch(() => undefined); // Report the original error, not a cleanup error.
    throw error instanceof CliError ? error : new CliError(`failed to write ${path}: ${getErrorMessage(error)}`);
  }
}

function formatNewKeyNotice(key: string, recipient: string): string {
  return `
The backup can be restored only with this key. Store it outside the cluster, for example in a password manager:

    ${key}

To encrypt later backups for the same key, run:

    skein swarm backup --recipient ${recipient} FILE
`;
}
