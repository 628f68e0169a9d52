import { type ChildProcess, type StdioOptions, spawn } from "node:child_process";
import { precondition, type SkeinError } from "../../../model/shared/error.ts";
import { confineToVolume, type VolumeDirectory } from "./local-directory.ts";

export interface ExitResult {
  readonly code: number | undefined;
  /** The beginning of the standard error output, as one line. */
  readonly errors: string;
}

export interface ConfinedProcess {
  readonly child: ChildProcess;
  /** Resolves when the command and all of its children have exited. Never rejects. */
  readonly exit: Promise<ExitResult>;
}

interface SpawnOptions {
  readonly access: "ro" | "rw";
  /** Aborting this signal kills the command. */
  readonly signal: AbortSignal;
  readonly stdio?: StdioOptions;
}

const maxErrorLength = 2_000;

/** Starts a command in the volume's directory. See `confineToVolume`. */
export function spawnInVolume(
  directory: VolumeDirectory,
  command: readonly string[],
  { access, signal, stdio = "pipe" }: SpawnOptions,
): ConfinedProcess {
  signal.throwIfAborted();
  const [program, ...args] = confineToVolume(directory, access, command);
  // Pass a minimal environment, because rsync reads options from environment variables and from ~/.popt.
  const env = { PATH: process.env["PATH"], LC_ALL: "C" };
  const child = spawn(program, args, { stdio, env, signal, killSignal: "SIGKILL" });
  let errors = "";
  const append = (text: string): void => {
    errors = (errors + text).slice(0, maxErrorLength);
  };
  child.stderr?.setEncoding("utf8").on("data", append);
  child.on("error", (error) => append(error.message));
  // Ignore pipe errors. They occur if the command exits early, and its exit code then shows the cause.
  for (const pipe of child.stdio) pipe?.on("error", () => undefined);
  const exit = new Promise<ExitResult>((resolve) => {
    child.once("close", (code) =>
      resolve({ code: code ?? undefined, errors: errors.trim().replace(/\s*\n\s*/g, "; ") }),
    );
  });
  return { child, exit };
}

/** Runs a command to completion and returns its output. Throws PRECONDITION if the command fails. */
export async function runInVolume(
  directory: VolumeDirectory,
  command: readonly string[],
  signal: AbortSignal,
): Promise<string> {
  const { child, exit } = spawnInVolume(directory, command, { access: "ro", signal });
  let output = "";
  child.stdout?.setEncoding("utf8").on("data", (text: string) => {
    output += text;
  });
  const result = await exit;
  signal.throwIfAborted();
  if (result.code !== 0) throw createExitError(command[0] ?? "", result);
  return output;
}

/** Flushes the file system that contains the volume. */
export async function flushVolume(directory: VolumeDirectory, signal: AbortSignal): Promise<void> {
  await runInVolume(directory, ["sync", "--file-system", "."], signal);
}

export function createExitError(program: string, { code, errors }: ExitResult): SkeinError {
  if (code === 127) return precondition(`${program} is not installed: install the ${program} package on the node`);
  return precondition(
    `${program} ${code === undefined ? "was killed" : `exited with code ${code}`}${errors && `: ${errors}`}`,
  );
}
