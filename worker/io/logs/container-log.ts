import { isEngineError } from "../../../base/docker/error.ts";
import { getErrorMessage } from "../../../base/error.ts";
import { wait } from "../../../base/io/wait.ts";
import { type Engine, type LogLine, type LogRequest, respondsToPing } from "../../engine/engine.ts";
import type { LogOpener } from "./search.ts";

/**
 * The container can be removed between this call and the read. The log then comes from `findArchive`, or is empty, as
 * it would be for a request that arrives after the removal.
 */
export function openContainerLog(
  engine: Engine,
  container: string,
  findArchive: () => Promise<LogOpener | undefined>,
): LogOpener {
  return (request, signal) => readLines(engine, container, { request, signal, findArchive });
}

interface ReadOptions {
  readonly request: LogRequest;
  readonly signal: AbortSignal;
  readonly findArchive: () => Promise<LogOpener | undefined>;
}

/**
 * Reads the container's log, and retries while the engine is slow. If the engine is down, the node's session closes and
 * the leader reports the error to the client. Throws if the engine responds to pings but not to this request. That
 * happens, for example, if the container's volume is on a file server that is down.
 */
async function* readLines(
  engine: Engine,
  container: string,
  { request, signal, findArchive }: ReadOptions,
): AsyncGenerator<readonly LogLine[]> {
  for (let timeoutCount = 0; ; ) {
    let hasStarted = false;
    try {
      for await (const lines of engine.logs(container, request, signal)) {
        hasStarted = true;
        yield lines;
      }
      return;
    } catch (error) {
      if (hasStarted || signal.aborted) throw error;
      if (!isEngineError(error, "away")) {
        if (!(await isRemoved(engine, container, error))) throw error;
        return yield* (await findArchive())?.(request, signal) ?? [];
      }
      if (await respondsToPing(engine)) timeoutCount += 1;
      if (timeoutCount === maxTimeouts) throw error;
    }
    await wait(retryMs, signal);
  }
}

/** The status code is not sufficient, because a missing or disabled log plugin can also cause status 404 or 409. */
async function isRemoved(engine: Engine, container: string, logError: unknown): Promise<boolean> {
  if (getErrorMessage(logError).includes("dead or marked for removal")) return true;
  return await engine.inspect(container).then(
    (status) => status === undefined,
    () => false,
  );
}

const maxTimeouts = 2;
const retryMs = 500;
