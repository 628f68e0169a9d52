import { expect, test } from "vitest";
import type { RolloutScope } from "../../../model/api/rollout-responses.ts";
import { convertStatus } from "../../api/convert/task.ts";
import { ScenarioRunner } from "../scenario/runner.ts";
import { describeRollouts } from "./status.ts";

function describeAfter(lines: string, scope: Partial<RolloutScope> = {}) {
  const script = new ScenarioRunner();
  for (const line of lines.split("; ")) script.run(line);
  const { state: view, now } = script.world;
  const services = [...view.services()];
  const scopes = services.map(({ id }) => ({ id, ...scope }));
  const describeTask = (task) => convertStatus(task, { now });
  return [...describeRollouts(services, scopes, { view, now, describeTask }).values()][0];
}

const broken = "work; update web image=web:2; work; report web.1b=failed:7; wait 6000; work; wait 6000";
const rejectedThrice = "noimage web.1a; noimage web.1b; wait 5000; noimage web.1c";

test.each([
  ["create web replicas=2; report web.1a=running", "1/2 running starting"],
  ["create web replicas=2; work", "2/2 running monitoring"],
  ["create web replicas=2; work; wait 5000", "2/2 running converged"],
  ["create web replicas=0", "0/0 running converged"],
  ["create web replicas=2; work; report web.2a=failed:1", "1/2 running starting"],
  ["create web replicas=2 restart=none; work; report web.2a=failed:1", "1/2 running failed"],
  ["create web restart=none; work; report web.1a=complete", "1/1 running converged"],
  ["nodes w1; create web global; work; wait 5000", "2/2 running converged"],
  ["create web job=2:2; work; report web.1a=complete", "1/2 complete starting"],
  ["create web job=1:1 restart=none; work; report web.m1a=failed:1", "0/1 complete failed"],
  ["create web job=1:1 label=skein.schedule=@daily", "0/1 scheduled converged"],
  ["create web replicas=2; work; update web image=web:2; work", "1/2 updated starting"],
  ["create web; work; update web skein.stopped=true", "1/0 stopped starting"],
  [`create web; ${broken}`, "1/1 running failed"],
  [`create web; ${rejectedThrice}`, "0/1 running starting"],
  [`create web; ${rejectedThrice}; wait 10000; noimage web.1d`, "0/1 running crash-loop"],
  [`create web global; ${rejectedThrice.replaceAll("web.1", "web.m1")}`, "0/1 running starting"],
])("describes the rollout after: %s", (lines, expected) => {
  const { Done, Desired, Goal, Outcome } = describeAfter(lines);
  expect(`${Done}/${Desired} ${Goal} ${Outcome}`).toBe(expected);
});

test("counts a completed rollback as a success only if the user has requested it", () => {
  expect(describeAfter(`create web; ${broken}`).Failure).toContain("the update failed and was rolled back");
  expect(describeAfter(`create web; ${broken}`, { isRollback: true }).Outcome).toBe("converged");
});

test("names global replicas after their nodes, and sorts slots by number", () => {
  expect(describeAfter("create web global").Replicas.map(({ Name }) => Name)).toEqual(["web.m1"]);
  expect(describeAfter("create web replicas=10").Replicas.at(-1)?.Name).toBe("web.10");
});

test("identifies an error that has a countdown, and names the crashed task", () => {
  const [first, second] = ["1", "2000"].map(
    (ms) => describeAfter(`create web; work; report web.1a=failed:1; wait ${ms}`).Replicas[0],
  );
  expect(first).toMatchObject({ ErrorID: second.ErrorID ?? "missing", Crash: { TaskID: expect.any(String) } });
  expect(first.Error).not.toBe(second.Error);
});

test.each([
  ["report db.1a=complete", "task db.1 failed: the task exited with code 0"],
  ["report db.2a=failed:1", undefined],
])("evaluates only the restored slot after: %s", (line, failure) => {
  const rollout = describeAfter(`create db replicas=2 restart=none; work; ${line}`, { restoredSlot: 1 });
  expect([rollout.Failure, rollout.Desired]).toEqual([failure, 1]);
});

test("fails a restored slot whose node is drained", () => {
  const lines = "create db volume=data:/data; work; availability m1 drain; work";
  expect(describeAfter(lines, { restoredSlot: 1 }).Failure).toContain("task db.1 cannot start");
});

test.each([
  ["1970-01-01T00:00:00Z", "failed"],
  ["2999-01-01T00:00:00Z", "converged"],
])("counts only the crashes since a restore at %s", (restoredAt, outcome) => {
  const crashes = ["a", "b", "c"].map((task) => `report db.1${task}=failed:1; wait 60000; work`).join("; ");
  expect(describeAfter(`create db; work; ${crashes}; wait 120000`, { restoredSlot: 1, restoredAt }).Outcome).toBe(
    outcome,
  );
});

test("ignores a failed release command only on request", () => {
  const update = "update db image=db:2 onfail=pause skein.release.command=migrate";
  const lines = `create db; work; ${update}; work; report db.release-a=failed:1; wait 6000`;
  expect(describeAfter(lines)).toMatchObject({ Outcome: "failed", ReleaseTaskID: expect.any(String) });
  expect(describeAfter(lines, { ignoresReleaseAndCanary: true }).Outcome).toBe("converged");
});
