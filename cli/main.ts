import { setDefaultAutoSelectFamilyAttemptTimeout } from "node:net";
import { addressAttemptTimeoutMs } from "../base/connect-timeout.ts";
import { createTerminal, type Terminal } from "../client/terminal.ts";
import { createApi } from "./api/client.ts";
import { completeCommand } from "./commands.ts";
import { cleanCompileCache } from "./compile-cache.ts";
import { run } from "./run.ts";

/** Entry point of the `skein` CLI. */
const interruptController = new AbortController();
const interruptGracePeriodMs = 500;
let interruptExitCode = 130;
// CI systems cancel a job with SIGTERM. As for Ctrl-C, the command reports what happens to its operation.
for (const [signal, exitCode] of [
  ["SIGINT", 130],
  ["SIGTERM", 143],
] as const) {
  process.once(signal, () => {
    interruptExitCode = exitCode;
    interruptController.abort(new Error("interrupted"));
    setTimeout(() => process.exit(exitCode), interruptGracePeriodMs).unref(); // Exit even if a pending call cannot be aborted.
  });
}

// The shell is blocked until the completion exits, even if the daemon does not respond.
const completionTimeoutMs = 3_000;
if (process.argv[2] === completeCommand) setTimeout(() => process.exit(1), completionTimeoutMs).unref();

cleanCompileCache();
setDefaultAutoSelectFamilyAttemptTimeout(addressAttemptTimeoutMs);
process.exitCode = 1; // This exit code applies if the event loop becomes empty before the command finishes.
const command = run(process.argv.slice(2), {
  connect: (endpoint, outageOptions) => createApi(endpoint, process.env["DOCKER_API_VERSION"], outageOptions),
  terminal: createProcessTerminal(),
  environment: process.env,
  directory: process.cwd(),
  now: Date.now,
  signal: interruptController.signal,
});

// Top-level `await` is unavailable because the CLI is bundled as CommonJS.
void command.then((code) => {
  process.exitCode = code === 130 ? interruptExitCode : code;
});

/**
 * Creates the terminal for this process. Like other Unix tools, the process exits silently on a closed pipe (`| head`).
 */
function createProcessTerminal(): Terminal {
  for (const stream of [process.stdout, process.stderr]) {
    stream.on("error", (error: NodeJS.ErrnoException) => {
      if (error.code === "EPIPE") process.exit(0);
      if (stream === process.stdout) process.stderr.write(`failed to write to standard output: ${error.message}\n`);
      process.exit(1);
    });
  }
  return createTerminal({
    isInteractive: process.stdout.isTTY === true,
    isStderrInteractive: process.stderr.isTTY === true,
    width: process.stdout.columns ?? 120,
    height: process.stdout.rows ?? 40,
    exact: {
      print: (text) => void process.stdout.write(text),
      warn: (text) => void process.stderr.write(text),
    },
  });
}
