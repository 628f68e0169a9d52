import { join } from "node:path";
import { realClock, realRandom } from "../../../base/io/real.ts";
import { createContainerKeeper, createWorkerStarter, describeNode } from "../../../daemon/start-worker.ts";
import type { EnrollRequest } from "../../../node/certificates/enroll.ts";
import { createLogger } from "../../../node/log.ts";
import { SwarmNode } from "../../../node/swarm/local-node.ts";
import { noopDataPlane } from "../../../worker/data-plane.ts";
import { MemoryEngine } from "../../../worker/engine/test/memory.ts";
import { benchImage } from "../rest-client.ts";

/** Joins a complete worker node, built like `skeind` but with an in-memory engine. Returns the node's ID. */
export async function joinFullWorker(
  directory: string,
  name: string,
  { remote, token, availability, dataPathAddress }: Omit<EnrollRequest, "signal" | "description">,
): Promise<string> {
  const engine = new MemoryEngine();
  engine.images.add(benchImage);
  const stateDir = join(directory, name);
  const log = createLogger({ level: "error", now: realClock.now, print: (line) => process.stderr.write(line) });
  const onFatal = (error: unknown): void => log.error("worker failed", { name, error });
  const basis = {
    ...{
      stateDir,
      engineSocket: join(directory, `${name}.none`),
      socket: "",
      log,
      clock: realClock,
      random: realRandom,
      onFatal,
    },
    describe: () => describeNode(engine),
  };
  const node = new SwarmNode({
    ...basis,
    startWorker: createWorkerStarter({ ...basis, engine, dataplane: noopDataPlane }),
    keepContainers: createContainerKeeper({ ...basis, engine, dataplane: noopDataPlane }),
    handle: () => Promise.reject(new Error("a worker does not serve clients")),
    defaults: { advertise: `${dataPathAddress}:2377`, dataPath: "", listen: `${dataPathAddress}:2377` },
    cleanUp: () => Promise.resolve(),
  });
  await node.resume();
  const options = { listenAddress: "", advertiseAddress: "", dataPathAddress: "", remoteAddresses: [remote] };
  await node.join({ ...options, token, availability }, AbortSignal.timeout(120_000));
  return node.state().nodeId ?? "";
}
