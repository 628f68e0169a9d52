import { describe, expect, test } from "vitest";
import { asId } from "../../../base/id.ts";
import { FakeManager, sample } from "../test/fake-manager.ts";
import { problemsOf } from "./problem.ts";

const now = sample.at + 120_000;
const found = (fill: (manager: FakeManager) => void, at = now) => {
  const manager = new FakeManager();
  fill(manager);
  return problemsOf(manager.view(), at).map(({ level, title, cause, command }) => ({ level, title, cause, command }));
};
const web = sample.service("web", sample.spec("web"));
const task = (id, state, more = {}) =>
  sample.task(id, web, { slot: Number(id), status: { state, timestamp: sample.at, message: "" }, ...more });

test("a cluster that does what it should has no problems", () => {
  const problems = found((manager) => {
    manager.put("node", sample.node("n1", "w1"));
    manager.put("service", web);
    for (const id of ["1", "2"]) manager.put("task", task(id, "running"));
  });
  expect(problems).toEqual([]);
});

describe("a service", () => {
  test("whose tasks find no node says why, and who explains it", () => {
    const status = { state: "pending", timestamp: sample.at, message: "", error: "no suitable node" };
    const problems = found((manager) => {
      manager.put("service", web);
      manager.put("task", task("1", "running"));
      manager.put("task", { ...task("2", "pending"), status });
    });
    const command = "skein service explain web";
    expect(problems).toEqual([
      { level: "warning", title: "web: 1 of 2 tasks run", cause: "no suitable node", command },
    ]);
  });

  test("whose tasks all run, and whose next one has found no node for a minute", () => {
    const status = { state: "pending", timestamp: sample.at, message: "", error: "no suitable node" };
    const fill = (manager) => {
      manager.put("service", web);
      for (const row of [task("1", "running"), task("2", "running"), task("3", "pending", { slot: 1, status })])
        manager.put("task", row);
    };
    expect(found(fill, sample.at)).toEqual([]);
    expect(found(fill)).toMatchObject([{ title: "A new task of web finds no node" }]);
  });

  test("that has just been made is no problem yet, and is one after a minute", () => {
    const fill = (manager) => {
      manager.put("service", web);
      for (const id of ["1", "2"]) manager.put("task", task(id, "preparing"));
    };
    expect(found(fill, sample.at + 1_000)).toEqual([]);
    expect(found(fill)).toMatchObject([{ level: "error", title: "web does not run", cause: /preparing/ }]);
  });

  test("fails since its first failure, not since the latest", () => {
    const manager = new FakeManager();
    manager.put("service", web);
    const ended = (id, state, minutes) =>
      task(id, state, {
        slot: 1,
        meta: { version: 1, createdAt: sample.at + minutes * 60_000, updatedAt: 0 },
        status: { state, timestamp: sample.at + minutes * 60_000 + 1, message: "", error: "exit 3" },
      });
    for (const row of [ended("1", "shutdown", 0), ended("2", "failed", 5), ended("3", "failed", 6)])
      manager.put("task", row);
    manager.put("task", { ...ended("4", "starting", 7), restart: { attempt: 2, error: "exit 3" } });
    expect(problemsOf(manager.view(), now)[0]?.since).toBe(sample.at + 5 * 60_000 + 1);
  });

  test.each([
    ["paused", "The update of web is paused", "skein service rollback web"],
    ["rollback_paused", "The rollback of web is paused", "skein service ps --no-trunc web"],
  ])("with the update state %s", (state, title, command) => {
    const updateStatus = { state, startedAt: sample.at, message: "task failed" };
    const problems = found((manager) => manager.put("service", { ...web, updateStatus } as never));
    expect(problems).toEqual([{ level: "error", title, cause: "task failed", command }]);
  });
});

test("nodes that are down come first, and a majority that hangs on one manager is said", () => {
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
    "One more lost manager stops all changes",
  ]);
});

test("nodes of an older version are named", () => {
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

test("a node's own name adds nothing to a command that people paste", () => {
  const status = { state: "down", message: "", address: "" };
  const problems = found((manager) => manager.put("node", sample.node("n1", "w1; echo hello", { status })));
  expect(problems).toMatchObject([{ command: "skein node ps n1" }]);
});
