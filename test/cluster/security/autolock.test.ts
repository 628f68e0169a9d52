import { execFileSync } from "node:child_process";
import { lstatSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { fingerprintUnlockKey } from "../../../manager/ca/io/seal.ts";
import { createState } from "../../../manager/store/state.ts";
import type { Cluster } from "../../../model/cluster/cluster.ts";
import { defaultSwarmSpec } from "../../../model/parse/swarm-spec.ts";
import { Autolock } from "../../../node/autolock/reconciler.ts";
import { createLogger } from "../../../node/log.ts";
import {
  type DiskLock,
  getStatePaths,
  type Identity,
  isLocked,
  type LockedIdentity,
  readIdentity,
  unlockIdentity,
} from "../../../node/state/identity.ts";
import { nameOfKey } from "../../../raft/io/keys.ts";
import { currentUser } from "../../runner/host.ts";
import { freePort, type TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";

/* Covers docker swarm init --autolock, update --autolock, unlock and unlock-key. */

let testCluster: TestCluster;
useTestCluster((fresh) => {
  testCluster = fresh;
});

const service = (name: string) => ({ Name: name, TaskTemplate: { ContainerSpec: { Image: "busybox" } } });
const invalidKey = "swarm could not be unlocked: invalid key provided";
const wrongKey = `SWMKEY-1-${"A".repeat(43)}`;
const locked =
  'Swarm is encrypted and needs to be unlocked before it can be used. Please use "docker swarm unlock" to unlock it.';

/** Returns the contents of all files in a directory, without following symlinks out of it. */
function readAllFiles(directory: string): string {
  const parts = readdirSync(directory).map((name) => {
    const path = join(directory, name);
    const findOnDisk = lstatSync(path, { throwIfNoEntry: false });
    if (findOnDisk?.isDirectory() === true) return readAllFiles(path);
    return findOnDisk?.isFile() === true ? readIfExists(path) : "";
  });
  return parts.join("\n");
}

/** Returns an empty string if the file was just deleted, which happens to old Raft log files. */
function readIfExists(path: string): string {
  try {
    return readFileSync(path, "latin1");
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === "ENOENT") return "";
    throw error;
  }
}

async function update(
  testNode: TestNode,
  { locks, rotates = false }: { readonly locks: boolean; readonly rotates?: boolean },
): Promise<void> {
  const { Version, Spec } = (await testNode.request("GET", "/swarm")).body;
  const path = `/swarm/update?version=${Version.Index}&rotateManagerUnlockKey=${rotates}`;
  const reply = await testNode.request("POST", path, { ...Spec, EncryptionConfig: { AutoLockManagers: locks } });
  expect(reply).toEqual({ status: 200, body: "" });
}

const getUnlockKey = async (testNode: TestNode): Promise<string> =>
  (await testNode.request("GET", "/swarm/unlockkey")).body.UnlockKey;
const unlock = (testNode: TestNode, UnlockKey: string) => testNode.request("POST", "/swarm/unlock", { UnlockKey });

async function joinTwo(first: TestNode): Promise<readonly [TestNode, TestNode]> {
  const { Manager } = (await first.request("GET", "/swarm")).body.JoinTokens;
  const requestBody = { RemoteAddrs: [first.address], JoinToken: Manager };
  const [second, third] = [await testCluster.start("m2"), await testCluster.start("m3")];
  for (const testNode of [second, third])
    expect((await testNode.request("POST", "/swarm/join", requestBody)).status).toBe(200);
  return [second, third];
}

async function serviceNames(testNode: TestNode): Promise<readonly string[]> {
  const { body }: { body: readonly { readonly Spec: { readonly Name: string } }[] } = await testNode.request(
    "GET",
    "/services",
  );
  return body.map(({ Spec }) => Spec.Name).sort();
}

async function readStoredIdentity({ stateDir }: TestNode): Promise<Identity | LockedIdentity> {
  const identity = await readIdentity(stateDir);
  if (identity === undefined) throw new Error("expected the node to be in a swarm");
  return identity;
}

async function readUnlockedIdentity(testNode: TestNode): Promise<Identity> {
  const identity = await readStoredIdentity(testNode);
  if (isLocked(identity)) throw new Error("expected an unlocked identity");
  return identity;
}

/** Resolves when these managers have encrypted their on-disk state with the unlock key. */
async function waitUntilLocked(key: string, testNodes: readonly TestNode[]): Promise<void> {
  for (const testNode of testNodes) {
    await until(`${testNode.name} to be locked with another key`, async () => {
      const identity = await readStoredIdentity(testNode);
      return isLocked(identity) && identity.locked.by === fingerprintUnlockKey(key);
    });
  }
}

/** Returns the strings that occur in the node's state directory, either verbatim or Base64-encoded. */
function found({ stateDir }: TestNode, texts: readonly string[]): readonly string[] {
  const everything = readAllFiles(stateDir);
  return texts.filter((text) => everything.includes(text) || everything.includes(Buffer.from(text).toString("base64")));
}

/** Returns a line from the middle of a PEM block, so that the match does not depend on line endings. */
function getPemLine(pem: string): string {
  return pem.split("\n")[2] ?? "";
}

test("keeps a single manager locked after a restart until it receives the unlock key", async () => {
  const first = await testCluster.start("m1");
  expect((await first.request("POST", "/swarm/init", { AutoLockManagers: true })).status).toBe(200);
  const key = await getUnlockKey(first);
  expect(key).toMatch(/^SWMKEY-1-[\w+/]{43}$/);
  expect((await first.request("POST", "/services/create", service("kept"))).status).toBe(201);
  await first.stop();

  const again = await testCluster.start("m1");
  for (const path of ["/services", "/swarm", "/swarm/unlockkey", "/nodes"]) {
    expect(await again.request("GET", path)).toEqual({ status: 503, body: { message: locked } });
  }
  const { Swarm } = (await again.request("GET", "/info")).body;
  expect(Swarm).toMatchObject({ LocalNodeState: "locked", ControlAvailable: false, Error: locked });
  expect((await again.request("GET", "/skein/v1/status")).body.Node).toMatchObject({ State: "locked", Error: locked });
  expect((await again.request("POST", "/swarm/init", { ForceNewCluster: true })).body.message).toBe(locked);

  expect((await unlock(again, "SWMKEY-1-no")).status).toBe(400);
  expect(await unlock(again, wrongKey)).toEqual({ status: 401, body: { message: invalidKey } });
  expect(await unlock(again, key)).toEqual({ status: 200, body: "" });
  expect(await serviceNames(again)).toEqual(["kept"]);
  expect((await unlock(again, key)).body.message).toBe("swarm is not locked");
});

test("leaves no secrets on disk when autolock is enabled on an existing swarm", async () => {
  const first = await testCluster.start("m1");
  await first.request("POST", "/swarm/init", {});
  const texts = { secret: "the launch codes", config: "the greeting of the day" };
  const ids = new Map<string, string>();
  for (const [kind, text] of Object.entries(texts)) {
    const Data = Buffer.from(text).toString("base64");
    ids.set(kind, (await first.request("POST", `/${kind}s/create`, { Name: kind, Data })).body.ID);
  }
  const File = { Name: "file", ...currentUser, Mode: 0o444 };
  const ContainerSpec = {
    Image: "busybox",
    Env: ["TOKEN=the token in the environment"],
    Configs: [{ ConfigID: ids.get("config"), ConfigName: "config", File }],
  };
  const Secrets = [{ SecretID: ids.get("secret"), SecretName: "secret", File }];
  // Create a service that uses the secret, so that the secret is sent to a node with the task. That task can run only
  // if /run is a tmpfs, but the test does not need it to run.
  const sealed = { Name: "sealed", TaskTemplate: { ContainerSpec: { ...ContainerSpec, Secrets } } };
  await first.request("POST", "/services/create", sealed);
  await first.request("POST", "/services/create", { Name: "web", TaskTemplate: { ContainerSpec } });
  await until("a task to run", async () =>
    (await first.request("GET", "/tasks")).body.some(
      ({ Status }: { Status: { State: string } }) => Status.State === "running",
    ),
  );
  const identity = await readUnlockedIdentity(first);
  const cluster = first.node.presumedLeader()?.manager.view().cluster();
  const { Worker, Manager } = (await first.request("GET", "/swarm")).body.JoinTokens;
  const rootKey = getPemLine(cluster?.rootCa.key ?? "");
  const plaintexts = [texts.config, "the token in the environment", getPemLine(identity.key), identity.raft?.key ?? ""];
  const always = [texts.secret, rootKey, Worker, Manager];
  await until("the worker's state on the disk", async () => found(first, plaintexts).length === plaintexts.length);
  expect(found(first, always)).toEqual([]);

  await update(first, { locks: true });
  const key = await getUnlockKey(first);
  expect(found(first, [...plaintexts, ...always, key])).toEqual([]);
  // The previous Raft key was stored in plaintext. Check that no file is still encrypted with that key.
  const previousKey = Buffer.from(nameOfKey(Buffer.from(identity.raft?.key ?? "", "base64")), "hex").toString("latin1");
  await first.request("POST", "/services/create", service("later"));
  await until("the previous Raft key to be unused", async () => found(first, [previousKey]).length === 0);
  await until("the node to have a new key", async () => {
    const now = await readStoredIdentity(first);
    return isLocked(now) && unlockIdentity(now, key)?.key !== identity.key;
  });
  await first.stop();
  const again = await testCluster.start("m1");
  expect(found(again, [...plaintexts, ...always, key])).toEqual([]);
  await unlock(again, key);
  expect(await serviceNames(again)).toEqual(["later", "sealed", "web"]);
  expect(found(again, [...plaintexts, ...always, key])).toEqual([]);

  await update(again, { locks: false });
  await until("the disk to be open", async () => !isLocked(await readStoredIdentity(again)));
  await again.stop();
  const open = await testCluster.start("m1");
  expect(await serviceNames(open)).toEqual(["later", "sealed", "web"]);
});

test("always accepts the unlock key that was most recently shown to a user", async () => {
  const first = await testCluster.start("m1");
  await first.request("POST", "/swarm/init", {});
  const { nodeId } = first.node.state();
  let known = "";
  /** Checks the on-disk state that a crash at this moment would leave behind. */
  const opens = async (): Promise<boolean> => {
    const identity = await readStoredIdentity(first);
    return (isLocked(identity) ? unlockIdentity(identity, known) : identity)?.nodeId === nodeId;
  };
  for (const rotates of [false, true, true]) {
    await update(first, { locks: true, rotates });
    expect(await opens()).toBe(true);
    known = await getUnlockKey(first);
    expect(isLocked(await readStoredIdentity(first))).toBe(true);
    expect(await opens()).toBe(true);
  }
});

test("does not revert to an older unlock key during log replay", async () => {
  const rowAt = (version: number, unlockKeys: readonly string[]): Cluster => {
    const EncryptionConfig = { AutoLockManagers: unlockKeys.length > 0 };
    const meta = { version, createdAt: 0, updatedAt: 0 };
    const spec = { ...defaultSwarmSpec, EncryptionConfig };
    const [toldUnlockKey = ""] = unlockKeys;
    // The cast is safe, because this test needs no other fields of the cluster record.
    return { meta, spec, unlockKeys, toldUnlockKey } as unknown as Cluster;
  };
  let row = rowAt(7, ["old"]);
  const state = { ...createState(), cluster: () => row, nodes: () => [].values() };
  const changed: DiskLock[] = [];
  const identity = { managers: [], lock: { unlockKeys: ["new", "old"], version: 9 } };
  const member = {
    identity: identity as unknown as Identity, // The cast is safe, because autolock reads no other fields of the identity.
    lockWith: async (lock: DiskLock) => void changed.push(lock),
  };
  const log = createLogger({ level: "error", now: () => 0, print: () => undefined });
  const autolock = new Autolock(member, log, new AbortController().signal);
  for (row of [rowAt(7, ["old"]), rowAt(8, []), rowAt(9, ["new", "old"]), rowAt(10, ["newest", "new", "old"])]) {
    autolock.follow({ state, onCommit: () => () => undefined });
    await autolock.idle();
  }
  expect(changed).toEqual([{ unlockKeys: ["newest", "new", "old"], version: 10 }]);
});

test("accepts both the old and the new unlock key on a manager that missed the key rotation", async () => {
  const first = await testCluster.start("m1");
  await first.request("POST", "/swarm/init", { AutoLockManagers: true });
  const [second, third] = await joinTwo(first);
  const old = await getUnlockKey(third);
  await waitUntilLocked(old, [first, second, third]);
  await third.stop();
  await update(second, { locks: true, rotates: true });
  const rotated = await getUnlockKey(second);
  await waitUntilLocked(rotated, [first, second]);

  const back = await testCluster.start("m3");
  expect((await unlock(back, wrongKey)).body.message).toBe(invalidKey);
  expect(await unlock(back, rotated)).toEqual({ status: 200, body: "" });
  await waitUntilLocked(rotated, [back]);
  expect((await back.request("GET", "/nodes")).body).toHaveLength(3);

  await back.stop();
  await update(first, { locks: true, rotates: true });
  const newest = await getUnlockKey(first);
  const again = await testCluster.start("m3");
  expect(await unlock(again, rotated)).toEqual({ status: 200, body: "" });
  await waitUntilLocked(newest, [again]);
});

test("shows a new unlock key only after all running managers have applied it", async () => {
  const first = await testCluster.start("m1");
  await first.request("POST", "/swarm/init", { AutoLockManagers: true });
  const testNodes = [first, ...(await joinTwo(first))];
  const behind: string[] = [];
  for (let round = 0; round < 3; round += 1) {
    await update(first, { locks: true, rotates: true });
    const name = fingerprintUnlockKey(await getUnlockKey(first));
    // Read the files synchronously, to see the state that a power failure at this moment would leave behind.
    const others = testNodes.filter(({ stateDir }) => !readIfExists(getStatePaths(stateDir).identity).includes(name));
    behind.push(...others.map((testNode) => `${testNode.name} in round ${round}`));
  }
  expect(behind).toEqual([]);
});

test("locks a node's on-disk state only while the node is a manager", async () => {
  const first = await testCluster.start("m1");
  await first.request("POST", "/swarm/init", { AutoLockManagers: true });
  const { Worker } = (await first.request("GET", "/swarm")).body.JoinTokens;
  const other = await testCluster.start("w1");
  await other.request("POST", "/swarm/join", { RemoteAddrs: [first.address], JoinToken: Worker });
  const id = other.node.state().nodeId;
  for (const Role of ["manager", "worker", "manager"]) {
    const { Version, Spec } = (await first.request("GET", `/nodes/${id}`)).body;
    const changed = await first.request("POST", `/nodes/${id}/update?version=${Version.Index}`, { ...Spec, Role });
    expect(changed.status).toBe(200);
    await until(`a ${Role}`, async () => other.node.state().role === Role);
    await until(
      "the disk lock to match the role",
      async () => isLocked(await readStoredIdentity(other)) === (Role === "manager"),
    );
    // The directory is briefly absent while it is being moved.
    const isInMemory = (): boolean | undefined =>
      lstatSync(getStatePaths(other.stateDir).worker, { throwIfNoEntry: false })?.isSymbolicLink();
    await until("the worker directory to move", async () => isInMemory() === (Role === "manager"));
  }
});

test("keeps autolock enabled when `--force-new-cluster` is run on a locked manager", async () => {
  const first = await testCluster.start("m1");
  await first.request("POST", "/swarm/init", {});
  const { Manager } = (await first.request("GET", "/swarm")).body.JoinTokens;
  const second = await testCluster.start("m2");
  await second.request("POST", "/swarm/join", { RemoteAddrs: [first.address], JoinToken: Manager });
  await update(first, { locks: true });
  const key = await getUnlockKey(first);
  await second.stop();
  await first.stop();
  const survivor = await testCluster.start("m1");
  expect((await unlock(survivor, key)).status).toBe(200);
  expect((await survivor.request("POST", "/swarm/init", { ForceNewCluster: true })).status).toBe(200);
  expect(await getUnlockKey(survivor)).toBe(key);
  await waitUntilLocked(key, [survivor]);
  await survivor.stop();
  const again = await testCluster.start("m1");
  expect(again.node.state().local).toBe("locked");
  expect((await unlock(again, key)).status).toBe(200);
  expect((await again.request("GET", "/nodes")).status).toBe(200);
});

test("lets a locked manager leave with `--force`", async () => {
  const first = await testCluster.start("m1");
  await first.request("POST", "/swarm/init", { AutoLockManagers: true });
  await first.request("POST", "/services/create", service("web"));
  await until(
    "the task to run",
    async () => (await first.request("GET", "/tasks")).body[0]?.Status.State === "running",
  );
  await first.stop();
  const again = await testCluster.start("m1");
  expect(await again.request("POST", "/swarm/leave")).toMatchObject({
    status: 503,
    body: { message: expect.stringContaining("Swarm is encrypted and locked") },
  });
  expect(await again.engine.list("skein.managed")).toHaveLength(1);
  expect((await again.request("POST", "/swarm/leave?force=1")).status).toBe(200);
  expect(again.node.state().local).toBe("inactive");
  expect(await again.engine.list("skein.managed")).toEqual([]);
  expect(readdirSync(again.stateDir)).toEqual([]);
  expect((await again.request("POST", "/swarm/init", {})).status).toBe(200);
});

test("enables autolock on state that was written by a version without autolock support", async () => {
  const archive = fileURLToPath(new URL("../../data/state-format-1.tgz", import.meta.url));
  execFileSync("tar", ["-C", testCluster.directory, "-xzf", archive, "./m1"]);
  const { identity: path } = getStatePaths(join(testCluster.directory, "m1"));
  const address = `127.0.0.1:${await freePort()}`;
  const before = JSON.parse(readFileSync(path, "utf8"));
  writeFileSync(path, JSON.stringify({ ...before, listenAddress: address, advertiseAddress: address }));
  const first = await testCluster.start("m1");
  const here = { ForceNewCluster: true, AdvertiseAddr: address, ListenAddr: address };
  expect((await first.request("POST", "/swarm/init", here)).status).toBe(200);
  // Wait for the upgraded worker to connect. Only then does the node's record show that the node supports autolock.
  await until("the node to be ready", async () => {
    const { body }: { body: readonly { readonly Status: { readonly State: string } }[] } = await first.request(
      "GET",
      "/nodes",
    );
    return body.some(({ Status }) => Status.State === "ready");
  });
  await update(first, { locks: true });
  const key = await getUnlockKey(first);
  const names = await serviceNames(first);
  expect(names).toContain("shop_web");
  expect(found(first, [getPemLine(before.key), before.raft.key, "user ann on"])).toEqual([]);
  await first.stop();
  const again = await testCluster.start("m1");
  expect((await unlock(again, key)).status).toBe(200);
  expect(await serviceNames(again)).toEqual(names);
});
