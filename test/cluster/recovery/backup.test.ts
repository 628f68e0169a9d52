import { execFile, execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { gunzipSync, gzipSync } from "node:zlib";
import { Encrypter, generateX25519Identity, identityToRecipient } from "age-encryption";
import { expect, onTestFinished, test, vi } from "vitest";
import { realClock } from "../../../base/io/real.ts";
import { skein } from "../../../cli/test/session.ts";
import { hasProgram } from "../../runner/host.ts";
import { type TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";
import { hasLayer, PushClient } from "../images/push-client.ts";

/* Runs the real CLI against real managers and workers: skein swarm backup, restore, reconnect and resume. */

let cluster: TestCluster;
useTestCluster((fresh) => {
  cluster = fresh;
});

const run = (testNode: TestNode, ...words: string[]) =>
  skein(words, { host: `unix://${testNode.socket}`, directory: cluster.directory });
const restore = (testNode: TestNode, file = "swarm.age", keyFile = "key") =>
  run(testNode, "swarm", "restore", "--key-file", keyFile, file);
const path = (name: string): string => join(cluster.directory, name);
const isReady = async (manager: TestNode, node: TestNode): Promise<boolean> =>
  (await manager.request("GET", `/nodes/${node.node.state().nodeId}`)).body.Status?.State === "ready";

async function firstManager(init: object = {}): Promise<TestNode> {
  const manager = await cluster.start("m1");
  expect((await manager.request("POST", "/swarm/init", init)).status).toBe(200);
  return manager;
}

async function joined(manager: TestNode, name: string): Promise<TestNode> {
  const { Manager, Worker } = (await manager.request("GET", "/swarm")).body.JoinTokens;
  const testNode = await cluster.start(name);
  const request = { RemoteAddrs: [manager.address], JoinToken: name.startsWith("m") ? Manager : Worker };
  expect((await testNode.request("POST", "/swarm/join", request)).status).toBe(200);
  await until(`${name} to be ready`, () => isReady(manager, testNode));
  return testNode;
}

/** Writes the backup to swarm.age, and the command's output to the key file. */
async function backUp(manager: TestNode): Promise<void> {
  const { stdout, stderr, exitCode } = await run(manager, "swarm", "backup", "swarm.age");
  expect({ stderr, exitCode }).toEqual({ stderr: "", exitCode: 0 });
  writeFileSync(path("key"), stdout);
}

test("reconnects the existing nodes after a restore at a new address", async () => {
  const first = await firstManager();
  const [second, worker] = [await joined(first, "m2"), await joined(first, "w1")];
  const Placement = { Constraints: [`node.id==${worker.node.state().nodeId}`] };
  await first.request("POST", "/services/create", {
    Name: "web",
    TaskTemplate: { ContainerSpec: { Image: "busybox" }, Placement },
  });
  await until(
    "the task to run",
    async () => (await first.request("GET", "/tasks")).body[0]?.Status.State === "running",
  );
  const services = (await first.request("GET", "/services")).body;
  await backUp(second);
  expect(statSync(path("swarm.age")).mode & 0o777).toBe(0o600);
  expect((await run(first, "audit")).stdout).toContain("swarm backup");
  const late = await joined(first, "w2");

  const restored = await cluster.start("r1");
  const { stdout, exitCode } = await restore(restored);
  expect(exitCode).toBe(0);
  expect(stdout).toContain(`skein swarm reconnect ${restored.address}`);
  expect(stdout).not.toContain("pushed images");
  expect((await restored.request("GET", "/services")).body).toEqual(services);
  expect((await run(restored, "audit")).stdout).toContain("swarm restore");
  const reconnect = (node: TestNode) => run(node, "swarm", "reconnect", restored.address);
  expect((await reconnect(worker)).stderr).toContain("this node's swarm still has a leader");

  await Promise.all([first.stop(), second.stop()]);
  expect((await reconnect(late)).stderr).toContain('run "skein swarm leave --force" and join again');
  expect(await reconnect(worker)).toMatchObject({ exitCode: 0 });
  const previous = await cluster.start("m2");
  expect(await reconnect(previous)).toMatchObject({ exitCode: 0 });
  await until("the previous manager to become a worker", async () => previous.node.state().role === "worker");
  await restored.request("POST", "/services/create", {
    Name: "new",
    TaskTemplate: { ContainerSpec: { Image: "busybox" }, Placement },
  });
  const starts = () => worker.engine.calls.filter((call) => call.startsWith("start"));
  await until("the worker to run the new task", async () => starts().length > 1);
  expect(starts()).toHaveLength(2);
  expect(worker.engine.calls.filter((call) => call.startsWith("stop"))).toEqual([]);
  await joined(restored, "m3");
});

test("reports that a backup lacks the layers of pushed images, and accepts these images again", async () => {
  const first = await firstManager();
  await until("the manager to be ready", () => isReady(first, first));
  const digest = await new PushClient(first.socket).push("app:1", ["base"]);
  await backUp(first);
  const { nodeId } = first.node.state();
  await first.stop();
  const restored = await cluster.start("r1");
  expect((await restore(restored)).stdout).toContain("the layers of pushed images (images: 1)");
  await until("the restored manager to be ready", () => isReady(restored, restored));
  expect((await restored.request("DELETE", `/nodes/${nodeId}?force=true`)).status).toBe(200);
  expect(await new PushClient(restored.socket).push("app:1", ["base"])).toBe(digest);
  expect(hasLayer(restored, "base")).toBe(true);
});

test("reconnects workers automatically when a rebuilt host has the previous manager's address", async () => {
  const first = await firstManager();
  const worker = await joined(first, "w1");
  await backUp(first);
  await first.stop();
  const rebuilt = await cluster.start("r1");
  const addresses = ["--advertise-addr", first.address, "--listen-addr", first.address];
  const { stdout } = await run(rebuilt, "swarm", "restore", "--key-file", "key", ...addresses, "swarm.age");
  expect(stdout).toContain("already have this address and will reconnect automatically");
  expect(stdout).not.toContain("skein node rm"); // The output must not suggest removing a node, even though all nodes in this test have the same hostname.
  const Placement = { Constraints: [`node.id==${worker.node.state().nodeId}`] };
  await rebuilt.request("POST", "/services/create", {
    Name: "web",
    TaskTemplate: { ContainerSpec: { Image: "busybox" }, Placement },
  });
  await until(
    "the task to run",
    async () => (await rebuilt.request("GET", "/tasks")).body[0]?.Status.State === "running",
  );
});

test("counts no task of a lost node as running after a restore", async () => {
  const first = await firstManager();
  const countRunning = async (node: TestNode) =>
    (await node.request("GET", "/services?status=true")).body[0].ServiceStatus.RunningTasks;
  await first.request("POST", "/services/create", {
    Name: "web",
    TaskTemplate: { ContainerSpec: { Image: "busybox" } },
  });
  await until("the task to run", async () => (await countRunning(first)) === 1);
  await backUp(first);
  await first.stop();
  const rebuilt = await cluster.start("r1");
  await run(rebuilt, "swarm", "restore", "--key-file", "key", "--availability", "pause", "swarm.age");
  expect(await countRunning(rebuilt)).toBe(0);
});

test("copies the labels of the previous node with the same hostname to the restored manager", async () => {
  const first = await firstManager();
  const previousId = first.node.state().nodeId ?? "";
  await run(first, "node", "update", "--label-add", "zone=a", previousId);
  await backUp(first);
  await first.stop();
  const rebuilt = await cluster.start("r1");
  expect((await restore(rebuilt)).stdout).toContain(`skein node rm ${previousId}`);
  const { nodeId } = rebuilt.node.state();
  expect(nodeId).not.toBe(previousId);
  expect((await rebuilt.request("GET", `/nodes/${nodeId}`)).body.Spec.Labels).toEqual({ zone: "a" });
});

test("keeps scheduled jobs suspended after a restore until `swarm resume` is run", async () => {
  const first = await firstManager();
  const job = { Name: "mail", Labels: { "skein.schedule": "* * * * *" }, Mode: { ReplicatedJob: {} } };
  const created = await first.request("POST", "/services/create", {
    ...job,
    TaskTemplate: { ContainerSpec: { Image: "busybox" } },
  });
  expect(created.status).toBe(201);
  await backUp(first);
  await first.stop();
  const drill = await cluster.start("r1");
  const { stdout } = await restore(drill);
  expect(stdout).toContain("Scheduled jobs are suspended (mail)");
  expect(stdout).toMatch(/skein service failover.*skein service recover.*skein swarm resume/s);
  const runsAt = (testNode: TestNode) => testNode.node.appliedRows()?.serviceByName("mail")?.runs;
  const due = runsAt(drill)?.due ?? Number.NaN;
  await drill.stop();
  const later = vi.spyOn(realClock, "now").mockImplementation(() => Date.now() + 61_000);
  onTestFinished(() => later.mockRestore());
  const restarted = await cluster.start("r1");
  // Commit a write, and wait for the response. By then, the leader has planned all services.
  expect((await restarted.request("POST", "/configs/create", { Name: "c", Data: "eA==" })).status).toBe(201);
  expect(runsAt(restarted)?.due).toBe(due);
  expect((await restarted.request("GET", "/info")).body.Swarm.Warnings.join()).toContain("skein swarm resume");
  expect((await run(restarted, "swarm", "resume")).stdout).toMatch(
    /^The restore is confirmed.*backups.*\nIf a previous manager returns/,
  );
  await until("the schedule to continue", async () => (runsAt(restarted)?.due ?? 0) > due);
  expect((await run(restarted, "swarm", "resume")).stdout).toContain("Nothing to do");
});

test("locks the restored manager with the unlock key that was valid when the backup was made", async () => {
  const first = await firstManager({ AutoLockManagers: true });
  const { UnlockKey } = (await first.request("GET", "/swarm/unlockkey")).body;
  await backUp(first);
  await first.stop();
  const restored = await cluster.start("r1");
  expect((await restore(restored)).stdout).toContain("Autolock is on");
  expect(readFileSync(join(restored.stateDir, "identity.json"), "utf8")).not.toContain("PRIVATE KEY");
  await restored.stop();
  const locked = await cluster.start("r1");
  expect(locked.node.state().local).toBe("locked");
  expect((await locked.request("POST", "/swarm/unlock", { UnlockKey })).status).toBe(200);
  expect((await locked.request("GET", "/nodes")).body).toHaveLength(2);
});

const withAge = test.runIf(hasProgram("age"));
withAge("writes a backup that every recipient can decrypt with the standard `age` command", async () => {
  const first = await firstManager();
  const recipients = ["a.key", "b.key"].flatMap((name) => {
    execFileSync("age-keygen", ["-o", path(name)], { stdio: "ignore" });
    return ["-r", execFileSync("age-keygen", ["-y", path(name)], { encoding: "utf8" }).trim()];
  });
  expect((await run(first, "swarm", "backup", ...recipients, "swarm.age")).stdout).toBe(
    "Backup written to swarm.age.\n",
  );
  const plaintext = gunzipSync(execFileSync("age", ["-d", "-i", path("a.key"), path("swarm.age")])).toString();
  expect(JSON.parse(plaintext.split("\n")[0] ?? "")).toMatchObject({
    format: 1,
    clusterId: first.node.state().clusterId,
  });
  writeFileSync(path("windows.key"), `\ufeff${readFileSync(path("b.key"), "utf8").replaceAll("\n", "\r\n")}`);
  expect(await restore(await cluster.start("r1"), "swarm.age", "windows.key")).toMatchObject({ exitCode: 0 });
});

test("reads the restore key from standard input, and exits when the restore has finished", async () => {
  await backUp(await firstManager());
  const { socket } = await cluster.start("r1");
  const main = fileURLToPath(new URL("../../../cli/main.ts", import.meta.url));
  // This timeout is shorter than the daemon's keep-alive timeout. The test therefore fails if an idle connection keeps
  // the CLI from exiting.
  const options = { env: { SKEIN_HOST: `unix://${socket}` }, timeout: 60_000 };
  const restoring = promisify(execFile)(process.execPath, [main, "swarm", "restore", path("swarm.age")], options);
  restoring.child.stdin?.end(readFileSync(path("key")));
  expect((await restoring).stdout).toContain("is now the only manager");
});

test("rejects invalid input, reports the cause, and changes nothing", async () => {
  const first = await firstManager();
  for (const Name of ["a", "b", "c"]) {
    await first.request("POST", "/configs/create", { Name, Data: randomBytes(900_000).toString("base64") });
  }
  await backUp(first);
  const good = readFileSync(path("swarm.age"));
  expect((await run(first, "swarm", "backup", "-r", "age1typo", "swarm.age")).stderr).toContain("invalid recipient");
  expect((await run(first, "swarm", "backup", "missing/swarm.age")).stderr).toContain("failed to write");
  expect((await run(first, "swarm", "backup", ".")).stderr).toContain("is not a regular file");
  expect((await first.request("GET", "/skein/v1/backup")).status).toBe(400);
  expect(readFileSync(path("swarm.age")).equals(good)).toBe(true);
  expect(readdirSync(cluster.directory).filter((name) => name.endsWith(".tmp"))).toEqual([]);
  expect((await restore(first)).stderr).toContain("already part of a swarm");

  const target = await cluster.start("r1");
  const otherKey = await generateX25519Identity();
  writeFileSync(path("other.key"), otherKey);
  const encrypter = new Encrypter();
  encrypter.addRecipient(await identityToRecipient(otherKey));
  const encrypted = (text: string) => encrypter.encrypt(gzipSync(text));
  const header = { format: 1, clusterId: "c", index: 5, createdAt: "", skeinVersion: "9.0.0" };
  const flipped = Buffer.from(good);
  flipped.writeUInt8(good.readUInt8(2_000_000) ^ 1, 2_000_000);
  const cases: [Uint8Array, string, string][] = [
    [good, "other.key", "it was encrypted for another key"],
    [good.subarray(0, -1), "key", "damaged or truncated"],
    [good.subarray(0, 60), "key", "damaged or truncated"],
    [flipped, "key", "damaged or truncated"],
    [Buffer.alloc(0), "key", "not a Skein backup"],
    [randomBytes(20_000_000), "key", "not a Skein backup"],
    [await encrypted("some notes\n"), "other.key", "not a Skein backup"],
    [await encrypted(`${JSON.stringify({ ...header, format: 2 })}\n`), "other.key", "upgrade this node to Skein 9.0.0"],
    [await encrypted(`${JSON.stringify(header)}\n`), "other.key", "no valid cluster state"],
    [good, "swarm.age", "contains no backup key"],
    [good, "missing.key", "failed to read --key-file"],
  ];
  for (const [content, keyFile, message] of cases) {
    writeFileSync(path("bad.age"), content);
    expect(await restore(target, "bad.age", keyFile)).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining(message),
    });
    expect(target.node.state().local).toBe("inactive");
    expect(existsSync(join(target.stateDir, "raft"))).toBe(false);
  }
  expect(await restore(target)).toMatchObject({ exitCode: 0 });
});
