import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { EngineError, isEngineError } from "../../../base/docker/error.ts";
import { getErrorMessage } from "../../../base/error.ts";
import type { DockerHttp } from "../../../base/io/docker-client.ts";
import type { Pause } from "../engine.ts";

/**
 * A watchdog script that pauses a container and later unpauses it. The script runs as a separate process, so the
 * container is unpaused even if skeind is killed or hangs. The pause request comes from the script, not from skeind, to
 * guarantee the order of the two requests. A pause request from a dying skeind could arrive after the script's unpause
 * request.
 *
 * The engine can deadlock if a container is frozen while "docker exec" or a health check is starting a process in it.
 * The unpause request then waits for that process, which is frozen too. If a request hangs, the script therefore thaws
 * the container's cgroup directly. runc refuses to resume a thawed container, and the engine would list it as paused
 * forever. So the script then freezes the cgroup again, and repeats the request.
 */
const watchdogScript = `
const fs = require("node:fs");
const [socketPath, id, maxMs, root] = process.argv.slice(1);
const post = (action) => new Promise((resolve) => {
  const fail = (error) => resolve({ status: 0, body: error.message });
  const options = { socketPath, method: "POST", path: "/containers/" + id + "/" + action, agent: false };
  require("node:http").request(options, (response) => {
    let body = "";
    response.on("data", (chunk) => { body += chunk; }).on("error", fail);
    response.on("end", () => resolve({ status: response.statusCode, body }));
  }).on("error", fail).end();
});
const released = new Promise((resolve) => {
  process.stdin.on("end", resolve).on("error", resolve).resume();
  process.stdout.on("error", resolve);
  for (const signal of ["SIGTERM", "SIGINT", "SIGHUP"]) process.on(signal, resolve);
});
const delay = (ms) => new Promise((resolve) => setTimeout(resolve, Math.min(ms, 2 ** 31 - 1)));
const attempt = (work) => { try { return work(); } catch { return undefined; } };
const findFreezer = () => {
  if (!/^[0-9a-f]{64}$/.test(id)) return undefined;
  for (const pid of attempt(() => fs.readdirSync(root + "/proc")) ?? []) {
    const text = attempt(() => fs.readFileSync(root + "/proc/" + pid + "/cgroup", "utf8")) ?? "";
    const find = (prefix) => new RegExp("^" + prefix + "(/.*?" + id + "[^/\\n]*)", "m").exec(text)?.[1];
    const [v1, v2] = [find("[0-9]+:freezer:"), find("0::")];
    if (v1) return { path: "/freezer" + v1 + "/freezer.state", values: ["THAWED", "FROZEN"] };
    if (v2) return { path: v2 + "/cgroup.freeze", values: ["0", "1"] };
  }
};
let freezer;
const setFrozen = (isFrozen) => attempt(() => {
  freezer ??= findFreezer();
  fs.writeFileSync(root + "/sys/fs/cgroup" + freezer.path, freezer.values[Number(isFrozen)], { flag: fs.constants.O_WRONLY | fs.constants.O_TRUNC });
});
const postOrThaw = async (action, timeoutMs) => {
  const reply = post(action);
  for (let ms = timeoutMs; await Promise.race([reply, delay(ms)]) === undefined; ms = 1000) setFrozen(false);
  return await reply;
};
postOrThaw("pause", Math.max(Number(maxMs), 5000)).then(async (reply) => {
  const paused = freezer && reply.status === 204 ? { status: 0, body: "the engine took too long to pause it" } : reply;
  console.log(JSON.stringify(paused));
  if (paused.status >= 400 && paused.status < 500) process.exit(1);
  if (paused.status === 204 && await Promise.race([released.then(() => false), delay(Number(maxMs)).then(() => true)]))
    console.log("expired");
  for (let count = 0; count < 86400; count += 1) {
    let { status, body } = await postOrThaw("unpause", 100);
    if (freezer && /container not paused/.test(body)) {
      setFrozen(true);
      ({ status, body } = await postOrThaw("unpause", 1000));
      if (status !== 204) setFrozen(false);
    }
    if (status === 204 || status === 404 || /is not (paused|running)/.test(body)) break;
    await delay(1000);
  }
  process.exit(0);
});
`;

interface PauseOptions {
  readonly http: DockerHttp;
  readonly socketPath: string;
  /** The directory that contains /proc and /sys. Only tests set it. */
  readonly root?: string;
}

/** See `Engine.pause`. */
export async function pauseContainer(
  { http, socketPath, root = "" }: PauseOptions,
  containerId: string,
  maxMs: number,
): Promise<Pause> {
  const watchdog = spawn(
    process.execPath,
    ["--disable-sigusr1", "-e", watchdogScript, socketPath, containerId, `${maxMs}`, root],
    {
      detached: true,
      env: {},
      stdio: ["pipe", "pipe", "ignore"],
    },
  );
  const exitController = new AbortController();
  const { promise: reply, resolve } = Promise.withResolvers<{ readonly status: number; readonly body: string }>();
  const onExit = (cause: unknown): void => {
    resolve({ status: 0, body: `the pause watchdog exited: ${cause}` });
    exitController.abort();
  };
  watchdog.on("error", onExit).on("close", (code, signal) => onExit(signal ?? code));
  watchdog.stdin.on("error", () => undefined); // Ignore pipe errors, because `onExit` handles the exit of the watchdog.
  let hasExpired = false;
  createInterface(watchdog.stdout).on("line", (line) => {
    if (line !== "expired") return resolve(JSON.parse(line));
    hasExpired = true;
  });
  /** Detaches from the watchdog process. The watchdog keeps trying to unpause the container independently. */
  const detach = (): void => {
    watchdog.stdin.destroy();
    watchdog.stdout.destroy();
    watchdog.unref();
  };
  const timeout = setTimeout(() => resolve({ status: 0, body: "the engine did not respond" }), pauseTimeoutMs);
  const { status, body } = await reply.finally(() => clearTimeout(timeout));
  if (status !== 204) {
    detach();
    const reason = /^\{"message":"(.*)"\}\s*$/.exec(body)?.[1] ?? body;
    throw new EngineError(status >= 400 && status < 500 ? "conflict" : "away", reason);
  }
  return {
    ended: exitController.signal,
    async unpause() {
      // If the request hangs, the watchdog takes over.
      const timer = setTimeout(() => watchdog.stdin.end(), unpauseTimeoutMs);
      try {
        const wasPaused = await unpauseContainer(http, containerId);
        if (!watchdog.stdin.writableEnded && !hasExpired) watchdog.kill("SIGKILL");
        return wasPaused && !hasExpired;
      } catch (error) {
        const wasThawed = watchdog.stdin.writableEnded && /container not paused/.test(getErrorMessage(error));
        if (!wasThawed) throw error;
        return !hasExpired;
      } finally {
        clearTimeout(timer);
        detach();
      }
    },
  };
}

const pauseTimeoutMs = 60_000;
/** A deadlock extends the pause by this time. If the engine is only slow, thawing the cgroup early is harmless. */
const unpauseTimeoutMs = 300;

/** See `Engine.unpause`. */
export async function unpauseContainer(http: DockerHttp, containerId: string): Promise<boolean> {
  try {
    await http.call({ method: "POST", path: `/containers/${containerId}/unpause` });
    return true;
  } catch (error) {
    // Older engines respond with status 500 if the container is not paused.
    const isNotPaused = error instanceof EngineError && /is not (paused|running)/.test(error.message);
    if (isNotPaused || isEngineError(error, "absent")) return false;
    throw error;
  }
}
