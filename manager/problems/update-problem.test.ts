import { beforeEach, describe, expect, test } from "vitest";
import { assertPresent } from "../../base/assert.ts";
import { listRevisions } from "../../model/service/revision.ts";
import { ScenarioRunner } from "../plan/scenario/runner.ts";
import { findProblems } from "./problem.ts";

let script: ScenarioRunner;
beforeEach(() => {
  script = new ScenarioRunner();
});

function play(...lines: readonly string[]) {
  for (const line of lines) script.run(line);
  return findProblems(script.world.state, script.world.now);
}

const getWeb = () => assertPresent(script.world.state.serviceByName("web"), "web");
const listFailures = () => listRevisions(getWeb()).map(({ failure }) => failure?.cause);
const error = "task: non-zero exit (7)";

function failUpdate(options: string) {
  play(`create web order=start-first ${options}`, "work", "update web image=web:2");
  return play("report web.1b=failed:7");
}

describe("an automatic rollback", () => {
  const rollback = {
    level: "warning",
    title: "The update of web failed and was rolled back",
    cause: `${error} (revision 2, image web:2)`,
    action: { kind: "dismiss" },
  };

  beforeEach(() => {
    failUpdate("onfail=rollback");
    play("work", "wait 60000");
  });

  test("is still reported after a leader change, after task history cleanup and after scaling", () => {
    expect(getWeb().updateStatus?.state).toBe("rollback_completed");
    expect(play("leader", "history 0", "scale web 2", "work", "wait 86400000")).toMatchObject([rollback]);
    expect([...script.world.state.tasks()].map(({ status }) => status.state)).toEqual(["running", "running"]);
    expect(listFailures()).toEqual([undefined, error, undefined]);
  });

  test("is no longer reported after the next update, even if that update is rolled back manually", () => {
    expect(play("update web image=web:3", "work", "work", "wait 60000")).toEqual([]);
    expect(play("rollback web", "work", "work", "wait 60000")).toEqual([]);
  });

  test("is no longer reported after it is dismissed, but its revision stays marked as failed", () => {
    const dismiss = () => script.world.turn([{ kind: "dismissRollback", id: getWeb().id }]).results[0];
    dismiss();
    expect(play()).toEqual([]);
    expect(listFailures()).toEqual([undefined, error]);
    expect(dismiss()).toMatchObject({ message: expect.stringContaining("has no automatic rollback to dismiss") });
  });

  test("is reported with a new problem ID when the next update also fails", () => {
    const [first] = play();
    const [second] = play("update web image=web:3", "report web.1c=failed:7");
    expect(second?.cause).toBe(`${error} (revision 3, image web:3)`);
    expect(second?.id).not.toBe(first?.id);
  });

  test("does not mark a revision as failed once it has been redeployed successfully", () => {
    expect(play("rollbackto web 2", "work", "work", "wait 60000")).toEqual([]);
    expect(play("rollback web", "work", "work", "wait 60000")).toEqual([]);
    expect(listFailures()).toEqual([undefined, undefined]);
  });
});

test("reports the task's error for a paused update, and leaves Docker's update message unchanged", () => {
  expect(failUpdate("onfail=pause")).toMatchObject([
    { title: "The update of web is paused", cause: error, action: { kind: "rollback" } },
  ]);
  expect(getWeb().updateStatus?.message).toMatch(/^update paused due to failure or early termination of task \S+$/);
  expect(listFailures()).toEqual([undefined, error]);
});

test("clears the problem when a paused update is rolled back manually, but keeps the revision marked as failed", () => {
  failUpdate("onfail=pause");
  expect(play("rollback web", "work", "wait 60000")).toEqual([]);
  expect(listFailures()).toEqual([undefined, error]);
});

test("reports why a paused update could not be rolled back", () => {
  play("network front", "create web onfail=rollback network=front", "work", "update web network=", "work");
  const problems = play("netrm front", "report web.1b=failed:7");
  expect(problems.map(({ cause }) => cause)).toEqual([
    expect.stringMatching(/exit \(7\); failed to roll back: .*network of the older version was removed/),
    "task: non-zero exit (7)", // The service is also not running.
  ]);
});

test("does not report a canary that is waiting for promotion as a paused update or a failed revision", () => {
  expect(play("create web label=skein.canary:1", "work", "update web image=web:2", "work")).toEqual([]);
  expect(getWeb().updateStatus?.hold?.phase).toBe("canary_ready");
  expect(listFailures()).toEqual([undefined, undefined]);
  expect(play("wait 3600000")).toMatchObject([{ action: { kind: "promote" } }]);
});

test("suggests activating a drained node only if the task cannot run on any other node", () => {
  const activate = { kind: "activate", node: "m1" };
  expect(play("availability m1 drain", "create web cpus=100")).toMatchObject([{ action: activate }]);
  expect(play("nodes w1")).toMatchObject([{ action: { kind: "explain" } }]);
});

test("points to the log of the failed task while its replacement waits to start", () => {
  const problems = play("create web", "work", "report web.1a=failed:7", "wait 60000", "report web.1b=failed:7");
  const failed = [...script.world.state.tasks()].filter(({ status }) => status.state === "failed");
  expect(problems).toMatchObject([{ title: "web is not running", task: failed[1]?.id, action: { kind: "logs" } }]);
});
