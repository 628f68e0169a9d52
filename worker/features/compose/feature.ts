import { KeyedQueue } from "../../../base/io/keyed-queue.ts";
import {
  cleanUpQuery,
  composeProjectsQuery,
  composeTakeoverQuery,
  composeVolumesQuery,
  listeningPortsQuery,
} from "../../../model/parse/node-queries.ts";
import type { FeatureHost, WorkerFeature } from "../../io/feature.ts";
import { findUsedPorts } from "../../io/host/used-ports.ts";
import { ComposeWriterWatcher } from "./writer-watcher.ts";

/** Serves the moves from Docker Compose to a stack, and back. */
export function createComposeFeature(host: FeatureHost): WorkerFeature {
  const { engine, signal } = host;
  const queue = new KeyedQueue();
  const writers = new ComposeWriterWatcher(host);
  return {
    topics: {
      ...composeProjectsQuery.handle(() => engine.compose.listProjects()),
      ...composeVolumesQuery.handle((keys) => engine.compose.listUnusedVolumes(keys)),
      ...composeTakeoverQuery.handle((operation) => {
        const run = async (): Promise<readonly string[]> =>
          (await import("./takeover.ts")).runOperation(host, operation);
        // The leader may have stopped waiting for an operation. An undo must follow a slow stop, but not a slow pull.
        return operation.kind === "prepare" ? run() : queue.run(operation.project.name, signal, run);
      }),
      ...listeningPortsQuery.handle(async (ports) => {
        const used = new Set(await findUsedPorts(ports.map((port) => `${port}/tcp`)));
        const listening = ports.filter((port) => used.has(`${port}/tcp`));
        host.updateDescription({ listening });
        return listening;
      }),
      ...cleanUpQuery.handle(() => host.cleanUp()),
    },
    onSynced() {
      writers.ensureWatching();
      writers.scan();
    },
    async stop() {
      await Promise.all([queue.idle(), writers.idle()]);
    },
  };
}
