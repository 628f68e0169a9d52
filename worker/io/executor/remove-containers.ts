import { isEngineError } from "../../../base/docker/error.ts";
import { getErrorMessage } from "../../../base/error.ts";
import { wait } from "../../../base/io/wait.ts";
import { limits } from "../../../model/shared/limit.ts";
import type { Engine } from "../../engine/engine.ts";
import { getAttachmentTaskId, label } from "../../naming.ts";
import type { Log } from "../log.ts";
import { Semaphore } from "./semaphore.ts";

/**
 * Removes all task containers from this host, with limited concurrency. Standalone containers are kept. Throws if a
 * removal fails.
 */
export async function removeContainers(engine: Engine, log: Log): Promise<void> {
  const managedContainers = await engine.list(label.managed);
  const taskContainers = managedContainers.filter(({ labels }) => getAttachmentTaskId(labels) === undefined);
  log("info", "removing the swarm's containers", { count: taskContainers.length });
  const slots = new Semaphore(limits.workerParallelMax);
  const failures: string[] = [];
  await Promise.all(
    taskContainers.map(({ id }) =>
      slots.run(() => remove(engine, id)).catch((error: unknown) => failures.push(getErrorMessage(error))),
    ),
  );
  if (failures.length > 0) throw new Error(`failed to remove containers: ${failures.join("; ")}`);
}

/**
 * Removes a container, with retries. On a slow disk a removal can exceed the request timeout, and the engine rejects a
 * second removal while the first is in progress.
 */
async function remove(engine: Engine, id: string): Promise<void> {
  const timeout = AbortSignal.timeout(removalTimeoutMs);
  for (;;) {
    try {
      return await engine.remove(id);
    } catch (error) {
      const isRemovalInProgress = isEngineError(error, "away") || isEngineError(error, "conflict");
      if (!isRemovalInProgress || timeout.aborted) throw error;
      await engine.ping(); // This ping throws if the engine does not respond at all.
      await wait(retryMs, timeout).catch(() => undefined); // Ignore the timeout here. After it expires, the loop makes one last attempt and throws the engine's error if that attempt fails.
    }
  }
}

const removalTimeoutMs = 5 * 60_000;
const retryMs = 1_000;
