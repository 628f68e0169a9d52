import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { createEngine } from "../../../manager/api/engine/engine.ts";
import { FakeEngine } from "../../../manager/api/test/fake-engine.ts";
import { generateKey } from "../../../manager/ca/io/key.ts";
import { createRequest } from "../../../manager/ca/io/request.ts";
import { callOnce } from "../../../manager/io/rpc/calls.ts";
import { connectChannelSocket } from "../../../manager/io/rpc/channel-socket.ts";
import { createManagerCredentials } from "../../../manager/io/rpc/trust.ts";
import { portForwardChannel } from "../../../model/network/port-forward.ts";
import { engineChannel } from "../../../model/node/channel.ts";
import { asId } from "../../../model/shared/id.ts";
import { isBackend } from "../../../model/task/backends.ts";
import { MemoryCredentials } from "../../../node/autolock/memory-credentials.ts";
import { sendChannelHeader } from "../../../proto/channel-stream.ts";
import { authority } from "../../../proto/rpc.ts";
import { type TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";
import { rotate, startSwarm, trustRoot } from "../harness/rotation.ts";

let cluster: TestCluster;
useTestCluster((fresh) => {
  cluster = fresh;
});

interface LockedCluster {
  readonly leader: TestNode;
  readonly locked: TestNode;
  readonly nodeId: string;
  readonly unlockKey: string;
}

async function createService(via: TestNode, Name: string, nodeId: string): Promise<void> {
  const TaskTemplate = { ContainerSpec: { Image: "busybox" }, Placement: { Constraints: [`node.id==${nodeId}`] } };
  expect((await via.request("POST", "/services/create", { Name, TaskTemplate })).status).toBe(201);
}

const listServiceTasks = ({ node }: TestNode, name: string) =>
  [...(node.appliedRows()?.tasks() ?? [])].filter(({ serviceName }) => serviceName === name);
const getNodeStatus = async (via: TestNode, nodeId: string) =>
  (await via.request("GET", `/nodes/${nodeId}`)).body.Status;

/**
 * Starts three managers. The third manager runs the service `db`. It has been restarted with autolock enabled, so it is
 * locked.
 */
async function lockThirdManager(): Promise<LockedCluster> {
  const [leader, , third] = (await startSwarm(cluster, 3, 0)) as [TestNode, TestNode, TestNode];
  const nodeId = third.node.state().nodeId ?? "";
  await createService(leader, "db", nodeId);
  await until("the task to run", async () => listServiceTasks(leader, "db").some(isBackend));
  const { Version, Spec } = (await leader.request("GET", "/swarm")).body;
  const spec = { ...Spec, EncryptionConfig: { AutoLockManagers: true } };
  await leader.request("POST", `/swarm/update?version=${Version.Index}`, spec);
  const unlockKey = (await leader.request("GET", "/swarm/unlockkey")).body.UnlockKey;
  await third.stop();
  const locked = await cluster.start("m3");
  expect(locked.node.state().local).toBe("locked");
  await until(
    "the locked manager's session",
    async () => (await getNodeStatus(leader, nodeId)).State === "disconnected",
  );
  return { leader, locked, nodeId, unlockKey };
}

test("keeps a locked manager's tasks in the load balancer", async () => {
  const { leader, locked, nodeId, unlockKey } = await lockThirdManager();
  expect((await getNodeStatus(leader, nodeId)).Message).toContain("docker swarm unlock");
  const [task] = listServiceTasks(leader, "db");
  expect(listServiceTasks(leader, "db").filter(isBackend)).toEqual([task]);
  await createService(leader, "later", nodeId);
  expect(listServiceTasks(leader, "later").map(({ status }) => status.state)).toEqual(["pending"]);

  expect((await locked.request("POST", "/swarm/unlock", { UnlockKey: unlockKey })).status).toBe(200);
  await until("the pending task to run", async () => listServiceTasks(leader, "later").some(isBackend));
  expect(listServiceTasks(leader, "db").map(({ id }) => id)).toEqual([task?.id]);
});

test("reaches the containers of a locked manager, which can use no other channel", async () => {
  const { leader, locked, nodeId } = await lockThirdManager();
  const engine = new FakeEngine();
  await engine.listen(locked.engineSocket);
  onTestFinished(() => engine.close());
  const { signal } = new AbortController();
  const remoteEngine = createEngine(() => leader.node.connectToEngine(asId(nodeId)));
  expect((await remoteEngine.get("/containers/db/top", signal)).value).toMatchObject({ url: "/containers/db/top" });

  const request = { kind: portForwardChannel, body: null };
  await expect(leader.node.openChannel(asId(nodeId), request, signal)).rejects.toThrow("does not support");
  const session = assertPresent(locked.node.memory.read("session"), "the session certificate");
  for (const asManager of [false, true]) {
    const header = { to: leader.node.state().nodeId, kind: engineChannel, body: null, asManager };
    await expect(
      sendChannelHeader(connectChannelSocket(leader.address, session), header, signal),
    ).rejects.toMatchObject({ code: "UNAUTHENTICATED" });
  }
});

test("removes a locked manager's task from the load balancer when the task exits", async () => {
  const { leader, locked } = await lockThirdManager();
  locked.engine.exit(`db.1.${listServiceTasks(leader, "db")[0]?.id}`, 1);
  await until("the task to fail", async () => listServiceTasks(leader, "db")[0]?.status.state === "failed");
  expect(listServiceTasks(leader, "db").filter(isBackend)).toEqual([]);
});

test("a locked manager keeps its tasks after a second restart", async () => {
  const { leader, locked, nodeId } = await lockThirdManager();
  await locked.stop();
  await until("the session to end", async () => (await getNodeStatus(leader, nodeId)).State !== "disconnected");
  await cluster.start("m3");
  await until("the next session", async () => (await getNodeStatus(leader, nodeId)).State === "disconnected");
  const root = await trustRoot(leader);
  expect((await rotate(leader)).status).toBe(200);
  await until("the rotation to finish", async () => (await trustRoot(leader)) !== root);
  expect(listServiceTasks(leader, "db").filter(isBackend)).toHaveLength(1);
});

test("does not issue a node certificate to a locked manager", async () => {
  const { leader, locked } = await lockThirdManager();
  const session = locked.node.memory.read("session");
  if (session === undefined) throw new Error("the session certificate is missing");
  const call = {
    address: leader.address,
    credentials: createManagerCredentials(session),
    signal: AbortSignal.timeout(30_000),
  };
  const renewal = { request: createRequest(generateKey()) };
  await expect(callOnce(authority.issue, renewal, call)).rejects.toThrow("a join token or a valid certificate");
  const reissue = { request: createRequest(session.key), expiredCertificate: session.certificate };
  await expect(callOnce(authority.issue, reissue, call)).rejects.toThrow("it is not a node certificate");
});

test("removes containers and keys when a locked manager leaves the swarm", async () => {
  const { locked } = await lockThirdManager();
  expect(await locked.engine.list("skein.managed")).toHaveLength(1);
  expect((await locked.request("POST", "/swarm/leave?force=1")).status).toBe(200);
  expect(await locked.engine.list("skein.managed")).toEqual([]);
  expect(locked.node.memory.read("session")).toBeUndefined();
});

test("does not write keys to a directory that is on a disk instead of in memory", () => {
  // Unlike /tmp, /var/tmp is always on a disk.
  const directory = mkdtempSync("/var/tmp/skein-keys-");
  onTestFinished(() => rmSync(directory, { recursive: true }));
  expect(new MemoryCredentials(directory).write("session", { certificate: "c", key: "k", root: "r" })).toBe(false);
  expect(readdirSync(directory)).toEqual([]);
});
