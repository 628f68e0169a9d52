import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { generateX25519Identity } from "age-encryption";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { wait } from "../../../base/io/wait.ts";
import { createApi } from "../../../cli/api/client.ts";
import { type NodeApi, toNodeApi } from "../../../cli/machine/node-api.ts";
import { finishRebuild, type RebuildRequest, restoreState } from "../../../cli/machine/rebuild.ts";
import type { Session } from "../../../cli/machine/session.ts";
import { hasMountNamespaces } from "../../runner/host.ts";
import { until } from "../harness/cluster.ts";
import { StandbyCluster } from "../harness/standby-cluster.ts";

/* The tests run in order. They rebuild a destroyed cluster on new nodes with the same hostnames and addresses. */

describe.runIf(hasMountNamespaces)("the rebuild of a lost cluster", { timeout: 300_000 }, () => {
  const [lost, world] = [new StandbyCluster(), new StandbyCluster()];
  const directory = mkdtempSync(join(tmpdir(), "skein-rebuild-"));
  const output: string[] = [];
  const { signal } = new AbortController();
  const session: Session = {
    now: Date.now,
    signal,
    log: (line) => void output.push(line),
    sleep: (ms) => wait(ms, signal),
  };
  const addresses = { ListenAddr: "", AdvertiseAddr: "" };
  let request: RebuildRequest;
  let api: NodeApi;
  const listRunning = async () => [...(await world.runningOn("db")), ...(await world.runningOn("web"))];

  beforeAll(async () => {
    const Key = await generateX25519Identity();
    request = { target: { URL: directory, Key, Credentials: {} }, backupId: undefined, resumes: false };
    writeFileSync(join(directory, "key"), Key);
    await lost.setUp();
    await lost.run("node promote w1");
    await until("the promotion", async () => (await lost.run("node ls")).includes("Reachable"));
    await lost.run("node update --label-add disk=fast w1");
    await lost.createService("db", { "skein.standby": "24h" });
    await lost.createService("cache", { "skein.backup": "off" });
    await lost.run("service update --no-resolve-image --constraint-add node.labels.disk==fast db");
    for (const name of ["web", "old"]) await lost.run(`service create --no-resolve-image --name ${name} busybox`);
    await lost.run("service stop old");
    await lost.run(`backup target add --allow-local --key-file ${directory}/key nas ${directory}`);
    const isIdle = async () => [...lost.leader.view().unfinishedBackupRuns()].length === 0;
    await until("the first backups", isIdle);
    await lost.run("backup run --cluster --target nas");
    lost.write("db_data", { "base/orders": "written after the cluster state" });
    await until("the first backups", isIdle);
    await lost.run("backup run db");
    await lost.cluster.close();
    world.cluster.inheritAddresses(lost.cluster);
    const { socket: path } = await world.start("m1");
    api = toNodeApi(createApi({ kind: "unix", path, text: path }, undefined, { warn: () => undefined, signal }));
  }, 300_000);
  afterAll(async () => {
    await world.cluster.close();
    rmSync(directory, { recursive: true });
  });

  test("changes nothing when the key, the URL or the backup is wrong", async () => {
    const restore = (changes: Partial<RebuildRequest>) =>
      restoreState(session, api, { ...request, ...changes }, addresses);
    const { target } = request;
    await expect(restore({ target: { ...target, Key: await generateX25519Identity() } })).rejects.toThrow(
      /password|key/,
    );
    await expect(restore({ target: { ...target, URL: `${directory}/services` } })).rejects.toThrow("check the URL");
    await expect(restore({ backupId: "none" })).rejects.toThrow("the newest are");
    expect(world.node("m1").node.state().nodeId).toBeUndefined();
  });

  test("restores the newest data on the node with the same hostname, and names the data without a backup", async () => {
    await restoreState(session, api, request, addresses);
    const { JoinTokens } = (await world.request("GET", "/swarm")).body;
    for (const name of ["w1", "w2"]) {
      const node = await world.start(name);
      await node.request("POST", "/swarm/join", {
        RemoteAddrs: [world.node("m1").address],
        JoinToken: name === "w1" ? JoinTokens.Manager : JoinTokens.Worker,
      });
    }
    for (const name of ["m1", "w1", "w2"]) world.node(name).engine.images.add("busybox:latest");
    await expect(finishRebuild(session, api, { ...request, resumes: true })).rejects.toThrow(
      /not restored:\ncache\.1: .*$/,
    );
    expect(readFileSync(world.path("w1", "db_data", "base/orders"), "utf8")).toBe("written after the cluster state");
    expect(await listRunning()).toEqual([]);
  });

  test("continues when it is repeated, and starts no application in a drill", async () => {
    await world.run("service rm --yes cache");
    await finishRebuild(session, api, request);
    expect(output.filter((line) => line.includes("was restored on w1"))).toHaveLength(1);
    expect((await world.request("GET", "/nodes")).body).toHaveLength(3);
    for (const name of ["m1", "w1", "w2"])
      expect(world.node(name).engine.calls.filter((call) => call.startsWith("start"))).toEqual([]);
  });

  test("starts the services that were running once the restore is confirmed", async () => {
    await finishRebuild(session, api, { ...request, resumes: true });
    await until("the services", async () => (await listRunning()).length === 2);
    expect(await world.runningOn("db")).toEqual(["w1"]);
    expect(world.leader.view().serviceByName("old")?.spec.Labels).toMatchObject({ "skein.stopped": "true" });
    expect(await api.get("/skein/v1/rebuild")).toMatchObject({ InProgress: false });
  });
});
