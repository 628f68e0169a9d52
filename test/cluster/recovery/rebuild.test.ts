import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { generateX25519Identity } from "age-encryption";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { wait } from "../../../base/io/wait.ts";
import { createApi } from "../../../cli/api/client.ts";
import { type NodeApi, toNodeApi } from "../../../cli/machine/node-api.ts";
import { finishRebuild, type RebuildRequest, restoreState } from "../../../cli/machine/rebuild.ts";
import { readRebuildStatus } from "../../../cli/machine/rebuild-data.ts";
import type { Session } from "../../../cli/machine/session.ts";
import { hasMountNamespaces } from "../../runner/host.ts";
import { until } from "../harness/cluster.ts";
import { StandbyCluster } from "../harness/standby-cluster.ts";

/* The tests run in order. They rebuild a destroyed cluster on new nodes with the same hostnames and addresses. */

describe.runIf(hasMountNamespaces)("the rebuild of a lost cluster", { timeout: 300_000 }, () => {
  const [lost, world] = [new StandbyCluster(), new StandbyCluster()];
  const directory = mkdtempSync(join(tmpdir(), "skein-rebuild-"));
  const [output, loadedDumps] = [[] as string[], [] as string[]];
  const success = { exitCode: 0, messages: "" };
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
    await lost.createService("logs", { "skein.backup.schedule": "off" });
    for (const name of ["w1", "w2"]) await lost.node(name).engine.createVolume("unused", {});
    await lost.run("service create --no-resolve-image --name unused --mount src=unused,dst=/data busybox");
    const dump = { "skein.backup.command": "dump", "skein.backup.restore-command": "load" };
    await lost.createService("members", { ...dump, "skein.primary.tcp": "1", "skein.primary.interval": "100ms" });
    lost.node("w1").engine.onExec = async ({ onOutput }) => {
      await onOutput?.(Buffer.from("all rows"));
      return success;
    };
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
    await lost.run("backup run members");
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
    for (const name of ["m1", "w1", "w2"]) {
      world.node(name).engine.images.add("busybox:latest");
      world.node(name).engine.onExec = async ({ input }) => {
        loadedDumps.push(input === undefined ? "" : await text(input));
        return success;
      };
    }
    await expect(finishRebuild(session, api, { ...request, resumes: true })).rejects.toThrow(
      /not restored:\nlogs\.1: .*"skein volume forget logs_data --node \w+"\nAfter a real loss.*$/,
    );
    expect(readFileSync(world.path("w1", "db_data", "base/orders"), "utf8")).toBe("written after the cluster state");
    expect(await listRunning()).toEqual([]);
  });

  test("starts exempt and unused volumes empty, and loads a dump into a primary that then stops again", async () => {
    expect(output.filter((line) => line.includes("starts empty")).sort()).toEqual([
      expect.stringContaining("cache.1: volume cache_data"),
      expect.stringContaining("unused.1: volume unused"),
    ]);
    expect(loadedDumps).toEqual(["all rows"]);
    await until("the primary to stop", async () => (await world.runningOn("members")).length === 0);
  });

  test("continues when it is repeated, and starts no application in a drill", async () => {
    const [{ NodeID } = expect.unreachable()] = (await readRebuildStatus(api)).LostReplicas;
    await world.run(`volume forget --yes logs_data --node ${NodeID}`);
    await finishRebuild(session, api, request);
    expect(output.filter((line) => /^db.1: .*was restored on w1/.test(line))).toHaveLength(1);
    expect(loadedDumps).toHaveLength(1);
    expect((await world.request("GET", "/nodes")).body).toHaveLength(3);
    for (const name of ["m1", "w1", "w2"])
      expect(world.node(name).engine.calls.filter((call) => /^start (?!members)/.test(call))).toEqual([]);
  });

  test("starts the services that were running once the restore is confirmed", async () => {
    expect(await finishRebuild(session, api, { ...request, resumes: true })).toBeUndefined();
    expect(await listRunning()).toHaveLength(2);
    expect(await world.runningOn("db")).toEqual(["w1"]);
    for (const name of ["cache", "logs", "unused", "members"])
      expect(await world.runningOn(name), name).toHaveLength(1);
    expect(world.leader.view().serviceByName("old")?.spec.Labels).toMatchObject({ "skein.stopped": "true" });
    expect(await api.get("/skein/v1/rebuild")).toMatchObject({ InProgress: false });
  });
});
