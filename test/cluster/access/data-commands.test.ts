import { mkdirSync, readdirSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { realClock } from "../../../base/io/real.ts";
import { skein } from "../../../cli/test/session.ts";
import { type Api, createApi } from "../../../manager/api/api.ts";
import type { Caller } from "../../../model/cluster/access.ts";
import { createLogger } from "../../../node/log.ts";
import { hasMountNamespaces } from "../../runner/host.ts";
import { sendRequest, until } from "../harness/cluster.ts";
import { VolumeCluster } from "../harness/volume-cluster.ts";

const callers = {
  viewer: { name: "viewer", role: "view" },
  owner: { name: "owner", role: "deploy", stacks: ["shop"] },
  deployer: { name: "deployer", role: "deploy" },
  admin: { name: "admin", role: "admin" },
} satisfies Record<string, Caller>;

/* An admin has added the service `guest` to the stack shop, with a volume that is not part of that stack. */

describe.runIf(hasMountNamespaces)("permissions for data commands", () => {
  const world = new VolumeCluster();
  let api: Api;
  const getSocket = (name: string) => `${world.cluster.directory}/${name}.sock`;
  const cli = (name: string, line: string) => skein(line.split(" "), { host: `unix://${getSocket(name)}` });
  const isDenied = async (name: string, line: string) => {
    const { exitCode, stderr } = await cli(name, line);
    expect(stderr).not.toMatch(/unknown flag|Usage:/);
    // Version 0.2.0 permits this dry run for every role, so it only warns.
    const onlyWarns = /failover.*--dry-run/.test(line);
    if (onlyWarns && name === "viewer") expect(exitCode, stderr).toBe(0);
    return (onlyWarns || exitCode !== 0) && /requires? (the \w+ role|a grant)|\) lacks /.test(stderr);
  };
  const addVolume = async (name: string) => {
    await world.node("w1").engine.createVolume(name, {});
    mkdirSync(world.path("w1", name, "earlier"));
    await until("the report", async () => (await world.copies(name))["w1"]);
  };

  beforeAll(async () => {
    await world.setUp();
    const log = createLogger({ level: "debug", now: realClock.now, print: (line) => world.cluster.note(line.trim()) });
    api = createApi({ ...world.node("m1"), version: "test", log, clock: realClock });
    for (const caller of Object.values(callers)) await api.listen(getSocket(caller.name), () => caller);
    const labels = { "com.docker.stack.namespace": "shop", "skein.standby": "1h" };
    await Promise.all(["shop_db", "guest"].map((name) => world.createService(name, labels)));
    await Promise.all(["shop_db_data.before-1", "shop_db_data.before-2", "guest_data.before-2"].map(addVolume));
    await until("the standby copies", async () => (await cli("admin", "node failover --dry-run w1")).exitCode === 0);
  }, 60_000);
  afterAll(async () => {
    await api.close();
    await world.cluster.close();
  });

  // Except for a failover, each permitted command fails later for another reason, so that the state stays the same.
  test.each([
    ["service move shop_db --to m1", "owner deployer admin"],
    ["service move guest --to m1", "deployer admin"],
    ["service failover shop_db", "owner deployer admin"],
    ["service failover guest", "deployer admin"],
    ["service recover shop_db --from-backup", "owner deployer admin"],
    ["backup restore shop_db", "owner deployer admin"],
    ["backup prune shop_db", "admin"],
    ["backup prune --cluster --target offsite", "admin"],
    ["volume use shop_db_data --node w2 --empty", "admin"],
    ["volume forget shop_db_data --node w1", "admin"],
    ["volume rm shop_db_data --node w1", "admin"],
    [`volume rm skein-standby-${"a".repeat(25)} --node w2`, "admin"],
    ["volume revert shop_db_data.before-1 --node w1", "owner deployer admin"],
    ["volume revert shop_db_data.before-2 --node w1", "deployer admin"],
    ["node rm w1", "admin"],
  ])("permits `%s` and its dry run only for: %s", async (line, permitted) => {
    for (const name of Object.keys(callers)) {
      const expected = !permitted.includes(name);
      expect(await isDenied(name, `${line} --dry-run`), `dry run of ${name}`).toBe(expected);
      if (expected || !line.includes("failover")) expect(await isDenied(name, line), name).toBe(expected);
    }
  });

  test("warns in the dry run of a node failover if the failover of any service is denied", async () => {
    const results = await Promise.all(Object.keys(callers).map((name) => isDenied(name, "node failover --dry-run w1")));
    expect(results).toEqual([true, true, false, false]);
  });

  test("lets a deployer revert only its own volumes, and not while a hidden service uses them", async () => {
    const revert = "volume revert shop_db_data.before-1 --node w1";
    await cli(
      "admin",
      "service create -d --no-resolve-image --name hidden --mount src=shop_db_data,dst=/in,ro busybox",
    );
    await cli("admin", "service stop shop_db guest");
    const { stderr } = await cli("owner", revert);
    expect([stderr.includes("is in use"), stderr.includes("stop hidden")], stderr).toEqual([true, false]);
    await cli("admin", "service stop hidden");
    const path = "/skein/v1/volumes/shop_db_data.before-2/revert?node=w1";
    expect((await sendRequest({ socketPath: getSocket("owner"), method: "POST", path, headers: {} })).status).toBe(403);
    expect(readdirSync(world.path("w1", "guest_data"))).toEqual(["base"]);
    expect(await cli("owner", revert)).toMatchObject({ exitCode: 0 });
    expect(readdirSync(world.path("w1", "shop_db_data"))).toEqual(["earlier"]);
  });

  test("explains the recovery to every role when the node with the data is down", async () => {
    await cli("admin", "service start -d shop_db");
    await world.untilRunningOn("shop_db", "w1");
    const rejection = await world.node("w1").request("POST", "/swarm/leave");
    expect(rejection.body.message).toMatch(/stores the data of .*shop_db_data \(service .*shop_db\)/);
    await world.node("w1").request("POST", "/swarm/leave?force=1");
    await until("the down node", async () => (await world.request("GET", "/nodes/w1")).body.Status.State === "down");
    for (const name of Object.keys(callers))
      expect((await cli(name, "service explain shop_db")).stdout).toMatch(
        /on w1 is unavailable: bring w1 back online; .*"skein service failover shop_db"/,
      );
  });
});
