import { once } from "node:events";
import { cpSync, existsSync, globSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { registerHooks } from "node:module";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import { assertPresent } from "../../../base/assert.ts";
import { run } from "../../../deploy/tools/command.ts";
import { until } from "../../cluster/harness/cluster.ts";
import { fixtureDirectory, type Json, type Manifest } from "../fixture.ts";
import { writeNetworkFiles } from "./network-files.ts";
import { OldCluster } from "./old-cluster.ts";
import { type Context, steps } from "./scenario.ts";

/*
 * Writes test/data/releases/COMMIT.tgz with the code of that commit. See docs/internals/releasing.md. The test clusters
 * of the pre-release builds need a tmpfs at /run.
 */

const commit = assertPresent(process.argv[2], "the argument COMMIT");
const recordedPaths = [
  ...["swarm", "nodes", "services", "tasks", "networks", "secrets", "configs"].map((name) => `/${name}`),
  ...["access", "alerts", "audit", "routes", "ingress", "images", "volumes", "standbys", "previews"]
    .concat("backups/targets", "backups/runs", "stacks/shop/revisions", "services/web/history", "services/moved/move")
    .map((name) => `/skein/v1/${name}`),
];

// 984c749 has no setting for the snapshot interval, so its defaults are replaced for one start of the manager.
registerHooks({
  load(url, context, next) {
    const loaded = next(url, context);
    if (!/skein-984c749\w*\/raft\/io\/settings\.ts$/.test(url)) return loaded;
    const source = Buffer.from(loaded.source as Uint8Array) // The cast is safe because every file has a source.
      .toString()
      .replace(/options\.(snapshot|keep)Entries \?\?/g, '$& (process.env["SNAPSHOT_NOW"] ? 1 : undefined) ??');
    return { ...loaded, source };
  },
});

/** Takes a snapshot, and removes the log before it. Unlike the snapshot's rows, the log would not compress. */
async function compactLog(old: OldCluster): Promise<void> {
  const { Raft } = (await old.call("GET /swarm")).Spec;
  const hasSettings = await old.includes("6b3cf54");
  const setRaft = (settings: object) =>
    old.update("/swarm", (spec) => Object.assign(spec.Raft, hasSettings && settings));
  const [firstSegment = ""] = globSync(`${old.directory}/m1/raft/**/*.seg`).sort();
  process.env["SNAPSHOT_NOW"] = "1";
  await old.restartManager();
  await settle(old);
  await until("the log to be compacted", async () => {
    await setRaft({ SnapshotInterval: 1, LogEntriesForSlowFollowers: 1 });
    await settle(old);
    return !existsSync(firstSegment);
  });
  await setRaft(Raft);
  delete process.env["SNAPSHOT_NOW"];
  await old.restartManager();
  await settle(old);
}

/** Waits until the state has not changed for two seconds. */
async function settle(old: OldCluster): Promise<void> {
  let last = { index: 0, seenAt: 0 };
  await until("the cluster to settle", async () => {
    const { index } = old.state;
    if (index !== last.index) last = { index, seenAt: performance.now() };
    return performance.now() - last.seenAt >= 2_000;
  });
}

async function record({ old, webhook, backupKey }: Context): Promise<Manifest> {
  const responses: Record<string, Json> = {};
  for (const path of recordedPaths) {
    const { status, body } = await old.send(`GET ${path}`);
    // The fake engine echoes the requests for which the release has no route.
    if (status === 200 && body.url === undefined) responses[path] = body;
  }
  const { state } = old;
  const rows = Object.fromEntries(state.tableNames.map((table: string) => [table, [...state.all(table)]]));
  const listRunning = ({ containers }: Json): string[] =>
    [...containers.values()].flatMap(({ state, labels }) =>
      state === "running" ? (labels["com.docker.swarm.task.id"] ?? labels["skein.attachment"]) : [],
    );
  const runningTasks = Object.fromEntries([...old.nodes].map(([name, { engine }]) => [name, listRunning(engine)]));
  return { writtenAt: Date.now() as Manifest["writtenAt"], rows, responses, runningTasks, webhook, backupKey };
}

async function write(context: Context, output: string): Promise<void> {
  const { old, backupKey } = context;
  const copy = (name: string): void => {
    const filter = (path: string): boolean => !/\/(task-logs|cache|skein-reserve|skeind\.log|spare[^/]*)$/.test(path);
    cpSync(join(old.directory, name), join(output, name), { recursive: true, filter });
  };
  for (const isInLog of [undefined, true]) {
    if (isInLog) await compactLog(old);
    for (const step of steps) {
      if (step.isInLog !== isInLog || !(await old.includes(step.since))) continue;
      console.log(step.run.name);
      await step.run(context);
    }
  }
  await settle(old);
  if (await old.includes("0495d65")) {
    await old.skein(`swarm backup --recipient ${await identityToRecipient(backupKey)} ${output}/cluster.age`);
    copy("target");
    await settle(old);
  }
  const { index } = old.state;
  writeFileSync(join(output, "manifest.json"), JSON.stringify(await record(context)));
  copy("m1");
  copy("w1");
  if (old.state.index !== index) throw new Error("the cluster state changed while it was copied: try again");
  await old.nodes.get("w2").stop();
  copy("w2");
  await writeNetworkFiles(commit, output);
  await run(["tar", "-C", output, "--sparse", "-czf", `${fixtureDirectory}/${commit}.tgz`, "."]);
}

const receiver = createServer((_request, response) => response.end()).listen(0, "127.83.75.1");
await once(receiver, "listening");
const { address, port } = receiver.address() as AddressInfo; // The cast is safe because this is a TCP server.
const old = await OldCluster.create(commit);
const output = mkdtempSync(join(tmpdir(), "skein-release-"));
try {
  await write({ old, webhook: `http://${address}:${port}/`, backupKey: await generateX25519Identity() }, output);
} finally {
  await old.close();
  receiver.close();
  rmSync(output, { recursive: true });
}
