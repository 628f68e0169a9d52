import { spawn } from "node:child_process";
import { EngineError, isEngineError } from "../../../base/docker/error.ts";
import type { DockerHttp } from "../../../base/io/docker-client.ts";
import type { Pause } from "../engine.ts";

/**
 * A watchdog script that pauses a container and later unpauses it. The script runs as a separate process, so the
 * container is unpaused even if skeind is killed or hangs. The pause request comes from the script, not from skeind, to
 * guarantee the order of the two requests. A pause request from a dying skeind could arrive after the script's unpause
 * request.
 */
const watchdogScript = `
const [socketPath, id, maxMs] = process.argv.slice(1);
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
post("pause").then(async (paused) => {
  console.log(JSON.stringify(paused));
  if (paused.status >= 400 && paused.status < 500) process.exit(1);
  if (paused.status === 204) await Promise.race([released, delay(Number(maxMs))]);
  for (let attempt = 0; attempt < 86400; attempt += 1) {
    const { status, body } = await post("unpause");
    if (status === 204 || status === 404 || /is not (paused|running)/.test(body)) break;
    await delay(1000);
  }
  process.exit(0);
});
`;

/** See `Engine.pause`. */
export async function pauseContainer(
  { http, socketPath }: { readonly http: DockerHttp; readonly socketPath: string },
  containerId: string,
  maxMs: number,
): Promise<Pause> {
  const watchdog = spawn(
    process.execPath,
    ["--disable-sigusr1", "-e", watchdogScript, socketPath, containerId, `${maxMs}`],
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
  watchdog.stdout.once("data", (line: Buffer) => resolve(JSON.parse(line.toString())));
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
      try {
        const wasPaused = await unpauseContainer(http, containerId);
        watchdog.kill("SIGKILL");
        return wasPaused;
      } finally {
        detach();
      }
    },
  };
}

const pauseTimeoutMs = 60_000;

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
