import { execFileSync } from "node:child_process";
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Assignments } from "../model/task/assignment.ts";
import type { Logger } from "../node/log.ts";
import { getStatePaths, readIdentity } from "../node/state/identity.ts";
import { getPluginSocketPath, startStandbyResolver } from "../overlay-net/io/dns/standby-resolver.ts";
import { StateStore } from "../worker/io/state/store.ts";
import type { Settings } from "./flags.ts";

/**
 * How long a new skeind process may take to restore the data plane. If it took longer, the managers would mark the node
 * as down.
 */
const startupTimeoutMs = 15_000;
/**
 * The standby process exits after this time if skeind is never restarted, for example because the installation failed.
 */
const maxLifetimeMs = 300_000;
/**
 * How long to wait for pending queries before exiting. The time is long enough for an external nameserver to answer a
 * forwarded query.
 */
const drainTimeoutMs = 4_000;
const pollMs = 250;

/**
 * Implements `skeind --standby-dns`. While skeind is being restarted, this process answers the DNS queries of running
 * tasks, using the worker's saved state. It does not modify the state directory.
 */
export async function serveStandbyDns({ stateDir, pluginDir }: Settings, log: Logger): Promise<void> {
  const paths = getStatePaths(stateDir);
  const identity = await readIdentity(stateDir);
  const loadAssignments = async (): Promise<Assignments> =>
    identity === undefined ? new Map() : (await new StateStore(paths.worker, identity.nodeId).load()).assignments;
  const pluginSocket = getPluginSocketPath(pluginDir);
  let socketVersion = getFileVersion(pluginSocket);
  const resolver = await startStandbyResolver(paths.network, await loadAssignments());
  log.info(
    resolver === undefined
      ? "standby DNS resolver is not needed: no task on this node uses it"
      : "standby DNS resolver started",
  );
  if (process.env["NOTIFY_SOCKET"] !== undefined) execFileSync("systemd-notify", ["--ready"]);
  if (resolver === undefined) return;

  const lifetimeDeadline = performance.now() + maxLifetimeMs;
  let end = lifetimeDeadline;
  let stateVersion = "";
  while (performance.now() < end) {
    await sleep(pollMs);
    const currentSocketVersion = getFileVersion(pluginSocket);
    if (currentSocketVersion !== socketVersion && currentSocketVersion !== "")
      end = Math.min(lifetimeDeadline, performance.now() + startupTimeoutMs);
    socketVersion = currentSocketVersion;
    const currentStateVersion = getDirectoryVersion(paths.worker);
    if (currentStateVersion !== stateVersion) resolver.update(await loadAssignments());
    stateVersion = currentStateVersion;
  }
  await resolver.stopRedirecting();
  await sleep(drainTimeoutMs);
  await resolver.close();
  log.info("standby DNS resolver stopped");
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
