import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { credentials } from "@grpc/grpc-js";
import { assertPresent } from "../../base/assert.ts";
import { Store } from "../../manager/io/store.ts";
import { startRaft } from "../../raft/io/raft-node.ts";
import { TestCluster, until } from "../cluster/harness/cluster.ts";
import { createData, createServices } from "./objects.ts";
import { digestState } from "./state-digest.ts";

/*
 * Writes a test fixture archive to the path in the first argument. The archive contains a manager's state directory
 * with a large snapshot, and a digest of the state.
 *
 * To create test/data/large-snapshot-6b3cf54.tgz, test/aged was copied into a checkout of commit 6b3cf54. This script
 * was run in that checkout under `faketime -f -120d`, so that the node's certificate is also expired.
 */

const world = new TestCluster();
try {
  const manager = await world.start("m1");
  await manager.request("POST", "/swarm/init", { AdvertiseAddr: "127.0.0.1:2377", ListenAddr: "127.0.0.1:2377" });
  await createServices(manager, "old");
  await createData(manager, "configs", "old-config", 400_000);
  await createData(manager, "secrets", "old-secret", 200_000);
  const digest = digestState(assertPresent(manager.node.appliedRows(), "the state"));
  await manager.stop();
  await compact(manager.stateDir);
  writeFileSync(join(world.directory, "digest.txt"), digest.join("\n"));
  execFileSync("tar", [
    "-C",
    world.directory,
    "-czf",
    assertPresent(process.argv[2], "the archive's path"),
    "m1",
    "digest.txt",
  ]);
} finally {
  await world.close();
}

/**
 * Compacts the Raft log to keep the archive small. Compaction is triggered by changing the encryption key, which makes
 * Raft take a snapshot and delete the whole log.
 */
async function compact(stateDir: string): Promise<void> {
  const path = join(stateDir, "identity.json");
  const identity = JSON.parse(readFileSync(path, "utf8"));
  const key = randomBytes(32);
  const raft = await startRaft({
    id: identity.raft.id,
    address: identity.advertiseAddress,
    directory: join(stateDir, "raft"),
    encryptionKey: key,
    olderKeys: [Buffer.from(identity.raft.key, "base64")],
    stateMachine: new Store(),
    channelCredentials: () => credentials.createInsecure(),
    onFatal: (error) => {
      throw error;
    },
  });
  await until("the snapshot", async () => raft.keysInUse().length === 1);
  await raft.stop();
  writeFileSync(path, JSON.stringify({ ...identity, raft: { ...identity.raft, key: key.toString("base64") } }));
}
