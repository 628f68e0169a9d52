import type { SshAddress } from "./address.ts";
import { SshError, toLoginError } from "./error.ts";
import { createControlPath, type Environment, type SshProcess, setReferenced, spawnSsh } from "./processes.ts";

export interface SshOptions {
  /** The environment variables for the ssh process. PATH is used to find the ssh binary. */
  readonly environment: Environment;
  /** Whether ssh may prompt on the terminal for a password, a passphrase or the confirmation of a host key. */
  readonly canPrompt?: boolean;
}

/** An authenticated SSH connection (an OpenSSH control master). Several sessions can share it. */
export interface Login {
  readonly process: SshProcess;
  readonly controlPath: string;
}

/**
 * These options override settings in the user's SSH configuration that are meant for interactive logins. The options do
 * not affect host key checks or authentication.
 */
const commonOptions = [
  "RemoteCommand=none",
  "ClearAllForwardings=yes",
  "ControlPersist=no",
  "LogLevel=ERROR",
  "ConnectTimeout=10",
  "ServerAliveInterval=5",
  "ServerAliveCountMax=4",
];

/** Returns the arguments of ssh, up to and including the host. */
export function formatSshArguments({ user, host, port }: SshAddress, options: readonly string[]): readonly string[] {
  return [
    ...["-T", "-a", "-x"],
    ...[...commonOptions, ...options].flatMap((option) => ["-o", option]),
    ...(user === undefined ? [] : ["-l", user]),
    ...(port === undefined ? [] : ["-p", String(port)]),
    ...["--", host],
  ];
}

let promptQueue: Promise<unknown> = Promise.resolve();
let promptCount = 0;

/** Whether a login may currently be prompting the user for input. */
export function isPrompting(): boolean {
  return promptCount > 0;
}

/**
 * Logs in to the host. Throws SshError, or the signal's reason if it is aborted. The first attempt never prompts the
 * user, so that logins to many hosts can run in parallel. Logins that need to prompt are then retried one at a time.
 */
export async function logIn(address: SshAddress, options: SshOptions, signal: AbortSignal): Promise<Login> {
  try {
    return await startMaster(address, ["BatchMode=yes"], options.environment, signal);
  } catch (error) {
    const needsPrompt = error instanceof SshError && ["unknown-host-key", "login-denied"].includes(error.failure);
    if (!needsPrompt || options.canPrompt !== true) throw error;
    const login = promptQueue.then(() => startMaster(address, [], options.environment, signal));
    promptCount += 1;
    promptQueue = Promise.allSettled([login]).then(() => {
      promptCount -= 1;
    });
    return login;
  }
}

function startMaster(
  address: SshAddress,
  extraOptions: readonly string[],
  environment: Environment,
  signal: AbortSignal,
): Promise<Login> {
  signal.throwIfAborted();
  const controlPath = createControlPath();
  // ssh runs LocalCommand after it has authenticated and opened the control socket.
  const options = ["ControlMaster=yes", `ControlPath=${controlPath}`, "PermitLocalCommand=yes", "LocalCommand=echo"];
  const child = spawnSsh(["-N", ...formatSshArguments(address, [...options, ...extraOptions])], environment);
  const stop = (): void => void child.kill();
  signal.addEventListener("abort", stop);
  return new Promise<Login>((resolve, reject) => {
    child.once("error", (error) => reject(toSpawnError(address, error)));
    const readStderr = collectStderr(child);
    child.once("close", () => reject(signal.aborted ? signal.reason : toLoginError(address, readStderr())));
    child.stdout?.once("data", () => {
      setReferenced(child, false);
      resolve({ process: child, controlPath });
    });
  }).finally(() => signal.removeEventListener("abort", stop));
}

export function toSpawnError(address: SshAddress, error: NodeJS.ErrnoException): SshError {
  const reason = error.code === "ENOENT" ? "the ssh command was not found. Install the OpenSSH client" : error.message;
  return new SshError(address, "no-client", reason);
}

/** Returns a function that returns the last 64 KiB of the process's stderr. */
export function collectStderr(child: SshProcess): () => string {
  let text = "";
  child.stderr?.setEncoding("utf8").on("data", (chunk: string) => {
    text = (text + chunk).slice(-65_536);
  });
  return () => text;
}
