import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { realClock, realRandom } from "../../../base/io/real.ts";
import { createContainerKeeper, createWorkerStarter, describeNode } from "../../../daemon/start-worker.ts";
import { type Api, createApi } from "../../../manager/api/api.ts";
import { createLogger } from "../../../node/log.ts";
import { SwarmNode } from "../../../node/swarm/local-node.ts";
import { readSetup, serve } from "../../../raft/bench/ipc.ts";
import { noopDataPlane } from "../../../worker/data-plane.ts";
import { MemoryEngine } from "../../../worker/engine/test/memory.ts";
import { profilerCalls } from "./profiler.ts";

/*
 * Runs one manager of the control plane benchmark in its own process. It is a complete `skeind` with an in-memory
 * engine and no container networking. Its Raft log is on disk.
 */

export interface ManagerSetup {
  readonly directory: string;
  /** The manager's address as "host:port". */
  readonly address: string;
  readonly socket: string;
  /** The log file. If omitted, only errors are logged, to stderr. */
  readonly logFile?: string;
}

export type ManagerCalls = typeof calls;

const setup = readSetup<ManagerSetup>();
const calls = {
  ...profilerCalls,
  /** Resolves once the manager's API is listening. */
  ready: () => serving,
};

const serving = start();
serve(calls);

async function start(): Promise<void> {
  const engine = new MemoryEngine();
  const die = (error: unknown): void => {
    process.stderr.write(`${setup.address}: ${error instanceof Error ? error.stack : String(error)}\n`);
    process.exit(1);
  };
  const stateDir = join(setup.directory, "state");
  const { logFile } = setup;
  const print = (line: string): void =>
    logFile === undefined ? void process.stderr.write(line) : appendFileSync(logFile, line);
  const log = createLogger({ level: logFile === undefined ? "error" : "info", now: realClock.now, print });
  const engineSocket = `${setup.socket}.none`;
  const basis = {
    stateDir,
    engineSocket,
    log,
    clock: realClock,
    random: realRandom,
    onFatal: die,
    describe: () => describeNode(engine),
  };
  const parts: { api?: Api } = {};
  const node = new SwarmNode({
    ...basis,
    startWorker: createWorkerStarter({ ...basis, socket: setup.socket, engine, dataplane: noopDataPlane }),
    keepContainers: createContainerKeeper({ ...basis, engine, dataplane: noopDataPlane }),
    handle: (forwarded, signal) =>
      parts.api?.handle(forwarded, signal) ?? Promise.reject(new Error("the API has not started yet")),
    defaults: { advertise: setup.address, dataPath: "", listen: setup.address },
    cleanUp: () => Promise.resolve(),
  });
  const api = createApi({ node, engineSocket, version: "bench", log, clock: realClock });
  parts.api = api;
  await node.resume();
  await api.listen(setup.socket);
}
