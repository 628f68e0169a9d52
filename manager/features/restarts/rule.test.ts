import { expect, test } from "vitest";
import { asId } from "../../../model/shared/id.ts";
import { Assigner } from "../../assign/assigner.ts";
import { managerFeatures } from "../../control/test/features.ts";
import { flattenAssignments } from "../../plan/scenario/items.ts";
import { ScenarioRunner } from "../../plan/scenario/runner.ts";

/** Returns the terms of the wanted tasks of `db`, from assignments that are updated incrementally. */
function getTerms(...lines: readonly string[]) {
  const script = new ScenarioRunner();
  const { world } = script;
  const assigner = new Assigner(() => world.state, managerFeatures);
  const listItems = () =>
    [...world.state.nodes()].flatMap(({ id }) => [...flattenAssignments(assigner.getAssignments(id)).values()]);
  world.onApplied = (changes) => {
    assigner.onCommit(changes);
    listItems();
  };
  world.mustRun({ kind: "addBackupTarget", id: "s3", target: { url: "s3:s3.test/b", key: "k", credentials: {} } });
  for (const line of lines) {
    if (line !== "interrupt") script.run(line);
    else {
      const reports = world.state
        .tasksOfNode(asId("w1"))
        .map(({ id }) => ({ taskId: id, state: "starting", isInterrupted: true, timestamp: 0, message: "" }) as const);
      world.observe({ kind: "reports", nodeId: asId("w1"), reports });
    }
  }
  return listItems()
    .filter((item) => item.kind === "task")
    .filter(({ serviceName, desiredState }) => serviceName === "db" && desiredState !== "shutdown")
    .map(({ localRestart }) => localRestart);
}

const database = ["store m1", "holds m1", "create db volume=data:/data", "work", "holds m1 data"];
const secondNode = ["nodes w1", "store w1", "holds w1"];
const oldCopy = [...database, ...secondNode, "holds w1 data", "forget data w1"];
const remote = [...database, "holds m1 data:remote"];

test.each([
  ["a stateless task", ["create db"]],
  ["the only copy of a volume", database],
  ["a volume whose old copy was removed", [...oldCopy, "holds w1"]],
  ["a remote volume if the task is not replaced", [...remote, "update db skein.on-lost=keep"]],
  ["disposable data", [...oldCopy, "update db skein.volume-affinity=off"]],
])("allows restarts for %s", (_, lines) => {
  expect(getTerms(...lines)).toEqual([{ isReplaced: false }]);
});

test.each([
  ["fenced", ["create db", "work", "update db skein.on-lost=fence"]],
  ["backup", [...database, "update db skein.backup.to=s3"]],
  ["backup", [...database, "create other volume=data:/data replicas=0 skein.backup.to=s3"]],
  ["operation", [...database, ...secondNode, "move db w1"]],
  ["oldCopy", oldCopy],
  ["externalData", remote],
])("sends the blocker %s to the node of a running task (%#)", (blockedBy, lines) => {
  expect(getTerms(...lines)).toEqual([{ blockedBy, isReplaced: false }]);
});

test.each(["job=1:1", "skein.release.command=migrate"])("never restarts a task of %s", (option) => {
  expect(getTerms(`create db ${option}`)).toEqual([undefined]);
});

const lost = [
  "nodes w1",
  "availability m1 pause",
  "create db volume=nas:/srv:nfs-driver",
  "work",
  "kill w1",
  "wait 60000",
];

test("marks a lost task as replaced once its replacement has a node", () => {
  const listReplaced = (...lines: readonly string[]) => getTerms(...lines).map((terms) => terms?.isReplaced);
  expect(listReplaced(...lost)).toEqual(["unchecked"]);
  expect(listReplaced(...lost, "interrupt")).toEqual([false]);
  expect(listReplaced(...lost, "interrupt", "availability m1 active").sort()).toEqual([false, true]);
});

test("lists the attempts that the leader has used", () => {
  const fail = (task: string) => ["work", `report ${task}=failed`, "wait 60000", "work"];
  const [terms] = getTerms("create db restart=any:1000:3", ...fail("db.1a"), ...fail("db.1b"));
  expect(terms?.attempts).toHaveLength(2);
});
