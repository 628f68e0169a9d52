import { spawn } from "node:child_process";

export interface Output {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

export interface CommandOptions {
  readonly input?: string;
  readonly env?: Readonly<Record<string, string | undefined>>;
  readonly directory?: string;
}

/** A command exited with a non-zero code. */
export class CommandError extends Error {
  override readonly name = "CommandError";
  readonly output: Output;
  constructor(argv: readonly string[], output: Output) {
    const details = (output.stderr.trim() || output.stdout.trim()).slice(-2_000);
    super(`${argv.join(" ")}: exit code ${output.code}${details === "" ? "" : `: ${details}`}`);
    this.output = output;
  }
}

/** Runs a command and returns its output. Throws CommandError if the exit code is not 0. */
export async function run(argv: readonly string[], options: CommandOptions = {}): Promise<Output> {
  const output = await attempt(argv, options);
  if (output.code !== 0) throw new CommandError(argv, output);
  return output;
}

/** Like `run`, but returns the exit code instead of throwing. The code is 127 if the command does not exist. */
export function attempt(argv: readonly string[], options: CommandOptions = {}): Promise<Output> {
  return new Promise((resolve) => {
    const [program = "", ...rest] = argv;
    const child = spawn(program, rest, {
      stdio: ["pipe", "pipe", "pipe"],
      env: { ...process.env, ...options.env },
      ...(options.directory === undefined ? {} : { cwd: options.directory }),
    });
    let stdout = "";
    let stderr = "";
    child.stdout.setEncoding("utf8").on("data", (text: string) => {
      stdout += text;
    });
    child.stderr.setEncoding("utf8").on("data", (text: string) => {
      stderr += text;
    });
    child.stdin.on("error", () => {}); // The command may exit without reading its input.
    child.on("error", (error) => resolve({ code: 127, stdout, stderr: error.message }));
    child.on("close", (code, signal) => resolve({ code: code ?? toSignalExitCode(signal), stdout, stderr }));
    child.stdin.end(options.input ?? "");
  });
}

/** Runs a command attached to this process's terminal and returns its exit code. */
export function attach(argv: readonly string[], options: CommandOptions = {}): Promise<number> {
  return new Promise((resolve, reject) => {
    const [program = "", ...rest] = argv;
    const child = spawn(program, rest, { stdio: "inherit", env: { ...process.env, ...options.env } });
    const ignoreSignal = (): void => {}; // Ignore Ctrl-C, which the child receives as well. This process must keep running so that it can return the child's exit code.
    process.on("SIGINT", ignoreSignal);
    child.on("error", reject);
    child.on("close", (code, signal) => {
      process.off("SIGINT", ignoreSignal);
      resolve(code ?? toSignalExitCode(signal));
    });
  });
}

function toSignalExitCode(signal: NodeJS.Signals | null): number {
  return signal === "SIGKILL" ? 137 : signal === "SIGINT" ? 130 : 143;
}
