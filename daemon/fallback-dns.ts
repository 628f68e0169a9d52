import { execFileSync } from "node:child_process";
import { existsSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Assignments } from "../model/task/assignment.ts";
import type { Logger } from "../node/log.ts";
import { getStatePaths, readIdentity } from "../node/state/identity.ts";
import {
  getPluginSocketPath,
  isMainResolverListening,
  startFallbackResolver,
} from "../overlay-net/io/dns/fallback-resolver.ts";
import { StateStore } from "../worker/io/state/store.ts";
import { hangVariable, watchdogVariable } from "./dns-watchdog.ts";
import type { Settings } from "./flags.ts";

/**
 * How long a new skeind process may take to restore the data plane. If it took longer, the managers would mark the node
 * as down.
 */
const startupTimeoutMs = 15_000;
/**
 * The fallback process exits after this time if skeind is never restarted, for example because the installation failed.
 */
const maxLifetimeMs = 300_000;
/**
 * How long to wait for pending queries before exiting. The time is long enough for an external nameserver to answer a
 * forwarded query.
 */
const drainTimeoutMs = 4_000;
const pollMs = 250;

/**
 * Implements `skeind --standby-dns`. While skeind is not running, this process answers the DNS queries of running
 * tasks, using the worker's saved state. It does not modify the state directory.
 */
export async function serveFallbackDns({ stateDir, pluginDir }: Settings, log: Logger): Promise<void> {
  if (process.env[watchdogVariable] === undefined) {
    await serve(stateDir, { reason: "upgrade", isNeeded: watchRestart(pluginDir) }, log);
    return;
  }
  if (process.env[hangVariable] !== undefined) {
    const input = process.stdin.resume();
    await serve(stateDir, { reason: "failure", isNeeded: () => !input.readableEnded }, log).finally(() =>
      input.destroy(),
    );
    return;
  }
  // `skeind --clear` removes this directory.
  const isNeeded = (): boolean => existsSync(getStatePaths(stateDir).network) && !isMainResolverListening(pluginDir);
  // If skeind keeps crashing, later fallback processes find the port in use, and exit. This process therefore checks
  // again after it has released the port.
  let hasTasks = true;
  while (hasTasks && isNeeded()) hasTasks = await serve(stateDir, { reason: "failure", isNeeded }, log);
}

/** Returns a function that is true until the running skeind has been replaced, and has had time to start. */
function watchRestart(pluginDir: string): () => boolean {
  const pluginSocket = getPluginSocketPath(pluginDir);
  let socketVersion = getFileVersion(pluginSocket);
  const lifetimeDeadline = performance.now() + maxLifetimeMs;
  let end = lifetimeDeadline;
  return () => {
    const currentSocketVersion = getFileVersion(pluginSocket);
    if (currentSocketVersion !== socketVersion && currentSocketVersion !== "")
      end = Math.min(lifetimeDeadline, performance.now() + startupTimeoutMs);
    socketVersion = currentSocketVersion;
    return performance.now() < end;
  };
}

/** Returns false at once if no task uses the resolver. */
async function serve(
  stateDir: string,
  { reason, isNeeded }: { readonly reason: "upgrade" | "failure"; readonly isNeeded: () => boolean },
  log: Logger,
): Promise<boolean> {
  const paths = getStatePaths(stateDir);
  const identity = await readIdentity(stateDir);
  const loadAssignments = async (): Promise<Assignments> =>
    identity === undefined ? new Map() : (await new StateStore(paths.worker, identity.nodeId).load()).assignments;
  const resolver = await startFallbackResolver(paths.network, await loadAssignments(), reason);
  log.info(
    resolver === undefined
      ? "fallback DNS resolver is not needed: no task on this node uses it"
      : "fallback DNS resolver started",
  );
  if (process.env["NOTIFY_SOCKET"] !== undefined) execFileSync("systemd-notify", ["--ready"]);
  if (resolver === undefined) return false;

  let stateVersion = "";
  while (isNeeded()) {
    await sleep(pollMs);
    const currentStateVersion = getDirectoryVersion(paths.worker);
    if (currentStateVersion !== stateVersion) resolver.update(await loadAssignments());
    stateVersion = currentStateVersion;
  }
  await resolver.stopRedirecting();
  // A host that is being cleared has no tasks, and must be left without nftables tables.
  const drainDeadline = performance.now() + drainTimeoutMs;
  while (performance.now() < drainDeadline && existsSync(paths.network)) await sleep(pollMs);
  await resolver.close();
  log.info("fallback DNS resolver stopped");
  return true;
}

/** Returns a string that changes when the file is replaced or modified. It is empty if the file does not exist. */
function getFileVersion(path: string): string {
  const stats = statSync(path, { throwIfNoEntry: false });
  return stats === undefined ? "" : `${stats.ino}:${stats.ctimeMs}`;
}

function getDirectoryVersion(path: string): string {
  // The directory is removed when the node leaves the swarm.
  const names = getFileVersion(path) === "" ? [] : readdirSync(path);
  return names.map((name) => getFileVersion(join(path, name))).join();
}
