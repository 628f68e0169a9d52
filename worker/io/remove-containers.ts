import { isEngineError } from "../../base/docker/error.ts";
import { getErrorMessage } from "../../base/error.ts";
import { wait } from "../../base/io/wait.ts";
import { limits } from "../../base/limit.ts";
import type { Engine } from "../engine/engine.ts";
import { attachmentIn, label } from "../naming.ts";
import type { Log } from "./log.ts";
import { Slots } from "./slots.ts";

/**
 * Removes all task containers from this host, with limited concurrency. Standalone containers are kept. Throws if a
 * removal fails.
 */
export async function removeContainers(engine: Engine, log: Log): Promise<void> {
  const made = await engine.list(label.managed);
  const ours = made.filter(({ labels }) => attachmentIn(labels) === undefined);
  log("info", "removing the swarm's containers", { count: ours.length });
  const slots = new Slots(limits.workerParallelMax);
  const failures: string[] = [];
  await Promise.all(
    ours.map(({ id }) =>
      slots.run(() => remove(engine, id)).catch((error: unknown) => failures.push(getErrorMessage(error))),
    ),
  );
  if (failures.length > 0) throw new Error(`failed to remove containers: ${failures.join("; ")}`);
}

/**
 * Retries, because on a slow disk a removal can exceed the request timeout. The engine rejects a second removal while
 * the first is in progress.
 */
async function remove(engine: Engine, id: string): Promise<void> {
  const patience = AbortSignal.timeout(removalMsMax);
  for (;;) {
    try {
      return await engine.remove(id);
    } catch (error) {
      const isUnderWay = isEngineError(error, "away") || isEngineError(error, "conflict");
      if (!isUnderWay || patience.aborted) throw error;
      await engine.ping(); // Throws if the engine is completely unresponsive.
      await wait(retryMs, patience).catch(() => undefined); // On timeout, the last attempt throws its own error.
    }
  }
}

const removalMsMax = 5 * 60_000;
const retryMs = 1_000;
