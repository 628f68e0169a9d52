import { expect, test } from "vitest";
import { volumeId } from "../../../model/cluster/volume.ts";
import { asId } from "../../../model/shared/id.ts";
import { isLive } from "../../../model/task/task.ts";
import { getMissingMark } from "../../../model/volume/mark.ts";
import { getKeptVolumeName } from "../../../model/volume/move-protocol.ts";
import { createCluster } from "./test/cluster.ts";

const nodeId = asId<"node">("w2");

/** The service db runs on w2, and has stopped for the switch to a kept copy on the same node. */
function startSwitch() {
  const cluster = createCluster();
  cluster.update("constraint=node.hostname!=m1");
  cluster.plan();
  cluster.refresh();
  const { id: standbyId } = cluster.active();
  cluster.backUp();
  cluster.settle();
  cluster.setStatus("w1", "down");
  cluster.restore("recoverService", "w2");
  cluster.plan();
  cluster.join("a1");
  cluster.run({ kind: "startFailover", id: cluster.service.id, slot: 1, standbyId, replacesData: true });
  cluster.settle();
  const getCopy = () => cluster.state.volume(volumeId(nodeId, "data"));
  const mark = getMissingMark(getCopy());
  const report = (volume) => {
    const { content, directoryId, isMarked } = volume ?? {};
    const hasKeptFiles = content !== "data" || directoryId === "installed";
    const volumes = ["data", "wal"].flatMap((name) => [
      ...(volume === undefined ? [] : [{ name, content, directoryId, ...(isMarked && { mark }) }]),
      ...(hasKeptFiles ? [{ name: getKeptVolumeName(name, standbyId), content: "data" }] : []),
    ]);
    cluster.run({ kind: "reportVolumes", nodeId, inventory: { storeId: "w2", volumes } });
  };
  const fail = () => cluster.run({ kind: "endFailover", standbyId, outcome: { error: "disk error" } });
  const noteRevert = (hasCopy = true) =>
    cluster.run({ kind: "noteStandby", standbyId, event: { kind: "reverted", hasCopy } });
  const listNodes = () =>
    cluster.state
      .tasksOfService(cluster.service.id)
      .filter(isLive)
      .map((task) => task.nodeId);
  return { report, fail, noteRevert, listNodes, getCopy };
}

/** What the node can report while it installs the copy and then takes it back, in this order. */
const steps = [
  { content: "data", directoryId: "original", isMarked: true },
  { content: "empty", directoryId: "original", isMarked: true },
  undefined,
  { content: "empty", directoryId: "installed" },
  { content: "data", directoryId: "installed" },
  { content: "data", directoryId: "installed", isMarked: true },
  undefined,
  { content: "empty", directoryId: "restored" },
  { content: "data", directoryId: "restored" },
];
const orders = [...steps.keys()].flatMap((last) => [...steps.keys()].slice(last).map((late) => ({ last, late })));

test.each(orders)("restarts the task if report $last precedes the revert and report $late follows it", (order) => {
  const { report, fail, noteRevert, listNodes, getCopy } = startSwitch();
  for (const step of steps.slice(0, order.last + 1)) report(step);
  fail();
  expect(listNodes()).toEqual([]);
  noteRevert();
  report(steps[order.late]);
  report(steps.at(-1));
  expect([getCopy().state.kind, listNodes()]).toEqual(["chosen", ["w2"]]);
});

test("no longer treats the copy as chosen if a user deletes the restored volume", () => {
  const { report, fail, noteRevert, getCopy } = startSwitch();
  fail();
  noteRevert();
  for (const step of [steps.at(-1), undefined]) report(step);
  expect(getCopy().state).toEqual({ kind: "deleted", previous: { kind: "current" } });
});

test.each([
  [1, "deleted"],
  [2, "deleted"],
  [3, "deleted"],
  [4, "unconfirmed"],
])("starts no task if the node cannot undo the switch after step %i, and lists the copy as %s", (last, state) => {
  const { report, fail, noteRevert, listNodes, getCopy } = startSwitch();
  for (const step of steps.slice(0, last + 1)) report(step);
  fail();
  noteRevert(false);
  expect([getCopy().state.kind, listNodes()]).toEqual([state, [undefined]]);
});

test("restarts the task if the standby copy was lost before the node changed any volume", () => {
  const { report, fail, noteRevert, listNodes } = startSwitch();
  report(steps[0]);
  fail();
  noteRevert(false);
  expect(listNodes()).toEqual(["w2"]);
});
