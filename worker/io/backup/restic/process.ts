import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import type { Duplex, Writable } from "node:stream";
import { finished } from "node:stream/promises";
import { abortable } from "../../../../base/io/abortable.ts";

export type Write = (chunk: Uint8Array) => Promise<void>;

export interface ProcessRequest {
  readonly argv: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly cwd: string;
  /** The process reaches the end of its input only if `produce` resolves. `fifo` is an unused path in a private directory. */
  readonly input?: { readonly fifo: string; produce(write: Write, signal: AbortSignal): Promise<void> };
  /** Receives standard output, in place of `onLine`. It is ended only if the process exits with 0. */
  readonly output?: Writable;
  onLine(line: string): void;
  onErrorLine(line: string): void;
  readonly signal: AbortSignal;
}

/**
 * Descriptor 3 closes when skeind cancels the command or is killed. The command then gets SIGINT, so that restic removes
 * its lock. `$$` is the command's PID, because the shell replaces itself with the command.
 */
const stopWithParent = "{ read -r _ <&3; kill -INT $$; sleep 5; kill -KILL 0; } >/dev/null 2>&1 &";
/**
 * restic stores its input as a snapshot as soon as the input ends, and version 0.14 cannot run a dump command itself. A
 * helper therefore keeps the input open until skeind confirms on descriptor 4 that the data is complete.
 */
const holdInputOpen = [
  'fifo=$1; shift; mkfifo "$fifo" || exit; exec 5<&0',
  '{ cat <&5 && read -r _ <&4 || sleep 86400; } >"$fifo" 2>/dev/null &',
  'exec <"$fifo" 4<&- 5<&-; rm "$fifo"',
].join("\n");

/** Runs a command that does not outlive skeind, and returns its exit code. Throws the signal's reason or the error of `produce`. */
export async function runSupervised(request: ProcessRequest): Promise<number> {
  const { argv, env, cwd, input, output, signal } = request;
  signal.throwIfAborted();
  const script = [stopWithParent, ...(input ? [holdInputOpen] : []), 'exec "$@" 3<&-'].join("\n");
  const child = spawn("/bin/sh", ["-c", script, "sh", ...(input ? [input.fifo] : []), ...argv], {
    env,
    cwd,
    detached: true,
    stdio: ["pipe", "pipe", "pipe", "pipe", "pipe"],
  });
  const { stdin, stdout, stderr } = child;
  const [control, confirmation] = child.stdio.slice(3) as [Duplex, Duplex];
  const exited = new AbortController();
  const exitCode = new Promise<number>((resolve, reject) => {
    child.on("error", reject).on("close", (code) => resolve(code ?? 128));
  });
  child.on("exit", () => {
    exited.abort(new Error("restic has exited"));
    killGroup(child.pid);
  });
  // These pipes break when the command exits, and the exit code then describes the failure.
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
  const feed = async (): Promise<void> => {
    const feeding = AbortSignal.any([signal, exited.signal]);
    // A write fails only if the command has stopped reading. Waiting for its exit reports restic's error instead.
    const write: Write = (chunk) =>
      abortable(new Promise((resolve) => stdin.write(chunk, (error) => error || resolve())), feeding);
    await input?.produce(write, feeding);
    feeding.throwIfAborted();
    await finished(stdin.end(), { readable: false });
    confirmation.end("\n");
  };
  const fed = feed().catch((error: unknown) => {
    if (input === undefined || exited.signal.aborted) return;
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
    exited.abort();
    signal.removeEventListener("abort", stop);
    await fed;
  }
}

/** Kills the helpers. They keep the process group alive, so its ID cannot have been reused. */
function killGroup(pid: number | undefined): void {
  try {
    if (pid !== undefined) process.kill(-pid, "SIGKILL");
  } catch {
    // The helpers have already killed the group.
  }
}
