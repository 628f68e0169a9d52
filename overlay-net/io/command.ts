import { spawn } from "node:child_process";

/** A command exited with a non-zero code. The message includes its stderr. */
export class CommandError extends Error {
  override readonly name = "CommandError";
  readonly stderr: string;
  constructor(argv: readonly string[], code: number | null, stderr: string) {
    super(`${argv.join(" ")}: exit code ${code ?? "none"}: ${stderr.trim().slice(0, 2_000)}`);
    this.stderr = stderr;
  }
}

/** Runs a command with `input` on stdin and returns its stdout. Throws CommandError on a non-zero exit code. */
export function run(argv: readonly string[], input = ""): Promise<string> {
  const [executable = "", ...rest] = argv;
  return new Promise((resolve, reject) => {
    const child = spawn(executable, rest, { stdio: "pipe" });
    let stdout = "";
    let stderr = "";
    child.stdout.setEncoding("utf8").on("data", (text: string) => {
      stdout += text;
    });
    child.stderr.setEncoding("utf8").on("data", (text: string) => {
      stderr += text;
    });
    // Ignore write errors. If the command exits before reading its input, it reports the reason on stderr.
    child.stdin.on("error", () => {});
    child.on("error", reject);
    child.on("close", (code) => (code === 0 ? resolve(stdout) : reject(new CommandError(argv, code, stderr))));
    child.stdin.end(input);
  });
}
