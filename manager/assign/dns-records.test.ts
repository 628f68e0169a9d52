import { beforeEach, describe, expect, test } from "vitest";
import { assertPresent } from "../../base/assert.ts";
import { parseReport } from "../../model/parse/node-message.ts";
import { parseServiceSpec } from "../../model/parse/service-spec.ts";
import { asId } from "../../model/shared/id.ts";
import { stripPrefixLength } from "../../model/shared/ipv4.ts";
import type { TaskReport } from "../../model/task/assignment.ts";
import type { Task } from "../../model/task/task.ts";
import { computeDesiredState, type DesiredDataPlane } from "../../overlay-net/desired-state.ts";
import { buildZone, lookUpAddresses, lookUpPointer } from "../../overlay-net/dns/zone.ts";
import { managerFeatures } from "../control/test/features.ts";
import { joinCommand, nodeStatus } from "../plan/scenario/leader.ts";
import { ScenarioRunner } from "../plan/scenario/runner.ts";
import { Assigner } from "./assigner.ts";

/*
 * These tests cover the whole sequence: worker w1 reports a task, the planner and the assigner process the report, and
 * manager m1 responds to DNS queries.
 */

const containerId = "0123456789ab".padEnd(64, "f");
let script: ScenarioRunner;
let assigner: Assigner;

beforeEach(() => {
  script = new ScenarioRunner();
  assigner = new Assigner(() => script.world.state, managerFeatures);
  script.world.onApplied = (changes) => {
    assigner.onCommit(changes);
    assigner.getAssignments(asId("m1"));
  };
  run("nodes w1", "network app attachable", "create client network=app constraint=node.hostname==m1", "work");
});

describe("a task that has started but not opened its ports", () => {
  test.each(["vip", "dnsrr"])("gives the task DNS records but no load-balanced traffic in %s mode", (mode) => {
    const task = create(`endpoint=${mode} port=8080:80${mode === "vip" ? "" : ":host"}`);
    report(task, { state: "starting" });
    expect(resolve("tasks.pg")).toEqual([]);
    report(task, { state: "starting", isStarted: true, hostname: "peer1" });
    const names = ["tasks.pg", "peer1", `pg.1.${task.id}`, ...(mode === "dnsrr" ? ["pg"] : [])];
    expect(names.map(resolve)).toEqual(names.map(() => [getAddress(task)]));
    expect(reverse(task)).toBe(`pg.1.${task.id}.app`);
    expect(balancedTasks()).not.toContain(task.id);
    report(task, { state: "running", hostname: "peer1" });
    expect(resolve("tasks.pg")).toEqual([getAddress(task)]);
    expect(balancedTasks()).toContain(task.id);
  });

  test.each(["kill w1", "scale pg 0", "report pg.1a=failed:1"])(
    "removes the task from DNS after the scenario step `%s`",
    (event) => {
      report(create(), { state: "starting", isStarted: true });
      run(event);
      expect(resolve("tasks.pg")).toEqual([]);
    },
  );
});

describe("a task whose start has not been reported to the leader yet", () => {
  test("returns the address of the requesting task too when a task looks up the tasks of its own service", () => {
    run("rm client", "work", "create pg network=app endpoint=dnsrr constraint=node.hostname==m1");
    const own = [getAddress(assertPresent(script.world.state.tasksOfNode(asId("m1"))[0], "the task"))];
    expect(["tasks.pg", "pg", "tasks.pg.app"].map(resolve)).toEqual([own, own, own]);
    run("scale pg 0");
    expect(resolve("tasks.pg")).toEqual([]);
  });

  test.each([
    [["CMD", "true"], 0],
    [["NONE"], 1],
  ])(
    "gives the task a DNS record only if no health check is configured (health check %j, expected addresses: %i)",
    (Test, count) => {
      run("rm client", "work");
      const TaskTemplate = {
        ContainerSpec: { Image: "pg", Healthcheck: { Test } },
        Networks: [{ Target: "app" }],
        Placement: { Constraints: ["node.hostname==m1"] },
      };
      script.world.mustRun({ kind: "createService", spec: parseServiceSpec({ Name: "pg", TaskTemplate }) });
      expect(resolve("tasks.pg")).toHaveLength(count);
      expect(resolve("pg")).toHaveLength(1);
    },
  );
});

describe.each(["ready", "primary"])("a task that fails its %s check", (check) => {
  test.each(["vip", "dnsrr"])("keeps its own names, but not the service's traffic in %s mode", (mode) => {
    const task = create(`skein.${check}.tcp=80 ${mode === "vip" ? "port=8080:80" : "endpoint=dnsrr"}`);
    const address = getAddress(task);
    for (const isPassing of [false, true, false]) {
      report(task, { state: "running", hostname: "pg-1", checks: { [check]: { isPassing, output: "" } } });
      expect(["pg-1", "tasks.pg"].map(resolve)).toEqual([[address], [address]]);
      expect(balancedTasks().includes(task.id)).toBe(isPassing);
      expect(resolve("pg")?.includes(address)).toBe(isPassing && mode === "dnsrr");
    }
  });
});

describe("a running task whose node is down", () => {
  test.each(["vip", "dnsrr"])("keeps its traffic and DNS records without a replacement in %s mode", (mode) => {
    const task = create(mode === "vip" ? "port=8080:80" : "endpoint=dnsrr");
    run("work");
    const before = balancedTasks();
    expect(before).toContain(task.id);
    run("kill w1", "wait 60000");
    expect([balancedTasks(), resolve("tasks.pg")]).toEqual([before, [getAddress(task)]]);
  });

  test("loses its traffic when its replacement runs", () => {
    const task = createOnWorkers("");
    run("kill w1");
    expect(balancedTasks()).toContain(task.id);
    run("work");
    expect(balancedTasks()).not.toContain(task.id);
  });

  test("loses its traffic before a replacement can open its storage", () => {
    const task = createOnWorkers("volume=data skein.volume-affinity=off skein.lost-after=10s");
    run("kill w1");
    expect(balancedTasks()).toContain(task.id);
    run("wait 10000");
    expect(balancedTasks()).not.toContain(task.id);
  });

  test.each([
    ["max=1", false],
    ["volume=data max=1", true],
    ["skein.on-lost=keep", true],
  ])("keeps only its DNS records next to a ready replica, unless it is interchangeable (%s: %s)", (option, isKept) => {
    const task = createOnWorkers(`replicas=2 ${option}`);
    run("kill w1", "work");
    expect(balancedTasks()).not.toContain(task.id);
    expect(resolve(`pg.${task.slot}.${task.id}`) !== undefined).toBe(isKept);
  });
});

test("opens a host-mode port before its task is ready, and closes it when the task must stop", () => {
  const getBackends = (): readonly number[] => desiredOnM1().ports.map(({ backends }) => backends.length);
  run("create peer port=2380:2380:host constraint=node.hostname==m1", "report peer.1a=starting");
  expect(getBackends()).toEqual([1]);
  run("work", "update peer image=web:2");
  expect(getBackends()).toEqual([1]);
  run("report peer.1b=ready");
  expect(getBackends()).toEqual([0]);
  run("report peer.1a=shutdown");
  expect(getBackends()).toEqual([1]);
});

describe("container names", () => {
  test("resolves a task's hostname and short ID", () => {
    const task = create();
    report(task, { state: "running", hostname: "Peer1.example" });
    run("leader");
    const names = ["peer1.example", "PEER1.example.app", "0123456789ab"];
    expect(names.map(resolve)).toEqual(names.map(() => [getAddress(task)]));
  });

  test("resolves a shared hostname to all tasks that use it", () => {
    create("replicas=2");
    const tasks = tasksOnW1();
    for (const task of tasks) report(task, { state: "running", hostname: "peer" });
    expect(resolve("peer")).toEqual(tasks.map(getAddress).sort());
  });

  test("prefers the virtual IP when a service name matches a task's hostname", () => {
    const task = create();
    const virtualIp = resolve("pg");
    report(task, { state: "running", hostname: "PG" });
    expect(resolve("pg")).toEqual(virtualIp);
  });

  test("replaces a running standalone container's DNS names when its node reports new names", () => {
    const task = attach();
    expect(["ledger", "0123456789ab", "brave_Turing"].map(resolve)).toEqual(Array(3).fill([getAddress(task)]));
    expect(reverse(task)).toBe("brave_Turing.app");
    report(task, { state: "running", containerName: "renamed" });
    expect([resolve("brave_turing"), reverse(task)]).toEqual([undefined, "renamed.app"]);
  });
});

describe("a standalone container on a node that is down", () => {
  test("removes the container from DNS until the node reports the container again", () => {
    const task = attach();
    run("kill w1");
    expect([resolve("box"), resolve("ledger"), reverse(task)]).toEqual([[], undefined, undefined]);
    run("back w1");
    expect(resolve("box")).toEqual([getAddress(task)]);
  });

  test.each(["before", "after"])(
    "releases the address of a container when its host rejoins %s the old node is marked down",
    (order) => {
      attach();
      if (order === "after") run("kill w1");
      script.world.now += 1;
      script.world.mustRun({ ...joinCommand("w1", "worker"), nodeId: asId("rejoined") });
      script.world.observe(nodeStatus(asId("rejoined"), "ready"));
      if (order === "before") run("kill w1");
      expect([resolve("box"), tasksOnW1()]).toEqual([undefined, []]);
    },
  );

  test("keeps the container's address when another host with the same hostname joins", () => {
    attach();
    run("kill w1");
    script.world.now += 1;
    script.world.mustRun({ ...joinCommand("w1", "worker"), nodeId: asId("other"), dataPathAddress: "192.168.1.99" });
    expect(tasksOnW1()).toMatchObject([{ status: { state: "running" } }]);
  });
});

function run(...lines: readonly string[]): void {
  for (const line of lines) script.run(line);
}

function tasksOnW1(): readonly Task[] {
  return script.world.state.tasksOfNode(asId("w1"));
}

function create(options = ""): Task {
  run(`create pg network=app constraint=node.hostname==w1 ${options}`.trim());
  return assertPresent(tasksOnW1()[0], "the task");
}

function createOnWorkers(options: string): Task {
  run("nodes w2", `create pg network=app constraint=node.role==worker ${options}`.trim(), "work");
  return assertPresent(tasksOnW1()[0], "the task");
}

function attach(): Task {
  run("attach w1 app box", "work");
  const task = assertPresent(tasksOnW1()[0], "the standalone container's task");
  report(task, { state: "running", hostname: "ledger", containerName: "brave_Turing" });
  return task;
}

function report({ id }: Task, fields: Partial<TaskReport>): void {
  const json = JSON.stringify({ taskId: id, containerId, ...fields });
  script.world.observe({ kind: "reports", nodeId: asId("w1"), reports: [parseReport(Buffer.from(json))] });
}

function getAddress({ attachments }: Task): string {
  return stripPrefixLength(attachments[0]?.address ?? "");
}

function desiredOnM1(): DesiredDataPlane {
  const { own, shared } = assertPresent(assigner.getAssignments(asId("m1")), "the assignments");
  const items = shared.flatMap((part) =>
    [...part.keys()].map((key) => [key, assertPresent(part.get(key), key).item] as const),
  );
  return assertPresent(computeDesiredState(new Map([...items, ...own]), 1500), "the desired state");
}

function resolve(name: string): readonly string[] | undefined {
  const desired = desiredOnM1();
  return lookUpAddresses(buildZone(desired), desired.tasks[0]?.gatewayAddress ?? "", name);
}

function reverse(task: Task): string | undefined {
  const desired = desiredOnM1();
  const name = `${getAddress(task).split(".").reverse().join(".")}.in-addr.arpa`;
  return lookUpPointer(buildZone(desired), desired.tasks[0]?.gatewayAddress ?? "", name);
}

function balancedTasks(): readonly string[] {
  const { networks, ports } = desiredOnM1();
  const items = [...ports, ...[...networks.values()].flatMap(({ services }) => services)];
  return items.flatMap(({ backends }) => backends.map(({ taskId }) => taskId));
}
