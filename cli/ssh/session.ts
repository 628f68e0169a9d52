import type { Readable } from "node:stream";
import type { SshAddress } from "./address.ts";
import { SshError, summarizeOutput } from "./error.ts";
import { collectStderr, formatSshArguments, toSpawnError } from "./login.ts";
import { type Environment, type SshProcess, spawnSsh } from "./processes.ts";
import { quoteCommand } from "./quote.ts";

/** A remote command that has started. */
export interface SshSession {
  /** The local ssh process. The caller must consume its stdout. */
  readonly process: SshProcess;
  /** Resolves after the command has exited and its output has been read. 255 means that the connection was lost. */
  readonly exitCode: Promise<number>;
  readonly readStderr: () => string;
}

export const disconnectedExitCode = 255;

const startMarker = "skein-session-started";
/**
 * The marker separates the command's output from any output of the user's shell startup files, and proves that the
 * command was started. The PATH of a non-interactive session often lacks the sbin directories.
 */
const launcher = `PATH="$PATH:/usr/local/bin:/usr/local/sbin:/usr/sbin:/sbin"; echo ${startMarker}; exec "$@"`;

/** Starts a command over an existing login. `started` rejects with SshError. */
export function startSession(
  address: SshAddress,
  controlPath: string,
  argv: readonly string[],
  environment: Environment,
): { readonly process: SshProcess; readonly started: Promise<SshSession> } {
  // If the server allows no further session on the shared connection, ssh opens a separate connection.
  const options = ["ControlMaster=no", `ControlPath=${controlPath}`, "BatchMode=yes", "PermitLocalCommand=no"];
  const commandLine = `exec ${quoteCommand(["sh", "-c", launcher, "sh", ...argv])}`;
  const child = spawnSsh([...formatSshArguments(address, options), commandLine], environment);
  const readStderr = collectStderr(child);
  const exitCode = new Promise<number>((resolve) =>
    child.once("close", (code) => resolve(code === null || code < 0 ? disconnectedExitCode : code)),
  );
  const started = new Promise<SshSession>((resolve, reject) => {
    child.once("error", (error) => reject(toSpawnError(address, error)));
    void skipToMarker(child.stdout, startMarker).then(async ({ isFound, skipped }) => {
      if (isFound) return resolve({ process: child, exitCode, readStderr });
      const isDisconnected = (await exitCode) === disconnectedExitCode;
      const output = summarizeOutput(`${skipped}\n${readStderr()}`);
      const reason = `the host did not run the command (${output || "no output"}). The user needs a login shell`;
      reject(isDisconnected ? toDisconnectError(address, output) : new SshError(address, "no-session", reason));
    });
  });
  return { process: child, started };
}

export function toDisconnectError(address: SshAddress, stderr: string): SshError {
  return new SshError(address, "disconnected", summarizeOutput(stderr) || "the connection was closed");
}

/** Discards the stream's data up to the end of the line `marker`, and leaves the rest unread. */
function skipToMarker(stream: Readable, marker: string): Promise<{ isFound: boolean; skipped: string }> {
  const line = `${marker}\n`;
  let skipped = Buffer.alloc(0);
  return new Promise((resolve) => {
    const finish = (isFound: boolean): void => {
      stream.off("readable", read).off("close", giveUp);
      resolve({ isFound, skipped: skipped.toString() });
    };
    const giveUp = (): void => finish(false);
    const read = (): void => {
      for (let chunk: Buffer | null = stream.read(); chunk !== null; chunk = stream.read()) {
        skipped = Buffer.concat([skipped.subarray(-4096), chunk]);
        const index = skipped.indexOf(line);
        if (index === -1) continue;
        finish(true);
        stream.unshift(skipped.subarray(index + line.length));
        return;
      }
    };
    stream.on("readable", read).once("close", giveUp);
  });
}
