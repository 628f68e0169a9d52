import { enableCompileCache, flushCompileCache } from "node:module";
import { setDefaultAutoSelectFamilyAttemptTimeout } from "node:net";
import { dirname, join } from "node:path";
import { addressAttemptTimeoutMs } from "../base/connect-timeout.ts";
import { getErrorMessage } from "../base/error.ts";
import { createDurableDirectory } from "../base/io/durable-directory.ts";
import { wait } from "../base/io/wait.ts";
import { SkeinError } from "../model/shared/error.ts";
import { createLogger, type Logger } from "../node/log.ts";
import { ActivatedSocket } from "./activated-socket.ts";
import { startDnsWatchdog } from "./dns-watchdog.ts";
import { serveError } from "./error-server.ts";
import { findUnknownVariables, parseFlags } from "./flags.ts";
import { configureGarbageCollector } from "./garbage-collector.ts";
import { checkPlatform } from "./install/platform.ts";
import { LogHistory } from "./log-history.ts";
import { pinProgramFiles } from "./program-files.ts";
import type { Daemon } from "./start.ts";

const activatedSocket = new ActivatedSocket(process.env, process.pid);

/** The entry point of `skeind`. The components are created in start.ts. */
async function main(): Promise<void> {
  setDefaultAutoSelectFamilyAttemptTimeout(addressAttemptTimeoutMs);
  const parsedFlags = parseFlags(process.argv.slice(2), process.env);
  if (parsedFlags.kind === "say") {
    process.stdout.write(parsedFlags.text);
    return;
  }
  checkPlatform(process);
  // The entry point is ROOT/daemon/main.ts, or main.cjs in a build.
  const entryPoint = process.argv[1] ?? "";
  const root = dirname(dirname(entryPoint));
  if (parsedFlags.kind === "install-systemd") {
    const { installSystemdUnits } = await import("./install/systemd.ts");
    installSystemdUnits(root, (line) => process.stdout.write(`${line}\n`));
    return;
  }
  const { settings } = parsedFlags;
  const logHistory = new LogHistory(Date.now);
  process.once("exit", () => logHistory.flush());
  const print = (line: string): void => {
    process.stdout.write(line);
    logHistory.add(line);
  };
  const log = createLogger({ level: settings.logLevel, now: Date.now, print });
  for (const variable of findUnknownVariables(process.env))
    log.warn("ignoring unknown environment variable", { variable });
  const onFatalError = (error: unknown): void => exitWithError(log, error);
  process.on("uncaughtException", onFatalError);
  process.on("unhandledRejection", onFatalError);
  configureGarbageCollector();
  if (parsedFlags.kind === "standby-dns") {
    const { serveFallbackDns } = await import("./fallback-dns.ts");
    await serveFallbackDns(settings, log);
    return;
  }
  if (entryPoint.endsWith(".cjs")) pinProgramFiles(root);
  await createDurableDirectory(settings.stateDir);
  // Caches compiled code on disk, which halves the restart time.
  enableCompileCache(join(settings.stateDir, "cache"));
  // These modules are imported dynamically so that they use the compile cache. Static imports would be compiled before
  // the cache is enabled.
  if (parsedFlags.kind === "clear") {
    const { clearHost } = await import("./clear.ts");
    await clearHost(settings, log);
    return;
  }
  startDnsWatchdog(entryPoint, settings, log);
  const daemonPromise = import("./start.ts").then(async ({ startDaemon }) => {
    await (await import("./upgrade-check.ts")).checkUpgrade(settings.stateDir);
    return await startDaemon({ settings, activatedSocket, log, logHistory, onFatal: onFatalError });
  });
  for (const signal of ["SIGTERM", "SIGINT"] as const)
    process.once(signal, () => stop(daemonPromise, log, signal, onFatalError));
  await daemonPromise;
  (await import("./idle-memory.ts")).reduceMemoryWhenIdle();
  // Flushes the compile cache now instead of at exit, because a killed process runs no exit handlers.
  flushCompileCache();
}

const shutdownTimeoutMs = 15_000;

function stop(
  daemonPromise: Promise<Daemon>,
  log: Logger,
  signal: NodeJS.Signals,
  onFatalError: (error: unknown) => void,
): void {
  log.info("stopping", { signal });
  // Limit the shutdown time, so that a hanging component cannot delay the host's shutdown.
  setTimeout(
    () => exitWithError(log, new Error("timed out waiting for components to stop")),
    shutdownTimeoutMs,
  ).unref();
  daemonPromise.then((daemon) => daemon.stop()).then(() => process.exit(0), onFatalError);
}

/**
 * Exits after a fatal error, so that systemd starts a new process. If the process kept running with a failed component,
 * it would appear healthy while only partly working.
 */
function exitWithError(log: Logger, error: unknown): never {
  log.error("skeind is exiting after a fatal error", {
    error: getErrorMessage(error),
    stack: error instanceof Error ? error.stack : undefined,
  });
  process.exit(1);
}

/** How long skeind reports its startup error to clients before it exits and is restarted by systemd. */
const startupErrorReportDurationMs = 5_000;

/**
 * Responds to client requests with the startup error. Clients would otherwise hang, because systemd's socket accepts
 * connections even if skeind is not running.
 */
async function reportStartupError(error: unknown): Promise<void> {
  const socket = activatedSocket.take();
  if (socket === undefined) return;
  const isConfigurationError = error instanceof SkeinError && error.code === "BAD_REQUEST";
  const hint = isConfigurationError
    ? " - correct the setting in /etc/default/skeind, then run: systemctl restart skeind"
    : "";
  await serveError(socket, `skeind failed to start: ${getErrorMessage(error)}${hint}`);
  // After a configuration error, skeind keeps reporting the error instead of exiting, because a restart with the same
  // settings would fail again.
  await (isConfigurationError
    ? new Promise(() => undefined)
    : wait(startupErrorReportDurationMs, new AbortController().signal));
}

main().catch(async (error: unknown) => {
  const text = error instanceof SkeinError ? error.message : error instanceof Error ? error.stack : String(error);
  process.stderr.write(`skeind: ${text}\n`);
  await reportStartupError(error);
  process.exit(1);
});
