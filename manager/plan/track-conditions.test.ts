import { describe, expect, test } from "vitest";
import { getConditions } from "../../model/node/condition.ts";
import { asId } from "../../model/shared/id.ts";
import { isRunning } from "../../model/task/task.ts";
import { findProblems } from "../problems/problem.ts";
import { ScenarioRunner } from "./scenario/runner.ts";

/** Starts five nodes, and one task of `web` on w1 that may also run elsewhere. */
function startCluster(options = "port=80:80", ...setup: readonly string[]) {
  const runner = new ScenarioRunner({ fullReconcileMaxTasks: 0, rehearse: true });
  const { world } = runner;
  const play = (...lines: readonly string[]): string => {
    const output = lines.map((line) => runner.run(line)).join("\n");
    expect(world.replan()).toEqual([]);
    return output;
  };
  play(
    "nodes w1",
    "availability m1 pause",
    ...setup,
    `create web order=stop-first ${options}`,
    "work",
    "nodes w2 w3 w4",
  );
  const listRunning = () => [...world.state.tasks()].filter(isRunning).map(({ nodeId }) => nodeId);
  expect(listRunning()).toContain("w1");
  const listConditions = () =>
    [...world.state.nodes()]
      .flatMap((node) => getConditions(node).map(({ kind, state }) => `${node.id} ${kind} ${state}`))
      .sort();
  return { world, play, listRunning, listConditions };
}

const hang = ["describe w1 hang=stuck", "wait 10000"];
const isolate = ["describe w1 mesh=none", "describe w2 unreachable=w1", "wait 15000"];
const workElsewhere = "work w2 w3 w4";

describe("packet loss", () => {
  const lose = ["describe w1 lossy=m1,w2,w3,w4", "describe w2 lossy=w1", "describe w3 lossy=w1", "wait 5000"];

  test("moves a stateless task when two other nodes confirm the loss", () => {
    const { play, listRunning, listConditions } = startCluster();
    expect(play(...lose)).toContain("web.1b assigned on w2 for=web.1a");
    expect(listConditions()).toEqual(["w1 packet-loss active"]);
    play(workElsewhere);
    expect(listRunning()).toEqual(["w2"]);
  });

  test("keeps the loss widespread when a node that was down returns", () => {
    const { play, listConditions } = startCluster();
    play("kill w4", "describe w1 lossy=m1,w2,w3", "describe m1 lossy=w1,w2,w3");
    play("describe w2 lossy=m1,w1", "describe w3 lossy=m1,w1", "wait 5000");
    play("kill w1", "revive w1");
    expect(listConditions()).toContain("w1 packet-loss widespread");
  });

  test("does not keep an update of a global service away from the node", () => {
    const { play } = startCluster("global");
    expect(play("work", ...lose, "update web image=web:2 parallel=0")).toMatch(/assigned on w1/);
  });
});

describe("a hung disk", () => {
  test("moves a stateless task, which would block on its next lines of output", () => {
    const { play, listRunning } = startCluster();
    expect(play("describe w1 hung=/data", "wait 500")).toContain("web.1b assigned on w2 for=web.1a");
    play(workElsewhere);
    expect(listRunning()).toEqual(["w2"]);
  });

  test("moves no task when most disks hang", () => {
    const { play } = startCluster();
    expect(play(...["w2", "w3", "w4", "w1"].map((name) => `describe ${name} hung=/data`))).not.toContain("web");
  });
});

describe("two connected nodes", () => {
  function startPair() {
    const cluster = startCluster();
    cluster.play("availability m1 active", "kill w2", "kill w3", "kill w4", "wait 60000");
    return cluster;
  }

  test.each(["hung=/data", "hang=stuck"])("move a stateless task off the only node that reports %s", (report) => {
    const { play, listRunning } = startPair();
    expect(play(`describe w1 ${report}`, "wait 10000")).toContain("web.1b assigned on m1 for=web.1a");
    play("work m1");
    expect(listRunning()).toEqual(["m1"]);
  });

  test.each([
    ["both disks hang", ["describe w1 hung=/data", "describe m1 hung=/data"]],
    ["packets are lost between them", ["describe w1 lossy=m1", "describe m1 lossy=w1"]],
    ["only one has noticed a broken data path", ["describe w1 mesh=none", "describe m1 unreachable=w1"]],
  ])("move no task when %s", (_, reports) => {
    expect(startPair().play(...reports, "wait 60000")).not.toContain("web");
  });
});

describe("a hung runtime", () => {
  test("moves a stop-first task after the delay, and stops it only when its successor runs", () => {
    const { play, listRunning, listConditions } = startCluster();
    expect(play("describe w1 hang=stuck", "wait 9999", "leader")).not.toContain("web");
    expect(listConditions()).toEqual([]);
    expect(play("wait 1")).toContain("web.1b assigned on w2 for=web.1a");
    expect(listRunning()).toEqual(["w1"]);
    play(workElsewhere);
    expect(listRunning()).toEqual(["w2"]);
    expect(play("explain web")).toContain("runtime hung: stuck");
    play("describe w1 hang=");
    expect(listConditions()).toEqual([]);
  });

  test.each([
    ["is being prepared", []],
    ["waits for the old task to stop", ["report web.1b=ready"]],
    ["is starting", ["report web.1b=ready", "report web.1a=shutdown", "report web.1b=starting"]],
  ])("completes an update on another node if the new task %s", (_, reports) => {
    const { play, listRunning } = startCluster();
    expect(play("update web image=web:2", ...reports)).toContain("web.1b assigned on w1");
    play(...hang, workElsewhere);
    expect(listRunning()).toEqual(["w2"]);
    expect(play("wait 60000")).toContain("completed");
  });

  test.each([
    "volume=data:/data",
    "volume=data:/data order=start-first",
    "volume=data:/data:nfs",
    "skein.on-lost=fence",
    "skein.on-lost=keep",
    "restart=none",
    "global",
  ])("leaves a task with %s in place", (options) => {
    expect(startCluster(options).play(...hang, "wait 600000")).not.toContain("web");
  });

  test("waits for skein.lost-after", () => {
    const { play } = startCluster("skein.lost-after=65s");
    expect(play(...hang, "wait 54999")).not.toContain("web");
    expect(play("wait 1")).toContain("web.1b assigned");
  });

  test("keeps a task that no other node can run, and cancels the move after the recovery", () => {
    const { play, listRunning } = startCluster("constraint=node.id==w1");
    expect(play(...hang)).toContain("runtime hung on 1 node");
    expect(play("describe w1 hang=")).toMatch(/web.1b (gone|.*shutdown)/);
    expect(listRunning()).toEqual(["w1"]);
  });

  test("moves nothing while half of the connected nodes are affected, or while they recover one by one", () => {
    const { play, listConditions } = startCluster();
    expect(play("kill w4", "describe w1 hang=a", "wait 9000", "describe w2 hang=a", "wait 60000")).not.toContain("web");
    expect(listConditions()).toEqual(["w1 runtime-hung widespread", "w2 runtime-hung widespread"]);
    expect(play("describe w2 hang=", "wait 9999")).not.toContain("web");
    expect(play("wait 1")).toContain("web.1b assigned");
  });
});

describe("network faults", () => {
  test.each([
    ["the node and a witness report", isolate],
    ["a majority reports", [...["m1", "w2", "w3"].map((id) => `describe ${id} unreachable=w1`), "wait 15000"]],
  ])("moves a task when %s that its node has no data path", (_, reports) => {
    const { play, listRunning, listConditions } = startCluster();
    play(...reports, "work", "wait 60000", "scale web 4", "work");
    expect(listConditions()).toEqual(["w1 no-data-path active"]);
    expect(new Set(listRunning())).toEqual(new Set(["w2", "w3", "w4"]));
  });

  test.each([
    ["the data path returns", ["describe w1 mesh=managers", "describe w2 unreachable="]],
    ["the database stops", ["scale db 0"]],
    ["the service is updated", ["update web image=web:2"]],
  ])("keeps a task next to its database, in addition to its replacement, until %s", (_, events) => {
    const { world, play } = startCluster("network=app", "network app", "create db network=app volume=data:/data");
    const listWebNodes = () =>
      [...world.state.tasks()]
        .filter((task) => isRunning(task) && task.serviceName === "web")
        .map(({ nodeId }) => nodeId);
    play(...isolate, "work", "wait 600000", "work");
    expect(listWebNodes().sort()).toEqual(["w1", "w2"]);
    play(...events, "work");
    expect(listWebNodes()).toEqual([expect.not.stringMatching("w1")]);
  });

  test("reports a database that other nodes cannot reach, until the data path returns", () => {
    const { world, play } = startCluster("network=app", "network app", "create db network=app volume=data:/data");
    const listProblems = () => findProblems(world.state, 0).filter(({ about }) => about.kind === "service");
    play(...isolate, "work");
    expect(listProblems()).toMatchObject([
      { title: "db is unreachable from other nodes", cause: expect.stringContaining("skein service move db") },
    ]);
    play("describe w1 mesh=managers", "describe w2 unreachable=", "work");
    expect(listProblems()).toEqual([]);
  });

  test("stops a moved task that shares no network with the node's database", () => {
    const { play, listRunning } = startCluster("port=80:80", "network app", "create db network=app volume=data:/data");
    play(...isolate, "work");
    expect(listRunning().sort()).toEqual(["w1", "w2"]);
  });

  test("leaves a task that needs no data path in place", () => {
    expect(startCluster("port=80:80:host").play(...isolate)).not.toContain("web");
  });

  test.each([
    [["w1 mesh=none"], ["w1 no-data-path unconfirmed"]],
    [["w2 unreachable=w1,w1,w1,w2,gone"], ["w2 peer-unreachable unconfirmed"]],
    [["w2 unreachable=m1,w1,w3,w4"], ["w2 peer-unreachable unconfirmed"]],
    [["w2 unreachable=w1", "w3 unreachable=w1"], ["w1 peer-unreachable active"]],
    [["w2 lossy=w1"], ["w2 packet-loss unconfirmed"]],
    [["w1 memory=low"], ["w1 low-memory active"]],
  ])("turns the reports %j into %j, and moves nothing", (reports, expected) => {
    const { play, listConditions } = startCluster();
    expect(play(...reports.map((report) => `describe ${report}`), "wait 60000")).not.toContain("web");
    expect(listConditions()).toEqual(expected);
  });

  test("ignores reports about a down node, and reports that end soon after its return", () => {
    const { play, listConditions } = startCluster();
    play("kill w4", "describe w2 unreachable=w4", "wait 60000", "back w4", "wait 10000");
    expect(listConditions()).toEqual([]);
  });
});

describe("flapping", () => {
  const flap = ["kill w1", workElsewhere, "back w1", "work"];

  test("keeps the replacement from the second downtime on, and ends after five stable minutes", () => {
    const { play, listRunning, listConditions } = startCluster();
    play(...flap, "wait 14000");
    expect(listRunning()).toEqual(["w1"]);
    play(...flap, "wait 299999");
    expect(listRunning()).toEqual(["w2"]);
    expect(listConditions()).toEqual(["w1 flapping active"]);
    play("wait 1");
    expect(listConditions()).toEqual([]);
  });

  test("keeps the replacement of a task whose constraint was removed", () => {
    const { play, listRunning } = startCluster("constraint=node.id==w1");
    play("update web anywhere", ...flap, ...flap);
    expect(listRunning()).toEqual(["w2"]);
  });

  test("takes three slow reboots, and ends when the availability changes", () => {
    const { play, listConditions } = startCluster();
    play(...flap, "wait 120000", ...flap, "wait 120000");
    expect(listConditions()).toEqual([]);
    play(...flap);
    expect(listConditions()).toEqual(["w1 flapping active"]);
    play("availability w1 pause", ...flap, ...flap);
    expect(listConditions()).toEqual([]);
  });

  test("still restarts a task whose volume is on the node", () => {
    const { world, play, listRunning } = startCluster("volume=data:/data");
    play(...flap, ...flap, "report web.1a=failed:1", "wait 10000", "work");
    expect(world.state.node(asId("w1"))?.conditions).toHaveLength(1);
    expect(listRunning()).toEqual(["w1"]);
  });
});
