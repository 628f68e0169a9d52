import { spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import type { Writable } from "node:stream";
import { waitCoalesced } from "../base/io/coalesced-wait.ts";
import type { Logger } from "../node/log.ts";
import type { Settings } from "./flags.ts";

/** Set for a fallback resolver that the watchdog has started. A flag would fail after a downgrade. */
export const watchdogVariable = "SKEIN_WATCHDOG_STATE_DIR";
/** Also set if skeind hangs. The resolver then runs until its standard input ends. */
export const hangVariable = "SKEIN_WATCHDOG_HANG";

const heartbeatIntervalMs = 5_000;
const hangTimeoutSeconds = 15;

/**
 * `read` fails when skeind exits, however it exits, and fails with a status above 128 if the heartbeats stop. Only Bash
 * has that timeout. The delay leaves the CPU to a skeind that restarts at once, and is shorter than the tasks' DNS
 * timeout. The paths are not arguments, so that a search for skeind does not find the shell.
 */
const script = `serve() {
  exec "$SKEIN_WATCHDOG_NODE" --disable-sigusr1 "$SKEIN_WATCHDOG_PROGRAM" --standby-dns \
  --state-dir "$${watchdogVariable}" --plugin-dir "$SKEIN_WATCHDOG_PLUGIN_DIR"
}
while :; do
  read -r \${BASH:+-t ${hangTimeoutSeconds}} _ && continue
  [ $? -gt 128 ] || break
  read -r _ | { export ${hangVariable}=1; serve; }
done
sleep 2; [ -d "$${watchdogVariable}" ] && serve`;

/**
 * Starts a shell that runs the fallback DNS resolver when this process exits or hangs. A waiting shell needs almost no
 * memory, and works with any init system. Call this before any kernel socket is opened, because the shell could inherit it.
 */
export function startDnsWatchdog(entryPoint: string, { stateDir, pluginDir }: Settings, log: Logger): void {
  const env = {
    PATH: process.env["PATH"],
    SKEIN_WATCHDOG_NODE: process.execPath,
    SKEIN_WATCHDOG_PROGRAM: entryPoint,
    SKEIN_WATCHDOG_PLUGIN_DIR: pluginDir,
    [watchdogVariable]: resolve(stateDir),
  };
  // Without --norc, Bash reads ~/.bashrc if its standard input is a socket.
  const [program, ...flags] = existsSync("/bin/bash") ? (["/bin/bash", "--norc"] as const) : (["/bin/sh"] as const);
  const shell = spawn(program, [...flags, "-c", script], {
    env,
    cwd: "/",
    detached: true,
    stdio: ["pipe", "ignore", "ignore"],
  });
  shell.on("error", ({ message }) => log.warn("failed to start the DNS watchdog", { error: message })).unref();
  void sendHeartbeats(shell.stdin);
}

async function sendHeartbeats(pipe: Writable): Promise<void> {
  const failure = new AbortController();
  pipe.on("error", () => failure.abort());
  while (!failure.signal.aborted) {
    pipe.write("\n");
    await waitCoalesced(heartbeatIntervalMs, failure.signal).catch(() => undefined); // The wait rejects only when the loop ends.
  }
}
