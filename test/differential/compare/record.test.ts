import { describe, expect, test } from "vitest";
import { listUnreadyContainers, pendingChanges } from "../observe/convergence.ts";
import type { Snapshot, Task } from "../observe/snapshot.ts";
import { type Observation, type StepRecord, unexpectedDifferences } from "./record.ts";
import { failureReport } from "./report.ts";

/**
 * Builds a snapshot of a running service with one task. IDs and addresses are derived from `letter` and `number`, so
 * that they can differ between the clusters.
 */
function buildSnapshot(letter: string, number: number): Snapshot {
  const [node = "", service = "", task = "", network = ""] = [..."nstw"].map((kind) => kind + letter.repeat(24));
  const container = letter.repeat(64);
  const address = `10.0.${number}.${number}`;
  const template = { ContainerSpec: { Env: ["VERSION=1"] } };
  return {
    nodes: [{ id: node, role: "worker", hostname: `w${number}` }],
    networks: [{ Id: network, Name: "s1-net" }],
    services: [
      { ID: service, Spec: { Name: "s1-web", TaskTemplate: template, Mode: { Replicated: { Replicas: 1 } } } },
    ],
    tasks: [
      {
        ID: task,
        CreatedAt: `2026-01-0${number}T00:00:00Z`,
        ServiceID: service,
        NodeID: node,
        Slot: 1,
        Spec: template,
        DesiredState: "running",
        Status: { State: "running" },
      },
    ],
    attachments: [],
    containers: [
      {
        node: "worker",
        inspect: {
          Id: container,
          Name: `/s1-web.1.${task}`,
          State: { Status: "running", Running: true, FinishedAt: "0001-01-01T00:00:00Z" },
          Config: { Labels: { "com.docker.swarm.task.id": task } },
          HostConfig: { AutoRemove: false },
          NetworkSettings: { Networks: { "s1-net": { IPAddress: address } } },
        },
      },
    ],
    logs: { [service]: [{ stream: "stdout", text: `task.id=${task} ready 1` }] },
    dns: { [container]: { "s1-web": [address], "s1-removed": [] } },
    ports: { "10020 of worker over IPv4": container.slice(0, 12) },
  };
}

const output = { code: 0, stdout: "", stderr: "" };
const swarm: Observation = { output, snapshot: buildSnapshot("b", 2), pending: [] };
const skein: Observation = { output, snapshot: buildSnapshot("a", 1), pending: [] };
const probes = { dnsNames: [], ports: [], scaledServices: [] };
const record: StepRecord = {
  step: { node: "manager", line: "docker service ls", isQuery: true, ...probes },
  skein,
  swarm,
};

/** Returns a copy of the value in which one substring of its JSON form is replaced. */
function withJsonReplacement<Value>(value: Value, from: string, to: string): Value {
  const json = JSON.stringify(value);
  expect(json).toContain(from);
  return JSON.parse(json.replace(from, to));
}

describe("the comparison", () => {
  test("ignores IDs, addresses, hostnames and times", () => {
    expect(unexpectedDifferences(record)).toEqual([]);
  });

  test.each([
    ["command: exit code", '"code":0', '"code":1'],
    ["command: output", '"stdout":""', '"stdout":"s1-web"'],
    ["service s1-web: Spec.TaskTemplate.ContainerSpec.Env", "VERSION=1", "VERSION=2"],
    ["task s1-web.1: Status.State", '"State":"running"', '"State":"failed"'],
    ["network s1-net: Internal", '"Name":"s1-net"', '"Name":"s1-net","Internal":true'],
    ["task-container s1-web.1: exists", '"Running":true', '"Running":false'],
    ["dns id(s1-web.1): s1-web", '"s1-web":["10.0.1.1"]', '"s1-web":["10.0.1.9"]'],
    ["dns id(s1-web.1): s1-removed", '"s1-removed":[]', '"s1-removed":["10.0.1.9"]'],
    ["port 10020 of worker over IPv4: response", `IPv4":"${"a".repeat(12)}"`, 'IPv4":""'],
    ["logs s1-web: lines", '"stream":"stdout"', '"stream":"stderr"'],
    ["convergence: pending", '"pending":[]', '"pending":["s1-web is updating"]'],
  ])("finds a difference in %s", (path, from, to) => {
    const differences = unexpectedDifferences({ ...record, skein: withJsonReplacement(skein, from, to) });
    expect(differences.map((difference) => difference.path)).toEqual([path]);
  });

  test("ignores the order of environment variables", () => {
    const withEnv = (side: Observation, env: string) => withJsonReplacement(side, '"VERSION=1"', env);
    const reordered = { ...record, skein: withEnv(skein, '"A=1","B=2"'), swarm: withEnv(swarm, '"B=2","A=1"') };
    expect(unexpectedDifferences(reordered)).toEqual([]);
  });

  test("accepts a difference as deliberate only if both values match an entry in the list of deliberate differences", () => {
    const withIsolation = (value: string) => withJsonReplacement(swarm, '"Env"', `"Isolation":"${value}","Env"`);
    expect(unexpectedDifferences({ ...record, swarm: withIsolation("default") })).toEqual([]);
    expect(unexpectedDifferences({ ...record, swarm: withIsolation("process") })).toHaveLength(1);
  });

  describe("of a task that was replaced by an update", () => {
    const withReplacedTask = (side: Observation, Status: Task["Status"]): Observation => {
      const { tasks } = side.snapshot;
      const earlier = { ID: "r".repeat(25), CreatedAt: "2025-01-01T00:00:00Z", DesiredState: "shutdown", Status };
      return {
        ...side,
        snapshot: { ...side.snapshot, tasks: [...tasks.map((task) => ({ ...task, ...earlier })), ...tasks] },
      };
    };
    const findPaths = (inSkein: Task["Status"], inSwarm: Task["Status"]) =>
      unexpectedDifferences({
        ...record,
        skein: withReplacedTask(skein, inSkein),
        swarm: withReplacedTask(swarm, inSwarm),
      }).map(({ path }) => path);
    const shutDown = { State: "shutdown" };

    test("accepts that Swarm's constraint enforcer rejected the task before the update stopped it", () => {
      expect(findPaths(shutDown, { State: "rejected", Err: "assigned node no longer meets constraints" })).toEqual([]);
    });

    test("accepts a race to remove the task's network in Swarm, but not in Skein", () => {
      const failed = { State: "failed", Err: "error while removing network: unknown network s1-net id s1-net" };
      expect(findPaths(shutDown, failed)).toEqual([]);
      expect(findPaths(failed, shutDown)).toEqual(["task s1-web.1: history"]);
    });

    test("reports a rejection for any other reason", () => {
      expect(findPaths(shutDown, { State: "rejected", Err: "No such image" })).toEqual(["task s1-web.1: history"]);
    });
  });

  test("reports the seed, the difference and all commands", () => {
    const step = { node: "worker", line: "docker stop s1-box", ...probes } as const;
    const failed = { step, swarm, skein: { ...skein, output: { ...output, code: 1, stderr: "no such container" } } };
    const report = failureReport(42, [record, failed]);
    expect(report).toContain("SEEDS=42 npm run test:long -- differential");
    expect(report).toContain("command: exit code\n  Skein: 1\n  Swarm: 0\nError output of skein: no such container");
    expect(report).toContain("  docker service ls  # on the manager\n  docker stop s1-box  # on the worker");
  });
});

describe("a cluster", () => {
  const pendingOf = (snapshot: Snapshot) => [...pendingChanges(snapshot), ...listUnreadyContainers(snapshot)];

  test("is considered converged when its tasks run the current spec", () => {
    expect(pendingOf(skein.snapshot)).toEqual([]);
  });

  test.each([
    ["a task runs an older spec", "VERSION=1", "VERSION=2"],
    ["a replica is missing", '"Replicas":1', '"Replicas":2'],
    ["a task is still starting", '"State":"running"', '"State":"starting"'],
    ["the exit of a container is not reported yet", '"Running":true', '"Running":false'],
    ["a server is not ready", "ready 1", "starting"],
  ])("is not considered converged while %s", (_, from, to) => {
    expect(pendingOf(withJsonReplacement(skein.snapshot, from, to))).not.toEqual([]);
  });
});
