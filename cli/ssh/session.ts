import type { Readable } from "node:stream";
import { CliError } from "../../client/error.ts";
import type { SshAddress } from "./address.ts";
import { SshError, summarizeOutput } from "./error.ts";
import { collectStderr, formatSshArguments, toSpawnError } from "./login.ts";
import { type Environment, type SshProcess, spawnSsh } from "./processes.ts";

/** A remote command that has started. */
export interface SshSession {
  /** The local ssh process. Its stdout is paused: the caller must pipe or resume it. */
  readonly process: SshProcess;
  /**
   * Resolves with the exit code after the command has exited and its output has been read. Exit code 255 means that the
   * connection was lost.
   */
  readonly exitCode: Promise<number>;
  readonly readStderr: () => string;
}

export const disconnectedExitCode = 255;

const startMarker = "skein-session-started";
/**
 * The script prints a marker before it starts the command. The marker separates the command's output from any output of
 * the user's shell startup files, and proves that the command was started. PATH is extended, because non-interactive
 * sessions often lack the sbin directories.
 */
const launcherScript = `PATH="$PATH:/usr/local/bin:/usr/local/sbin:/usr/sbin:/sbin"; echo ${startMarker}; exec "$@"`;

/**
 * Starts a command over an existing login. If the command cannot be started, the `started` promise rejects with
 * SshError.
 */
export function startSession(
  address: SshAddress,
  controlPath: string,
  argv: readonly string[],
  environment: Environment,
): { readonly process: SshProcess; readonly started: Promise<SshSession> } {
  // Reuse the shared connection. If the server rejects an additional session on it, ssh falls back to a separate
  // connection.
  const options = ["ControlMaster=no", `ControlPath=${controlPath}`, "BatchMode=yes", "PermitLocalCommand=no"];
  const commandLine = `exec ${quoteCommand(["sh", "-c", launcherScript, "sh", ...argv])}`;
  const child = spawnSsh([...formatSshArguments(address, options), commandLine], environment);
  const readStderr = collectStderr(child);
  const exitCode = new Promise<number>((resolve) =>
    child.once("close", (code) => resolve(code === null || code < 0 ? disconnectedExitCode : code)),
  );
  const started = new Promise<SshSession>((resolve, reject) => {
    child.once("error", (error) => reject(toSpawnError(address, error)));
    void readUntil(child.stdout, `${startMarker}\n`).then(async ({ isFound, text }) => {
      if (isFound) return resolve({ process: child, exitCode, readStderr });
      const isDisconnected = (await exitCode) === disconnectedExitCode;
      const output = summarizeOutput(`${text}\n${readStderr()}`);
      // csh and tcsh cannot parse a newline inside quotes.
      const reason = /Unmatched '/.test(readStderr())
        ? "the login shell is csh or tcsh, which is not supported. Log in as a user whose shell is sh, bash, zsh or fish"
        : `the host did not run the command (${output || "no output"}). The user needs a login shell`;
      reject(isDisconnected ? toDisconnectError(address, output) : new SshError(address, "no-session", reason));
    });
  });
  return { process: child, started };
}

export function toDisconnectError(address: SshAddress, stderr: string): SshError {
  return new SshError(address, "disconnected", summarizeOutput(stderr) || "the connection was closed");
}

/**
 * Reads up to and including `delimiter`, and leaves the rest of the stream unread. The returned `text` is the tail of
 * the data before the delimiter.
 */
export function readUntil(stream: Readable, delimiter: string): Promise<{ isFound: boolean; text: string }> {
  let data = Buffer.alloc(0);
  if (stream.destroyed) return Promise.resolve({ isFound: false, text: "" });
  return new Promise((resolve) => {
    const onClose = (): void => resolve({ isFound: false, text: data.toString() });
    const onData = (chunk: Buffer): void => {
      data = Buffer.concat([data.subarray(-4096), chunk]);
      const index = data.indexOf(delimiter);
      if (index === -1) return;
      stream.pause().off("data", onData).off("close", onClose);
      stream.unshift(data.subarray(index + delimiter.length));
      resolve({ isFound: true, text: data.subarray(0, index).toString() });
    };
    stream.on("data", onData).once("close", onClose).resume();
  });
}

/**
 * Joins arguments into a command line for the remote user's login shell. Backslashes are escaped outside the quotes,
 * because fish interprets them inside single quotes.
 */
function quoteCommand(argv: readonly string[]): string {
  if (argv.some((argument) => argument.includes("\0")))
    throw new CliError("cannot run a remote command with a NUL character in an argument");
  return argv.map((argument) => `'${argument.replace(/['\\]/g, "'\\$&'")}'`).join(" ");
}
