import { globSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { ignoreMissingFile } from "../../../base/io/missing-file.ts";
import { realClock } from "../../../base/io/real.ts";
import { type Outcome, skein } from "../../../cli/test/session.ts";
import { createApi } from "../../../manager/api/api.ts";
import { FakeEngine } from "../../../manager/api/test/fake-engine.ts";
import type { Caller } from "../../../model/cluster/access.ts";
import type { View } from "../../../model/cluster/view.ts";
import { createLogger } from "../../../node/log.ts";
import { readHeader } from "../../../worker/features/logs/archive-file.ts";
import type { TestCluster, TestNode } from "../harness/cluster.ts";

/** One user of an in-process cluster, who runs the CLI against one manager. */
export interface User {
  readonly socket: string;
  run(line: string): Promise<Outcome>;
  deploy(flags: string): Promise<Outcome>;
}

export async function connect(cluster: TestCluster, { node }: TestNode, caller: Caller): Promise<User> {
  const socket = join(cluster.directory, `${caller.name}.sock`);
  // `stack deploy` requests the engine's system information and network list.
  const engine = new FakeEngine();
  engine.networks = [];
  await engine.listen(`${socket}.engine`);
  const log = createLogger({ level: "debug", now: realClock.now, print: (line) => cluster.note(line.trim()) });
  const api = createApi({ node, engineSocket: `${socket}.engine`, version: "test", log, clock: realClock });
  await api.listen(socket, () => caller);
  onTestFinished(async () => {
    await api.close();
    await engine.close();
  });
  const run = (line: string) => skein(line.split(" "), { host: `unix://${socket}`, directory: cluster.directory });
  return { socket, run, deploy: (flags) => run(`stack deploy --resolve-image never --timeout 0 ${flags}`) };
}

export function writeFile(cluster: TestCluster, name: string, text: string): void {
  writeFileSync(join(cluster.directory, name), text);
}

/** Returns the service of each log archive on the nodes' disks. */
export async function listSavedLogs(nodes: readonly TestNode[]): Promise<readonly string[]> {
  const paths = nodes.flatMap(({ stateDir }) => globSync(`${stateDir}/task-logs/*.gz`));
  const headers = await Promise.all(paths.map((path) => ignoreMissingFile(readHeader(path))));
  return headers.flatMap((header) => header?.serviceName ?? []);
}

export function getState({ node }: TestNode): View {
  return assertPresent(node.appliedRows(), "the manager's state");
}
