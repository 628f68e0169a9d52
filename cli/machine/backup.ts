import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import { getErrorMessage } from "../../base/error.ts";
import { CliError } from "../../client/error.ts";
import type { Member } from "./members.ts";
import { scripts } from "./scripts.ts";
import type { Session } from "./session.ts";

export interface BackupOptions {
  readonly directory: string;
  /** An age public key. If it is undefined, a new key is generated and printed. */
  readonly recipient: string | undefined;
}

/** Downloads an encrypted backup of the cluster state. */
export async function downloadBackup(session: Session, { host }: Member, options: BackupOptions): Promise<void> {
  const key = await generateX25519Identity();
  const recipient = options.recipient ?? (await identityToRecipient(key));
  const content = Buffer.from(await host.run(scripts.backUp, [recipient], { isRepeatable: true }), "base64");
  const path = join(options.directory, `skein-backup-${formatTimestamp(session)}.age`);
  try {
    writeFileSync(path, content, { flag: "wx", mode: 0o600, flush: true });
  } catch (error) {
    throw new CliError(`failed to write the backup ${path}: ${getErrorMessage(error)}`);
  }
  session.log(`Saved the cluster state to ${path}`);
  if (options.recipient === undefined) session.log(`The backup can be restored only with this key: ${key}`);
}

function formatTimestamp({ now }: Session): string {
  return new Date(now()).toISOString().replace(/[-:]|\.\d+/g, "");
}
