import { expect, test } from "vitest";
import { asId } from "../../model/shared/id.ts";
import type { VolumeMark } from "../../model/volume/mark.ts";
import { joinCommand } from "../plan/scenario/leader.ts";
import { ScenarioRunner } from "../plan/scenario/runner.ts";

/** Restores a state in which db runs on w1. With `hasOldCopy`, db has moved there from w2. No node has reported yet. */
function restoreState({ hasOldCopy }: { readonly hasOldCopy: boolean }) {
  const scenario = new ScenarioRunner();
  const { world } = scenario;
  const run = (...lines: readonly string[]): string => lines.map((line) => scenario.run(line)).join("\n");
  const join = (name: string): string => run(`nodes ${name}`, `store ${name}`, `holds ${name}`);
  const firstNode = hasOldCopy ? "w2" : "w1";
  run("availability m1 pause");
  join(firstNode);
  run("create db volume=data:/data", "work", `holds ${firstNode} data`);
  for (const name of ["w1", "w2", "w3", "w4"]) if (name !== firstNode) join(name);
  if (hasOldCopy) run("move db w1", "move db stop", "work", "move db commit", "work", "holds w1 data");
  const manager = { raftId: 2, address: "m2" };
  const backupCreatedAt = "2026-03-02T12:00:00Z";
  world.mustRun({ kind: "restoreBackup", node: joinCommand("m2", "manager"), manager, backupCreatedAt });
  run("wait 10000");
  const restoredAt = world.now;
  /** Reports the node's copy with the mark of the nth move after the backup. */
  const report = (name: string, move: number, mark: Omit<VolumeMark, "at">): void => {
    const volumes = [{ name: "data", content: "data", mark: { ...mark, at: restoredAt - 1000 + move } }] as const;
    world.mustRun({ kind: "reportVolumes", nodeId: asId(name), inventory: { storeId: name, volumes } });
    run("work");
  };
  const reportMoved = (from: string, to: string, move: number): void =>
    report(from, move, { isSuperseded: true, replacedBy: to });
  return { run, report, reportMoved, world };
}

const formatConnectHint = (missing: string, newest: string): string =>
  `connect ${missing} to the swarm, or, if its data is permanently lost, run "skein volume use data --node ${newest}"`;

test.each([true, false])("waits for the last node when the data moved twice (old copy: %s)", (hasOldCopy) => {
  const { run, report, reportMoved } = restoreState({ hasOldCopy });
  run("kill w3", "holds w4");
  reportMoved("w1", "w2", 1);
  reportMoved("w2", "w3", 2);
  expect(run("tasks db")).toContain(formatConnectHint("w3", "w2"));
  report("w3", 2, { replaces: ["w2", "w1"] });
  expect(run("tasks db")).toContain('to use the current data, run "skein volume use data --node w3"');
});

test("does not call an old copy current before its node has reported", () => {
  const { run, reportMoved } = restoreState({ hasOldCopy: true });
  run("kill w2", "holds w3", "holds w4");
  reportMoved("w1", "w2", 1);
  expect(run("tasks db")).toContain(formatConnectHint("w2", "w1"));
});

test("starts on the newest remaining copy when the data moved three times and the last node is lost", () => {
  const { run, reportMoved, world } = restoreState({ hasOldCopy: false });
  run("kill w4");
  reportMoved("w1", "w2", 1);
  reportMoved("w2", "w3", 2);
  reportMoved("w3", "w4", 3);
  expect(run("tasks db")).toContain(formatConnectHint("w4", "w3"));
  const command = { kind: "useVolume", name: "data", nodeId: asId("w3"), allowEmpty: false } as const;
  expect(JSON.stringify(world.mustRun(command))).toContain("old copy, and lacks any later writes to the copy on w4");
  expect(run("work")).toContain("running on w3");
});

test("does not offer an outdated copy in place of a deleted copy", () => {
  const { run, reportMoved } = restoreState({ hasOldCopy: false });
  run("kill w3", "holds w4", "holds w1", "report db.1a=failed", "wait 10000");
  reportMoved("w2", "w3", 2);
  expect(run("tasks db")).toContain(formatConnectHint("w3", "w2"));
});
