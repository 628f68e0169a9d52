import { rmSync } from "node:fs";
import { getErrorMessage } from "../base/error.ts";
import { wait } from "../base/io/wait.ts";
import { getMemoryKeys } from "../node/autolock/wireguard-keys.ts";
import type { Logger } from "../node/log.ts";
import { getStatePaths } from "../node/state/identity.ts";
import { getMemoryDirectory } from "../node/state/memory-directory.ts";
import { createDataPlane } from "../overlay-net/io/data-plane.ts";
import { DockerEngine } from "../worker/engine/docker/client.ts";
import { removeContainers } from "../worker/io/executor/remove-containers.ts";
import type { Settings } from "./flags.ts";
import { createProxyLoader, removeProxy } from "./proxy.ts";

/** How long to wait for a starting engine to respond. */
const engineTimeoutMs = 30_000;
const retryDelayMs = 500;

/**
 * Implements `skeind --clear`. Removes the swarm's containers, proxy, networks and firewall rules, so that the engine
 * works without skeind. The node's identity and assignments stay on disk. If the engine fails to remove an object, this
 * function removes the remaining objects and then throws.
 */
export async function clearHost({ stateDir, pluginDir, engineSocket, socket }: Settings, log: Logger): Promise<void> {
  const warn = (message: string, error?: unknown): void => {
    log.warn(message, error === undefined ? {} : { error: getErrorMessage(error) });
  };
  const options = {
    stateDir: getStatePaths(stateDir).network,
    memoryKeys: getMemoryKeys(stateDir),
    pluginDir,
    log: warn,
  };
  await removeProxy(stateDir, createProxyLoader(socket, log));
  const dataplane = createDataPlane({ ...options, engineSocket });
  // Start the network driver first. The engine calls the driver at startup, and each time it removes a network.
  await dataplane.start();
  const engine = new DockerEngine(engineSocket);
  try {
    await waitForEngine(engine);
    await removeContainers(engine, (level, text, details) => log.write(level, text, details));
    await dataplane.teardown();
  } catch (error) {
    await dataplane.stop();
    await createDataPlane(options).teardown();
    throw error;
  } finally {
    engine.close();
    rmSync(getMemoryDirectory(stateDir, "secrets"), { recursive: true, force: true });
  }
}

async function waitForEngine(engine: DockerEngine): Promise<void> {
  const timeout = AbortSignal.timeout(engineTimeoutMs);
  for (;;) {
    try {
      return await engine.ping();
    } catch (error) {
      if (timeout.aborted) throw error;
      await wait(retryDelayMs, timeout).catch(() => undefined); // Ignore the timeout error, so that the loop sends one last ping. If that ping fails, it throws the engine's own error.
    }
  }
}
