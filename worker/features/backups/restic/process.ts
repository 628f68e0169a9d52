import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import type { Duplex, Writable } from "node:stream";
import { finished } from "node:stream/promises";
import { abortable } from "../../../../base/io/abortable.ts";
import { raiseOomScoreScript } from "../../../io/host/oom-score.ts";

export type ChunkWriter = (chunk: Uint8Array) => Promise<void>;

export interface ProcessRequest {
  readonly argv: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly cwd: string;
  /**
   * Supplies the command's standard input. The command receives EOF only if `produce` resolves. `fifo` is the path at
   * which to create a named pipe. That path must not exist yet, and must be in a private directory.
   */
  readonly input?: { readonly fifo: string; produce(write: ChunkWriter, signal: AbortSignal): Promise<void> };
  /**
   * If set, standard output is written to this stream instead of being passed to `onLine`. The stream is ended only if
   * the process exits with code 0.
   */
  readonly output?: Writable;
  onLine(line: string): void;
  onErrorLine(line: string): void;
  readonly signal: AbortSignal;
}

/**
 * A shell snippet that stops the command when file descriptor 3 is closed. The descriptor is closed when skeind cancels
 * the command, or when skeind is killed. The snippet sends SIGINT first, so that restic can remove its lock. `$$` is
 * the command's PID, because the shell starts the command with `exec`.
 */
const stopWithParentScript = "{ read -r _ <&3; kill -INT $$; sleep 5; kill -KILL 0; } >/dev/null 2>&1 &";
/**
 * A shell snippet that keeps restic's input open until skeind confirms, through file descriptor 4, that the data is
 * complete. Otherwise restic would store an interrupted dump, because it creates a snapshot as soon as its input ends.
 * restic 0.14 cannot detect the interruption, because it cannot run the dump command itself.
 */
const holdInputOpenScript = [
  'fifo=$1; shift; mkfifo "$fifo" || exit; exec 5<&0',
  '{ cat <&5 && read -r _ <&4 || sleep 86400; } >"$fifo" 2>/dev/null &',
  'exec <"$fifo" 4<&- 5<&-; rm "$fifo"',
].join("\n");

/**
 * Runs a command and returns its exit code. The command is stopped if skeind exits. Throws the signal's abort reason,
 * or the error from `produce`.
 */
export async function runSupervisedProcess(request: ProcessRequest): Promise<number> {
  const { argv, env, cwd, input, output, signal } = request;
  signal.throwIfAborted();
  const script = [
    stopWithParentScript,
    ...(input ? [holdInputOpenScript] : []),
    raiseOomScoreScript,
    'exec "$@" 3<&-',
  ].join("\n");
  const child = spawn("/bin/sh", ["-c", script, "sh", ...(input ? [input.fifo] : []), ...argv], {
    env,
    cwd,
    detached: true,
    stdio: ["pipe", "pipe", "pipe", "pipe", "pipe"],
  });
  const { stdin, stdout, stderr } = child;
  const [control, confirmation] = child.stdio.slice(3) as [Duplex, Duplex];
  const exitController = new AbortController();
  const exitCode = new Promise<number>((resolve, reject) => {
    child.on("error", reject).on("close", (code) => resolve(code ?? 128));
  });
  child.on("exit", () => {
    exitController.abort(new Error("restic has exited"));
    killGroup(child.pid);
  });
  // Ignore pipe errors. The pipes break when the command exits, and its exit code then describes the failure.
  for (const pipe of [stdin, control, confirmation]) pipe.on("error", () => undefined);
  if (output === undefined) createInterface({ input: stdout }).on("line", request.onLine);
  else stdout.pipe(output, { end: false });
  createInterface({ input: stderr }).on("line", request.onErrorLine);
  const stop = (): void => {
    control.destroy();
    if (output !== undefined) stdout.unpipe(output).resume();
  };
  signal.addEventListener("abort", stop, { once: true });
  let failure: { readonly error: unknown } | undefined;
  const writeInput = async (): Promise<void> => {
    const inputSignal = AbortSignal.any([signal, exitController.signal]);
    // A write fails only if the command has stopped reading. In that case, wait for the command to exit, so that
    // restic's error is reported instead of the write error.
    const write: ChunkWriter = (chunk) =>
      abortable(new Promise((resolve) => stdin.write(chunk, (error) => error || resolve())), inputSignal);
    await input?.produce(write, inputSignal);
    inputSignal.throwIfAborted();
    await finished(stdin.end(), { readable: false });
    confirmation.end("\n");
  };
  const inputDone = writeInput().catch((error: unknown) => {
    if (input === undefined || exitController.signal.aborted) return;
    failure = { error };
    stop();
  });
  try {
    const code = await exitCode;
    signal.throwIfAborted();
    if (failure !== undefined) throw failure.error;
    if (code === 0) output?.end();
    return code;
  } finally {
    exitController.abort();
    signal.removeEventListener("abort", stop);
    await inputDone;
  }
}

/**
 * Kills the helper processes that remain in the command's process group. The group ID cannot have been reused, because
 * it stays allocated as long as these processes exist.
 */
function killGroup(pid: number | undefined): void {
  try {
    if (pid !== undefined) process.kill(-pid, "SIGKILL");
  } catch {
    // The helper processes have already killed the process group.
  }
}
