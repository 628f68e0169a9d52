import { enableCompileCache, flushCompileCache } from "node:module";
import { dirname, join } from "node:path";
import { getErrorMessage, SkeinError } from "../base/error.ts";
import { createDurableDirectory } from "../base/io/durable-directory.ts";
import { wait } from "../base/io/wait.ts";
import { ActivatedSocket } from "./activated-socket.ts";
import { parseFlags, unknownVariables } from "./flags.ts";
import { configureGarbageCollector } from "./garbage-collector.ts";
import { checkPlatform } from "./install/platform.ts";
import { createLogger, type Logger } from "./log.ts";
import { refuseAll } from "./refusal-server.ts";
import type { Daemon } from "./start.ts";

const activatedSocket = new ActivatedSocket(process.env, process.pid);

/** The process `skeind`. Its parts are built in start.ts. */
async function main(): Promise<void> {
  const parsed = parseFlags(process.argv.slice(2), process.env);
  if (parsed.kind === "say") {
    process.stdout.write(parsed.text);
    return;
  }
  checkPlatform(process);
  if (parsed.kind === "install-systemd") {
    const { installSystemdUnits } = await import("./install/systemd.ts");
    // The entry point is ROOT/daemon/main.ts, or main.cjs in a build.
    installSystemdUnits(dirname(dirname(process.argv[1] ?? "")), (line) => process.stdout.write(`${line}\n`));
    return;
  }
  const { settings } = parsed;
  const log = createLogger({ level: settings.logLevel, now: Date.now, print: (line) => process.stdout.write(line) });
  for (const variable of unknownVariables(process.env)) log.warn("there is no such setting", { variable });
  const die = (error: unknown): void => end(log, error);
  process.on("uncaughtException", die);
  process.on("unhandledRejection", die);
  configureGarbageCollector();
  await createDurableDirectory(settings.stateDir);
  // Keeps compiled code on disk, which halves the time of a restart.
  enableCompileCache(join(settings.stateDir, "cache"));
  // Imported only now, because static imports are compiled before the cache is enabled.
  if (parsed.kind === "clear") {
    const { clearMachine } = await import("./clear.ts");
    await clearMachine(settings, log);
    return;
  }
  const starting = import("./start.ts").then(({ startDaemon }) =>
    startDaemon({ settings, activatedSocket, log, onFatal: die }),
  );
  for (const signal of ["SIGTERM", "SIGINT"] as const) process.once(signal, () => stop(starting, log, signal, die));
  await starting;
  (await import("./idle-memory.ts")).reduceMemoryWhenIdle();
  // Written now and not at exit, because a killed process runs no exit handlers.
  flushCompileCache();
}

const stopMs = 15_000;

function stop(starting: Promise<Daemon>, log: Logger, signal: NodeJS.Signals, die: (error: unknown) => void): void {
  log.info("stopping", { signal });
  // A part that does not stop must not delay the machine's shutdown.
  setTimeout(() => end(log, new Error("the parts did not stop in time")), stopMs).unref();
  starting.then((daemon) => daemon.stop()).then(() => process.exit(0), die);
}

/** Ends the process after a fatal error. A process with a dead part would look healthy and do half its work; systemd starts a new one. */
function end(log: Logger, error: unknown): never {
  log.error("skeind ends", { error: getErrorMessage(error), stack: error instanceof Error ? error.stack : undefined });
  process.exit(1);
}

/** How long clients get the reason why skeind does not start, before it tries again. */
const refusalMs = 5_000;

/**
 * Answers clients with the reason why skeind does not start. systemd's socket accepts connections even if no skeind runs, so clients would
 * otherwise wait for ever.
 */
async function explain(error: unknown): Promise<void> {
  const socket = activatedSocket.take();
  if (socket === undefined) return;
  const isSetting = error instanceof SkeinError && error.code === "BAD_REQUEST";
  const remedy = isSetting ? " - correct it in /etc/default/skeind, then: systemctl restart skeind" : "";
  await refuseAll(socket, `skeind does not start: ${getErrorMessage(error)}${remedy}`);
  // Settings are read at the start, so a restart with the same settings would fail again.
  await (isSetting ? new Promise(() => undefined) : wait(refusalMs, new AbortController().signal));
}

main().catch(async (error: unknown) => {
  const text = error instanceof SkeinError ? error.message : error instanceof Error ? error.stack : String(error);
  process.stderr.write(`skeind: ${text}\n`);
  await explain(error);
  process.exit(1);
});
