import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { hostname, tmpdir } from "node:os";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import type { Node } from "../../model/api/responses.ts";
import { rebootNodes } from "./reboot.ts";
import { removeNodes } from "./remove.ts";
import { FakeFleet, interruptAfter, sourceOf } from "./test/fake-fleet.ts";
import { type UpgradeRequest, upgradeCluster } from "./upgrade.ts";

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(`${tmpdir()}/skein-machine-`);
});
afterEach(() => rmSync(directory, { recursive: true }));

function upgrade(fleet: FakeFleet, options: Partial<UpgradeRequest> = {}): Promise<void> {
  const backup = { directory: mkdtempSync(`${directory}/`), recipient: undefined };
  const defaults = {
    source: sourceOf("new"),
    addresses: [],
    skip: [],
    allowQuorumLoss: false,
    backup,
    confirm: async () => undefined,
  };
  return upgradeCluster({ ...fleet.maintenance(), ...defaults, ...options });
}

function listEvents(fleet: FakeFleet, pattern: RegExp): string {
  return fleet.events.filter((event) => pattern.test(event)).join(", ");
}

function listBuilds(fleet: FakeFleet): string {
  return fleet.servers.map(({ build }) => build).join(" ");
}

describe("upgrade", () => {
  test("uploads the packages and creates a backup, and then upgrades the followers, the leader and the workers in that order", async () => {
    const fleet = new FakeFleet("w1 m1 m2 m3");
    await upgrade(fleet, { backup: { directory, recipient: undefined } });
    expect(fleet.events.slice(4).join(", ")).toBe(
      "backup, install m2 new, install m3 new, install m1 new, install w1 new",
    );
    expect(readdirSync(directory).filter((name) => name.endsWith(".age"))).toHaveLength(1);
    expect([fleet.hasLostQuorum, fleet.lease]).toEqual([false, undefined]);
  });

  test.each([
    ["a manager", "m2", "0.3.0", {}],
    ["a manager, even if the target is 0.4", "m2", "0.3.0", { source: sourceOf("new") }],
    ["a worker", "w1", "0.1.0", {}],
    ["a skipped worker", "w1", "0.3.0", { skip: ["w1"] }],
  ])(
    "changes nothing, and names the upgrade path, when the version is too old on %s",
    async (_, name, old, options) => {
      const fleet = new FakeFleet("m1 m2 m3 w1");
      fleet.server(name).facts = { version: old };
      await expect(upgrade(fleet, { source: sourceOf("new", "0.5.0"), ...options })).rejects.toThrow(
        new RegExp(`${name} runs Skein ${old}, .*upgrade the CLI and all nodes to 0.4 first`),
      );
      expect(fleet.events).toEqual([]);
    },
  );

  test("upgrades a worker from 0.3 to 0.4", async () => {
    const fleet = new FakeFleet("m1 m2 m3 w1");
    fleet.server("w1").facts = { version: "0.3.0" };
    await upgrade(fleet);
    expect(listBuilds(fleet)).toBe("new new new new");
  });

  test.each([1, 2, 3, 4, 5, 6, 7, 8, 9])(
    "can be rerun or rolled back after being interrupted at step %i",
    async (count) => {
      for (const isRollback of count > 5 ? [false, true] : [false]) {
        const fleet = new FakeFleet("m1 m2 m3 w1");
        expect(await interruptAfter(fleet, count, () => upgrade(fleet))).toBe(true);
        const again = {
          ...fleet.maintenance(count === 8 ? "m2" : "m1"),
          ...(isRollback && { source: "previous" as const }),
        };
        await upgrade(fleet, again);
        await upgrade(fleet, again);
        expect(listBuilds(fleet)).toBe(isRollback ? "old old old old" : "new new new new");
        expect(fleet.hasLostQuorum).toBe(false);
      }
    },
  );

  test("stops every attempt at the node that fails to start, and then rolls back only that node", async () => {
    const fleet = new FakeFleet("m1 m2 m3 w1");
    for (const _ of ["first", "repeated"])
      await expect(upgrade(fleet, { source: sourceOf("broken") })).rejects.toThrow(
        /waiting for m2 to be ready[\s\S]*--rollback/,
      );
    await upgrade(fleet, { source: "previous" });
    expect(listEvents(fleet, /^install/)).toBe("install m2 broken, install m2 old");
  });

  test("rolls back the only manager when its skeind does not start", async () => {
    const fleet = new FakeFleet("m1 w1");
    await expect(upgrade(fleet, { source: sourceOf("broken"), allowQuorumLoss: true })).rejects.toThrow("has stopped");
    await upgrade(fleet, { source: "previous", addresses: [{ host: "m1" }] });
    expect(listBuilds(fleet)).toBe("old old");
  });

  test.each(["m1 w1", "m1 m2"])(
    "requires --allow-quorum-loss when the cluster consists of the nodes %s",
    async (names) => {
      const fleet = new FakeFleet(names);
      await expect(upgrade(fleet)).rejects.toThrow(/Found 1 problem:.*\n.*--allow-quorum-loss/);
      expect(fleet.events).toEqual([]);
      await upgrade(fleet, { allowQuorumLoss: true });
      expect(listBuilds(fleet)).toBe("new new");
    },
  );

  test("skips a failed manager only if the other managers keep quorum", async () => {
    const [three, five] = [new FakeFleet("m1 m2 m3"), new FakeFleet("m1 m2 m3 m4 m5")];
    for (const fleet of [three, five]) fleet.server("m3").isOff = true;
    await expect(upgrade(three, { skip: ["m3"], allowQuorumLoss: true })).rejects.toThrow("unreachable: m3");
    await upgrade(five, { skip: ["m3"] });
    expect([three.events, listBuilds(five), five.hasLostQuorum]).toEqual([[], "new new old new new", false]);
  });

  test("does not restart the next manager if another manager fails during the upgrade", async () => {
    const fleet = new FakeFleet("m1 m2 m3");
    fleet.onEvent = (event) => {
      if (event === "backup") fleet.server("m3").downUntil = Number.POSITIVE_INFINITY;
    };
    fleet.server("m3").build = "new";
    await expect(upgrade(fleet)).rejects.toThrow("has stopped");
    expect(listEvents(fleet, /^install/)).toBe("");
  });

  test("unlocks each restarted manager, and never passes the unlock key as a command-line argument", async () => {
    const fleet = new FakeFleet("m1 m2 m3");
    fleet.unlockKey = "SWMKEY-1-secret";
    await upgrade(fleet);
    expect([listBuilds(fleet), fleet.hasLostQuorum]).toEqual(["new new new", false]);
    expect([...fleet.arguments, ...fleet.output].join()).not.toContain("SWMKEY");
  });

  test("reports the problems of all nodes at once, and changes nothing", async () => {
    const fleet = new FakeFleet("m1 m2 m3 w1 w2 w3");
    fleet.server("m2").facts = { architecture: "arm64" };
    fleet.server("m3").facts = { version: "0.6.0" };
    fleet.server("w1").labels = {};
    fleet.server("w2").labels = { "skein.ssh": "m1" };
    fleet.server("w3").labels = { "skein.ssh": "-oProxyCommand=id" };
    const message = await upgrade(fleet).catch(String);
    for (const text of [
      "m2: found no Skein package for arm64",
      "m3: version 0.6.0",
      "w1: the node has no SSH address",
      "w2: the SSH address m1 belongs to a different host",
      "w3: invalid SSH address",
    ])
      expect(message).toContain(text);
    expect(fleet.events).toEqual([]);
  });

  test("does not roll back a node that the last upgrade skipped", async () => {
    const fleet = new FakeFleet("m1 m2 m3 w1");
    await upgrade(fleet);
    await upgrade(fleet, { source: sourceOf("newer"), skip: ["w1"] });
    await expect(upgrade(fleet, { source: "previous" })).rejects.toThrow(/Found 1 problem:\n.*Pass --skip w1/);
    await upgrade(fleet, { source: "previous", skip: ["w1"] });
    expect(listBuilds(fleet)).toBe("new new new new");
  });

  test("changes nothing in a dry run", async () => {
    const fleet = new FakeFleet("m1 m2 m3");
    await upgrade(fleet, { isDryRun: true });
    expect(fleet.events).toEqual([]);
    expect(fleet.output.at(-1)).toMatch(/^m1 +m1 +leader +0.4.0 \(old\) +install Skein 0.4.0 \(build new\)/);
  });
});

describe("lock", () => {
  function lockBy(fleet: FakeFleet, host: string, pid: number) {
    fleet.lease = {
      ID: "lease",
      Version: { Index: 1 },
      Spec: { Labels: { operation: "upgrade", host, pid: `${pid}`, token: "other" } },
    };
    return fleet.lease;
  }

  test("rejects a second command while the first command keeps renewing its lease", async () => {
    const fleet = new FakeFleet("m1 m2 m3");
    const lease = lockBy(fleet, "laptop", 1);
    fleet.onSleep = () => {
      lease.Version.Index = 1 + Math.floor(fleet.now / 15_000);
    };
    await expect(upgrade(fleet)).rejects.toThrow("(process 1 on laptop) is working on this cluster");
    expect([fleet.events, fleet.lease]).toEqual([[], lease]);
  });

  test.each([
    ["after a minute when its holder is on another computer", "laptop", 60_000],
    ["immediately when its holder on this computer has exited", hostname(), 0],
  ])("takes over a lease %s", async (_, host, expectedMs) => {
    const fleet = new FakeFleet("m1 m2 m3");
    lockBy(fleet, host, 2 ** 30);
    await interruptAfter(fleet, 1, () => upgrade(fleet));
    expect(fleet.now).toBe(expectedMs);
  });

  test("stops before the next node when another command has taken the lease", async () => {
    const fleet = new FakeFleet("m1 m2 m3");
    fleet.onEvent = (event) => event.startsWith("install") && lockBy(fleet, "laptop", 1);
    await expect(upgrade(fleet)).rejects.toThrow("has taken over");
    expect([listBuilds(fleet), fleet.lease?.Spec.Labels["token"]]).toEqual(["old new old", "other"]);
  });
});

describe("reboot", () => {
  const reboot = (fleet: FakeFleet, names: readonly string[] | "all"): Promise<void> =>
    rebootNodes({ ...fleet.maintenance(), names, allowQuorumLoss: false });

  test("drains and reboots one node at a time, and restores each node's availability", async () => {
    const fleet = new FakeFleet("m1 m2 m3 w1");
    fleet.server("w1").availability = "pause";
    await reboot(fleet, "all");
    const managers = ["m2", "m3", "m1"].map((name) => `drain ${name}, reboot ${name}, active ${name}`).join(", ");
    expect(fleet.events.join(", ")).toBe(`${managers}, drain w1, reboot w1, pause w1`);
    expect([fleet.hasLostQuorum, fleet.server("w1").labels]).toEqual([false, { "skein.ssh": "w1" }]);
  });

  test("runs a command on each drained host, and returns the first host on which it fails to service", async () => {
    const fleet = new FakeFleet("m1 w1 w2");
    const patch = (command: string) =>
      rebootNodes({ ...fleet.maintenance(), names: ["w1", "w2"], allowQuorumLoss: false, command });
    await expect(patch("false; echo a")).rejects.toThrow(
      /^the command of --run failed on w1.*w1 was not rebooted.*`skein machine reboot --run 'false; echo a' w1 w2`\.$/s,
    );
    expect(fleet.events.splice(0)).toEqual(["drain w1", "run w1", "active w1"]);
    expect(fleet.server("w1").labels).not.toHaveProperty(["skein.reboot"]);
    await patch(`echo "it's" '$HOME'`);
    expect(fleet.events.filter((event) => !event.startsWith("drain")).join(", ")).toBe(
      "run w1, reboot w1, active w1, run w2, reboot w2, active w2",
    );
    expect(fleet.output).toContain("w2: | it's $HOME");
  });

  test("reboots a manager without a vote, but the only voter only with --allow-quorum-loss", async () => {
    const fleet = new FakeFleet("m1 m2");
    fleet.server("m2").labels["skein.voter"] = "false";
    await expect(reboot(fleet, ["m1"])).rejects.toThrow("m1 is the only manager with a vote");
    await reboot(fleet, ["m2"]);
    expect([fleet.events.join(", "), fleet.hasLostQuorum]).toEqual(["drain m2, reboot m2, active m2", false]);
  });

  test.each([1, 2])("does not reboot the host twice when rerun after being interrupted at step %i", async (count) => {
    const fleet = new FakeFleet("m1 m2 m3");
    expect(await interruptAfter(fleet, count, () => reboot(fleet, ["m2"]))).toBe(true);
    await reboot(fleet, ["m3", "m2"]);
    expect(fleet.events.join(", ")).toBe("drain m2, reboot m2, active m2, drain m3, reboot m3, active m3");
    expect(fleet.hasLostQuorum).toBe(false);
  });

  test.each([
    { states: ["complete"], isAwaited: false },
    { states: ["complete", "pending"], isAwaited: true },
    { states: ["failed"], isAwaited: true },
  ])("waits for a replica with the tasks $states after a resumed reboot: $isAwaited", async ({ states, isAwaited }) => {
    const fleet = new FakeFleet("m1 w1 w2");
    expect(await interruptAfter(fleet, 1, () => reboot(fleet, ["w1"]))).toBe(true);
    const service = { ID: "s", Spec: { Name: "seed" }, ServiceStatus: { DesiredTasks: 1, RunningTasks: 0 } };
    const tasks = states.map((State, day) => ({
      ...{ ServiceID: "s", Slot: 1, CreatedAt: `2026-01-0${day + 1}T00:00:00Z` },
      ...{ DesiredState: State === "pending" ? "running" : "shutdown", Status: { State } },
    }));
    fleet.respond = (route) => (route === "GET /services" ? [service] : route === "GET /tasks" ? tasks : undefined);
    const result = reboot(fleet, ["w1"]);
    await (isAwaited ? expect(result).rejects.toThrow("seed runs 0 of 1") : result);
    expect(fleet.events.at(-1)).toBe("active w1");
  });

  test("omits the rebooted node from the suggested command when the services do not recover", async () => {
    const fleet = new FakeFleet("m1 w1 w2");
    const getStatus = () => ({ DesiredTasks: 1, RunningTasks: fleet.events.length === 0 ? 1 : 0 });
    fleet.respond = (route) =>
      route === "GET /services" ? [{ ID: "s", Spec: { Name: "web" }, ServiceStatus: getStatus() }] : undefined;
    await expect(reboot(fleet, ["w1", "w2"])).rejects.toThrow(/web runs 0 of 1[\s\S]*`skein machine reboot w2`/);
  });

  test("does not reboot a node whose task has stopped until the move of its volumes has ended", async () => {
    const fleet = new FakeFleet("m1 w1 w2");
    const Spec = { Name: "db", Mode: { Replicated: { Replicas: 1 } } };
    let move: object = { From: "w1", To: "w2", State: "switching" };
    fleet.respond = (route) =>
      route === "GET /services" ? [{ ID: "s", Spec }] : route === "GET /skein/v1/services/s/move" ? move : undefined;
    await expect(reboot(fleet, ["w1"])).rejects.toThrow("the volumes of db are still being moved to w2");
    expect(fleet.events).toEqual(["drain w1"]);
    move = { ...move, State: "completed", EndedAt: "2026-01-01T00:00:00Z" };
    await reboot(fleet, ["w1"]);
    expect(fleet.events).toContain("reboot w1");
  });

  test.each([
    { task: "has nowhere to go", DesiredState: "running", Moves: [], Labels: {}, reboots: true },
    { task: "is stopping", DesiredState: "shutdown", Moves: [], Labels: {}, reboots: false },
    { task: "can move", DesiredState: "running", Moves: [{ Tasks: 1 }], Labels: {}, reboots: false },
    {
      task: "is protected",
      DesiredState: "running",
      Moves: [],
      Labels: { "skein.min-available": "50%" },
      reboots: false,
    },
  ])("reboots the only server while a task that $task still runs: $reboots", async (given) => {
    const { DesiredState, Moves, Labels, reboots } = given;
    const fleet = new FakeFleet("m1");
    const responses = {
      services: [{ ID: "s", Spec: { Name: "web", Labels } }],
      tasks: [{ ServiceID: "s", DesiredState, Status: { State: "running" } }],
      outage: { Services: [{ ServiceID: "s", ServiceName: "web", Tasks: 1, Moves, Reasons: [] }] },
    };
    fleet.respond = (route) => responses[route.split("/").at(-1)];
    const error = await rebootNodes({ ...fleet.maintenance(), names: ["m1"], allowQuorumLoss: true }).catch(String);
    expect(fleet.events.includes("reboot m1")).toBe(reboots);
    expect(error ?? "").toMatch(reboots ? /^$/ : /tasks of web[\s\S]*reboot --allow-quorum-loss m1/);
  });

  test("does not reboot a node while it runs a member that the majority needs", async () => {
    const fleet = new FakeFleet("m1 w1");
    const responses: Record<string, unknown> = {
      services: [{ ID: "s", Spec: { Name: "pg" } }],
      tasks: [{ ServiceID: "s", DesiredState: "running", Status: { State: "running" } }],
      outage: { Services: [{ ServiceID: "s", Tasks: 1, Moves: [], Reasons: [], KeepsMemberMajority: true }] },
    };
    fleet.respond = (route) => responses[route.split("/").at(-1) ?? ""];
    await expect(reboot(fleet, ["w1"])).rejects.toThrow(/still runs tasks of pg/);
    expect(listEvents(fleet, /^reboot/)).toBe("");
  });

  test("reboots the node of a primary last, and stops while a task is not ready again", async () => {
    const fleet = new FakeFleet("m1 w1 w2");
    const ServiceStatus = { RunningTasks: 1, DesiredTasks: 1 };
    fleet.respond = (route) => {
      const Checks = { Primary: { Passing: true }, Ready: { Passing: !fleet.events.includes("reboot w2") } };
      if (route.endsWith("/tasks")) return [{ ServiceID: "s", NodeID: "w1", Status: { Checks } }];
      return route.endsWith("/services") ? [{ ID: "s", Spec: { Name: "pg" }, ServiceStatus }] : undefined;
    };
    await expect(reboot(fleet, ["w1", "w2"])).rejects.toThrow(/pg runs 1 of 1 tasks \(0 ready\)/);
    expect(listEvents(fleet, /^reboot/)).toBe("reboot w2");
  });

  test("refuses to reboot a manager when another manager is unreachable", async () => {
    const fleet = new FakeFleet("m1 m2 m3");
    fleet.server("m3").isOff = true;
    await expect(reboot(fleet, ["m2", "m9"])).rejects.toThrow(/m9 not found.*\n.*loss of quorum/);
    expect(fleet.events).toEqual([]);
  });

  test("does not reboot a manager when another manager fails during the drain", async () => {
    const fleet = new FakeFleet("m1 m2 m3");
    fleet.onEvent = () => {
      fleet.server("m3").isOff = true;
    };
    await expect(reboot(fleet, ["m2"])).rejects.toThrow("loss of quorum");
    expect(fleet.events).toEqual(["drain m2"]);
  });
});

describe("rm", () => {
  const remove = (fleet: FakeFleet, names: readonly string[], force = false, confirmRisks = async () => undefined) =>
    removeNodes({ ...fleet.maintenance(), names, force, confirmRisks, onRemoved: () => undefined });

  test("requires --force and a confirmation for a node with a standby copy", async () => {
    const fleet = new FakeFleet("m1 w1");
    const copy = { Kind: "standby", NodeID: "w1", Volumes: [{ Name: "data" }] };
    fleet.respond = (route) => (route === "GET /skein/v1/standby-copies" ? [copy] : undefined);
    await expect(remove(fleet, ["w1"])).rejects.toThrow("stores the standby copy of volume data");
    await expect(remove(fleet, ["w1"], true, () => Promise.reject(new Error("declined")))).rejects.toThrow("declined");
    expect(fleet.events).toEqual([]);
  });

  test.each([
    ["", "w1: the host at w1 has left the cluster, so w1 is probably an old entry"],
    ["new", "w1: the host at w1 now has the node ID new, so w1 is probably an old entry"],
  ])("explains an old entry whose host has the node ID %j, and leaves that host unchanged", async (nodeId, message) => {
    const fleet = new FakeFleet("m1 w1");
    fleet.server("w1").facts = { nodeId };
    await expect(remove(fleet, ["w1"])).rejects.toThrow(message);
    expect(fleet.events).toEqual([]);
  });

  test.each([true, false])(
    "advises to leave only if no other node has the old node's hostname: %s",
    async (isReused) => {
      const fleet = new FakeFleet("m1 w1");
      fleet.server("w1").facts = { nodeId: "new" };
      const nodes = await fleet.maintenance().api.get<readonly Node[]>("/nodes");
      const successor = { ...nodes.find(({ ID }) => ID === "w1"), ID: "new" };
      fleet.respond = (route) =>
        isReused && route === "GET /nodes" && fleet.events.length > 0 ? [...nodes, successor] : undefined;
      await remove(fleet, ["w1"], true);
      expect(fleet.output.at(-1)).toMatch(
        isReused ? /^w1: removed$/ : /still shows the node ID w1, run `skein swarm leave/,
      );
    },
  );

  test("drains, demotes and removes the manager that the current context connects to", async () => {
    const fleet = new FakeFleet("m1 m2 m3");
    await remove(fleet, ["m1"]);
    expect(fleet.events.join(", ")).toBe("drain m1, worker m1, leave m1, delete m1");
    expect([fleet.lease, fleet.output]).toEqual([
      undefined,
      expect.arrayContaining([expect.stringContaining("odd number")]),
    ]);
  });

  test("does not drain a node if earlier removals have left no other node that can run its service", async () => {
    const fleet = new FakeFleet("m1 w1 w2");
    const stuck = { ServiceID: "s", ServiceName: "web", Tasks: 1, Moves: [], Reasons: ["no suitable node"] };
    fleet.respond = (route) =>
      route === "GET /skein/v1/nodes/w2/outage" && fleet.events.length > 0 ? { Services: [stuck] } : undefined;
    await expect(remove(fleet, ["w1", "w2"])).rejects.toThrow(
      "w2: the tasks of service web cannot move to another node (no suitable node)",
    );
    expect(fleet.events.join(", ")).toBe("drain w1, leave w1, delete w1");
  });

  test("requires --force for an unreachable manager, and removes that manager first", async () => {
    const fleet = new FakeFleet("m1 m2 m3");
    fleet.server("m3").isOff = true;
    await expect(remove(fleet, ["m2", "m3"])).rejects.toThrow("pass --force");
    await remove(fleet, ["m2", "m3"], true);
    expect([listEvents(fleet, /^delete/), fleet.hasLostQuorum]).toEqual(["delete m3, delete m2", false]);
  });

  test("never removes the last manager or a manager that is needed for quorum, even with --force", async () => {
    const fleet = new FakeFleet("m1 m2 m3");
    await expect(remove(fleet, ["m1", "m2", "m3"], true)).rejects.toThrow("m3 is the last manager");
    fleet.server("m3").isOff = true;
    await expect(remove(fleet, ["m2"], true)).rejects.toThrow("loss of quorum");
    expect(fleet.events).toEqual([]);
  });
});

describe("a leader and a manager without a vote", () => {
  function createPair(): FakeFleet {
    const fleet = new FakeFleet("m1 m2");
    fleet.server("m2").labels["skein.voter"] = "false";
    return fleet;
  }

  test("upgrades the leader last, and only with --allow-quorum-loss", async () => {
    const fleet = createPair();
    await expect(upgrade(fleet)).rejects.toThrow("m1 is the only manager with a vote");
    expect(fleet.events).toEqual([]);
    await upgrade(fleet, { allowQuorumLoss: true });
    expect(listEvents(fleet, /^install/)).toBe("install m2 new, install m1 new");
  });

  test.each(["m1", "m2"])("removes %s, and keeps the other manager", async (name) => {
    const fleet = createPair();
    const request = { names: [name], force: false, confirmRisks: async () => undefined, onRemoved: () => undefined };
    await removeNodes({ ...fleet.maintenance(), ...request });
    expect(fleet.events).toContain(`leave ${name}`);
    expect(fleet.servers.filter(({ role }) => role === "manager").map((server) => server.name)).toEqual([
      name === "m1" ? "m2" : "m1",
    ]);
  });

  test("does not remove the leader while the other manager is off", async () => {
    const fleet = createPair();
    fleet.server("m2").isOff = true;
    const request = { names: ["m1"], force: true, confirmRisks: async () => undefined, onRemoved: () => undefined };
    await expect(removeNodes({ ...fleet.maintenance(), ...request })).rejects.toThrow("would cause loss of quorum");
    expect(fleet.events).toEqual([]);
  });
});
