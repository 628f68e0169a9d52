import { execFileSync, spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { mkdirSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { afterEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { Manager } from "../../../manager/io/manager.ts";
import { findProblems } from "../../../manager/problems/problem.ts";
import { type TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";

/* Each node's state directory is on a small file system that the tests fill up. Mounting requires root. */

let cluster: TestCluster;
const mounts: string[] = [];
// Register this hook first, so that it runs last, after the nodes have stopped. The mounts need their own cleanup,
// because they are outside the test cluster's directory.
afterEach(() => {
  for (const mount of mounts.splice(0)) {
    execFileSync("umount", ["--lazy", mount]);
    rmSync(mount, { recursive: true });
  }
});
useTestCluster((fresh) => {
  cluster = fresh;
});

describe("a full disk", () => {
  test("all managers report that a follower's disk is full, until space is freed", async () => {
    const [m1, m2, m3] = await threeManagers();
    fill(m3);
    await writeUntil(m1, () => m3.node.state().isDiskFull === true);
    expect((await createConfig(m1, "late")).status).toBe(201);
    await until("the report", async () => (await inspect(m1, m3)).Status.Message?.includes("quorum"));

    for (const manager of [m1, m2, m3]) {
      expect(await inspect(manager, m3)).toMatchObject({
        Status: { State: "ready", Message: expect.stringContaining(`left in ${m3.stateDir}`) },
        ManagerStatus: { Reachability: "unreachable" },
      });
      expect((await manager.request("GET", "/info")).body.Swarm.Warnings.join()).toContain(m3.stateDir);
      expect((await manager.request("GET", "/configs/late")).status).toBe(200);
    }
    expect((await m3.request("GET", "/info")).body.Swarm.Error).toContain(`${m3.stateDir}/raft`);
    expect((await m3.request("GET", "/skein/v1/live")).body.message).toContain("out of date");
    expect((await m1.request("GET", `/skein/v1/nodes/${getNodeId(m2)}/outage`)).body).toMatchObject({
      KeepsMajority: false,
      UnhealthyManagers: [expect.stringContaining(m3.stateDir)],
    });
    expect((await demote(m1, m2)).body.message).toContain("loss of quorum");
    expect((await m2.request("POST", "/swarm/leave")).body.message).toContain("leaves 1 managers out of 3");
    expect(problemIds(m2)).toEqual(expect.arrayContaining([`disk-full/${getNodeId(m3)}`, "quorum"]));
    expect((await m1.request("POST", "/skein/v1/doctor")).body.Findings).toContainEqual(
      expect.objectContaining({ Check: "node", Severity: "error", Cause: expect.stringContaining(m3.stateDir) }),
    );

    free(m3);
    await untilHealthy(m1, m3);
    expect((await m1.request("GET", `/skein/v1/nodes/${getNodeId(m2)}/outage`)).body.KeepsMajority).toBe(true);
    expect(problemIds(m1)).not.toContain("quorum");
  });

  test("a leader with a full disk transfers leadership and can then be demoted", async () => {
    const [m1, m2] = await threeManagers();
    fill(m1);
    await writeUntil(m2, () => m1.node.state().isDiskFull === true);
    expect((await createConfig(m1, "forwarded")).status).toBe(201);
    expect(m1.node.isLeader).toBe(false);
    await until("the report", async () => (await inspect(m2, m1)).Status.Message?.includes("quorum"));
    expect((await demote(m2, m1)).status).toBe(200);
    await until("the removal", async () => (await inspect(m2, m1)).ManagerStatus === undefined);
    free(m1);
    await until("a worker", async () => m1.node.state().role === "worker");
    await until("no message", async () => (await inspect(m2, m1)).Status.Message === undefined);
  });

  test("a single manager loses no writes, and still reports that its disk is full after a restart", async () => {
    const m1 = await startFirstManager();
    fill(m1);
    const { acknowledged, refusal } = await writeUntilRejected(m1);
    expect(refusal).toContain(`no space left for the Raft log in ${m1.stateDir}/raft`);
    expect((await m1.request("GET", "/configs")).body.message).toContain(m1.stateDir);

    const restarted = await restartWithFullDisk(m1);
    expect((await restarted.request("GET", "/configs")).body.message).toContain(m1.stateDir);
    expect((await restarted.request("GET", "/info")).body.Warnings.join()).toContain(m1.stateDir);
    free(m1);
    await until("a leader", async () => restarted.node.isLeader);
    for (const name of acknowledged) expect((await restarted.request("GET", `/configs/${name}`)).status).toBe(200);
  });

  test("writes fail immediately when two of three managers have full disks", async () => {
    const [m1, m2, m3] = await threeManagers();
    for (const testNode of [m2, m3]) fill(testNode);
    await writeUntilRejected(m1);
    for (const manager of [m1, m2]) {
      const { status, body } = await createConfig(manager, "refused");
      expect(status).toBe(503);
      for (const { stateDir } of [m2, m3]) expect(body.message).toContain(`${stateDir}/raft`);
      expect((await inspect(manager, m3)).ManagerStatus.Reachability).toBe("unreachable");
    }
    free(m2);
    await until("a change", async () => (await createConfig(m1, "accepted")).status === 201);
    expect((await m1.request("GET", "/configs/refused")).status).toBe(404);
  });

  test("when two managers have full disks, the third manager reports both of those managers", async () => {
    const [m1, m2, m3] = await threeManagers();
    const full = [await restartWithFullDisk(m2), await restartWithFullDisk(m1)];
    await until("both disks in the error", async () => {
      const { message = "" } = (await m3.request("GET", "/nodes")).body;
      return full.every(({ stateDir }) => message.includes(stateDir));
    });
    for (const testNode of full) free(testNode);
    await until("a change", async () => (await createConfig(m3, "accepted")).status === 201);
  });

  test("a follower that restarts with a full disk still forwards requests", async () => {
    const [m1, , before] = await threeManagers();
    const m3 = await restartWithFullDisk(before);
    expect((await createConfig(m1, "late")).status).toBe(201);
    expect((await m3.request("GET", "/configs/late")).status).toBe(200);
    await until("the report", async () => (await inspect(m1, m3)).Status.Message?.includes("quorum"));
    free(m3);
    await untilHealthy(m1, m3);
  });

  test("a follower with a full disk starts although it has received entries that it cannot save", async () => {
    const [m1, , m3] = await threeManagers();
    await m3.stop();
    fill(m3);
    expect((await createConfig(m1, "missed")).status).toBe(201);
    const { Version } = (await m1.request("GET", "/configs/missed")).body;
    const { readMemoryOnlyItems } = Manager.prototype;
    const spy = vi.spyOn(Manager.prototype, "readMemoryOnlyItems").mockImplementation(async function (this: Manager) {
      await until("the missed entry", async () => this.raft.status().commitIndex >= Version.Index);
      return await readMemoryOnlyItems.call(this);
    });
    onTestFinished(() => spy.mockRestore());
    const restarted = await cluster.start(m3.name);
    expect(spy).toHaveBeenCalledOnce();
    expect((await restarted.request("GET", "/configs/missed")).status).toBe(200);
  });

  test("a worker with a full disk keeps its tasks running, and gets a task that no other node can run", async () => {
    const m1 = await startFirstManager();
    const w1 = await joinNode(m1, "w1", "Worker");
    const Placement = { Constraints: [`node.id==${getNodeId(w1)}`] };
    const create = (Name: string) =>
      m1.request("POST", "/services/create", {
        Name,
        TaskTemplate: { ContainerSpec: { Image: "busybox" }, Placement },
      });
    const statusOf = async (name: string) =>
      (await m1.request("GET", `/tasks?filters=${encodeURIComponent(JSON.stringify({ service: [name] }))}`)).body[0]
        .Status;
    await create("old");
    await until("the old task", async () => (await statusOf("old")).State === "running");
    fill(w1);
    await until("the report", async () => (await inspect(m1, w1)).Status.Message?.includes(w1.stateDir));
    await create("new");
    await until("the new task", async () => (await statusOf("new")).State === "running");
    expect(JSON.stringify((await m1.request("GET", "/skein/v1/services/new/explain")).body)).toContain(w1.stateDir);
    expect((await statusOf("old")).State).toBe("running");
  });

  test("makes `swarm init` and `swarm join` fail with an error that names the directory", async () => {
    const m1 = await startFirstManager();
    const m2 = await startOnSmallDisk("m2");
    fill(m2);
    expect((await m2.request("POST", "/swarm/init", {})).body.message).toContain(m2.stateDir);
    expect((await requestJoin(m1, m2, "Manager")).body.message).toContain(m2.stateDir);
    expect((await createConfig(m1, "accepted")).status).toBe(201);
  });
});

async function startOnSmallDisk(name: string): Promise<TestNode> {
  const mount = `${cluster.directory}-${name}`;
  mkdirSync(mount);
  execFileSync("mount", ["-t", "tmpfs", "-o", "size=100m", "tmpfs", mount]);
  mounts.push(mount);
  symlinkSync(mount, join(cluster.directory, name));
  return await cluster.start(name);
}

function fill({ stateDir }: TestNode): void {
  spawnSync("dd", ["if=/dev/zero", `of=${stateDir}/filler`, "bs=1M", "oflag=append", "conv=notrunc"]);
}

function free({ stateDir }: TestNode): void {
  rmSync(join(stateDir, "filler"));
}

/**
 * Stops the node, fills its disk and starts the node again. The disk is filled only after the node has stopped, because
 * a stopping node frees the space of its preallocated Raft log segment.
 */
async function restartWithFullDisk(testNode: TestNode): Promise<TestNode> {
  await testNode.stop();
  fill(testNode);
  return await cluster.start(testNode.name);
}

async function startFirstManager(): Promise<TestNode> {
  const first = await startOnSmallDisk("m1");
  expect((await first.request("POST", "/swarm/init", {})).status).toBe(200);
  return first;
}

async function threeManagers(): Promise<readonly [TestNode, TestNode, TestNode]> {
  const first = await startFirstManager();
  return [first, await joinNode(first, "m2", "Manager"), await joinNode(first, "m3", "Manager")];
}

async function joinNode(first: TestNode, name: string, role: "Manager" | "Worker"): Promise<TestNode> {
  const testNode = await startOnSmallDisk(name);
  expect((await requestJoin(first, testNode, role)).status).toBe(200);
  await until("a ready node", async () => (await inspect(first, testNode)).Status.State === "ready");
  return testNode;
}

async function requestJoin(first: TestNode, testNode: TestNode, role: "Manager" | "Worker") {
  const { JoinTokens } = (await first.request("GET", "/swarm")).body;
  return await testNode.request("POST", "/swarm/join", { RemoteAddrs: [first.address], JoinToken: JoinTokens[role] });
}

function getNodeId(testNode: TestNode): string {
  return testNode.node.state().nodeId ?? "";
}

async function inspect(manager: TestNode, testNode: TestNode) {
  return (await manager.request("GET", `/nodes/${getNodeId(testNode)}`)).body;
}

async function demote(manager: TestNode, testNode: TestNode) {
  const { ID, Version, Spec } = await inspect(manager, testNode);
  return await manager.request("POST", `/nodes/${ID}/update?version=${Version.Index}`, { ...Spec, Role: "worker" });
}

function problemIds({ node }: TestNode): readonly string[] {
  return findProblems(assertPresent(node.appliedRows(), "a manager's rows"), Date.now()).map(({ id }) => id);
}

async function untilHealthy(manager: TestNode, testNode: TestNode): Promise<void> {
  await until("a healthy manager", async () => {
    const { Status, ManagerStatus } = await inspect(manager, testNode);
    return Status.Message === undefined && ManagerStatus.Reachability === "reachable";
  });
}

function createConfig(testNode: TestNode, Name: string, bytes = 10) {
  return testNode.request("POST", "/configs/create", { Name, Data: randomBytes(bytes).toString("base64") });
}

/** The Raft log has preallocated up to 16 MB. These writes are large enough to exhaust that space. */
const large = { count: 60, bytes: 400_000 } as const;

async function writeUntil(testNode: TestNode, isDone: () => boolean): Promise<void> {
  for (let at = 0; at < large.count && !isDone(); at += 1) await createConfig(testNode, `large-${at}`, large.bytes);
  await until("a full log", async () => isDone());
}

async function writeUntilRejected(testNode: TestNode): Promise<{ acknowledged: readonly string[]; refusal: string }> {
  const acknowledged: string[] = [];
  for (let at = 0; at < large.count; at += 1) {
    const { status, body } = await createConfig(testNode, `large-${at}`, large.bytes);
    if (status !== 201) return { acknowledged, refusal: body.message };
    acknowledged.push(`large-${at}`);
  }
  throw new Error("every write was accepted");
}
