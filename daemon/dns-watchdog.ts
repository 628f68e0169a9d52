import { spawn } from "node:child_process";
import type { Socket } from "node:net";
import { resolve } from "node:path";
import type { Logger } from "../node/log.ts";
import type { Settings } from "./flags.ts";

/** Set for a standby resolver that the watchdog has started. A flag would fail after a downgrade. */
export const watchdogVariable = "SKEIN_WATCHDOG_STATE_DIR";

/**
 * `read` returns when skeind exits, however it exits. The delay leaves the CPU to a skeind that restarts at once, and is
 * shorter than the tasks' DNS timeout. The paths are not arguments, so that a search for skeind does not find the shell.
 */
const script = `read -r _; sleep 2; [ -d "$${watchdogVariable}" ] &&
  exec "$SKEIN_WATCHDOG_NODE" --disable-sigusr1 "$SKEIN_WATCHDOG_PROGRAM" --standby-dns \
  --state-dir "$${watchdogVariable}" --plugin-dir "$SKEIN_WATCHDOG_PLUGIN_DIR"`;

/**
 * Starts a shell that becomes the standby DNS resolver when this process exits. A waiting shell needs almost no memory,
 * and works with any init system. Call this before any kernel socket is opened, because the shell could inherit it.
 */
export function startDnsWatchdog(entryPoint: string, { stateDir, pluginDir }: Settings, log: Logger): void {
  const env = {
    PATH: process.env["PATH"],
    SKEIN_WATCHDOG_NODE: process.execPath,
    SKEIN_WATCHDOG_PROGRAM: entryPoint,
    SKEIN_WATCHDOG_PLUGIN_DIR: pluginDir,
    [watchdogVariable]: resolve(stateDir),
  };
  const shell = spawn("/bin/sh", ["-c", script], {
    env,
    cwd: "/",
    detached: true,
    stdio: ["pipe", "ignore", "ignore"],
  });
  shell.on("error", ({ message }) => log.warn("failed to start the DNS watchdog", { error: message })).unref();
  (shell.stdin as Socket).unref(); // The pipe to a child process is a socket.
}
