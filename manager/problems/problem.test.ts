import { describe, expect, test } from "vitest";
import { asId } from "../../model/shared/id.ts";
import { FakeManager, sample } from "../api/test/fake-manager.ts";
import { ScenarioRunner } from "../plan/scenario/runner.ts";
import { findProblems } from "./problem.ts";

const now = sample.at + 120_000;
const found = (fill: (manager: FakeManager) => void, at = now) => {
  const manager = new FakeManager();
  fill(manager);
  return findProblems(manager.view(), at).map(({ level, title, cause, command }) => ({ level, title, cause, command }));
};
const web = sample.service("web", sample.spec("web"));
const task = (id, state, more = {}) =>
  sample.task(id, web, { slot: Number(id), status: { state, timestamp: sample.at, message: "" }, ...more });

test("reports no problems for a healthy cluster", () => {
  const problems = found((manager) => {
    manager.put("node", sample.node("n1", "w1"));
    manager.put("service", web);
    for (const id of ["1", "2"]) manager.put("task", task(id, "running"));
  });
  expect(problems).toEqual([]);
});

describe("service problems", () => {
  test("include the cause and suggest `service explain` when tasks are unschedulable", () => {
    const status = { state: "pending", timestamp: sample.at, message: "", error: "no suitable node" };
    const problems = found((manager) => {
      manager.put("service", web);
      manager.put("task", task("1", "running"));
      manager.put("task", { ...task("2", "pending"), status });
    });
    const command = "skein service explain web";
    expect(problems).toEqual([
      { level: "warning", title: "web: 1 of 2 tasks are running", cause: "no suitable node", command },
    ]);
  });

  test("include a new task that has been unschedulable for a minute", () => {
    const status = { state: "pending", timestamp: sample.at, message: "", error: "no suitable node" };
    const fill = (manager) => {
      manager.put("service", web);
      for (const row of [task("1", "running"), task("2", "running"), task("3", "pending", { slot: 1, status })])
        manager.put("task", row);
    };
    expect(found(fill, sample.at)).toEqual([]);
    expect(found(fill)).toMatchObject([{ title: "A new task of web cannot be scheduled" }]);
  });

  test("are not reported during the first minute of a new service", () => {
    const fill = (manager) => {
      manager.put("service", web);
      for (const id of ["1", "2"]) manager.put("task", task(id, "preparing"));
    };
    expect(found(fill, sample.at + 1_000)).toEqual([]);
    expect(found(fill)).toMatchObject([{ level: "error", title: "web is not running", cause: /preparing/ }]);
  });

  test.each([
    ["paused", "The update of web is paused", "skein service rollback web"],
    ["rollback_paused", "The rollback of web is paused", "skein service ps --no-trunc web"],
  ])("describe an update that is in the state %s", (state, title, command) => {
    const updateStatus = { state, startedAt: sample.at, message: "paused", failure: { cause: "task failed" } };
    const problems = found((manager) =>
      manager.put("service", { ...web, previousSpec: web.spec, updateStatus } as never),
    );
    expect(problems).toEqual([{ level: "error", title, cause: "task failed", command }]);
  });
});

test("warns when one more manager failure would cause loss of quorum", () => {
  const manager = (id, state) =>
    sample.node(id, id, {
      manager: { raftId: 1, address: "" },
      status: { state, message: "heartbeat failure", address: "", downSince: sample.at },
    });
  const problems = found((rows) => {
    for (const [id, state] of [
      ["m1", "ready"],
      ["m2", "ready"],
      ["m3", "down"],
    ])
      rows.put("node", manager(id, state));
  });
  expect(problems.map(({ title }) => title).sort()).toEqual([
    "Node m3 is down",
    "One more manager failure will cause loss of quorum",
  ]);
  expect(problems).toContainEqual(
    expect.objectContaining({
      cause: expect.stringContaining("bring m3 back"),
      command: "skein node inspect --pretty m3",
    }),
  );
});

test.each([
  ["m2", "skein node promote --no-vote m2"],
  ["m2 w1", "skein node promote w1"],
  ["w1", undefined],
  ["m2 m3", undefined],
])("advises a cluster of m1 and %s about its number of managers: %s", (nodes, command) => {
  const runner = new ScenarioRunner();
  for (const line of ["wait 1000", `nodes ${nodes}`]) runner.run(line);
  expect(findProblems(runner.world.state, 0).map((problem) => problem.command)).toEqual(command ? [command] : []);
});

test.each([
  ["kill m1", "skein node ls"],
  ["label m1 skein.ingress=false", "skein node update --label-add skein.ingress=true m1"],
])("advises the ingress label only for a node that is ready (%s)", (line, command) => {
  const runner = new ScenarioRunner();
  for (const each of ["create web skein.http.host=shop.example skein.http.port=80", line]) runner.run(each);
  expect(findProblems(runner.world.state, 0).find(({ id }) => id === "ingress-nodes")).toMatchObject({ command });
});

test("names the nodes that run an older version", () => {
  const node = (id, version) => {
    const row = sample.node(id, id);
    return { ...row, description: { ...row.description, engineLabels: { "skein.version": version } } };
  };
  const problems = found((rows) => {
    for (const [id, version] of [
      ["a", "0.10.0"],
      ["b", "0.9.0"],
    ])
      rows.put("node", node(asId(id), version) as never);
  });
  expect(problems).toMatchObject([{ level: "warning", title: "1 of 2 nodes do not run Skein 0.10.0 yet", cause: "b" }]);
});

test("does not let a node's hostname inject text into the suggested command", () => {
  const status = { state: "down", message: "", address: "" };
  const problems = found((manager) => manager.put("node", sample.node("n1", "w1; echo hello", { status })));
  expect(problems).toMatchObject([{ command: "skein node ps n1" }]);
});

test("advises a restart of the engine if that is why a node is down", () => {
  const status = { state: "down", message: "the node cannot run tasks: the engine is unavailable", address: "" };
  const problems = found((manager) => manager.put("node", sample.node("n1", "w1", { status })));
  expect(problems).toMatchObject([
    { cause: expect.stringMatching(/On w1, run:$/), command: "systemctl restart docker" },
  ]);
});
