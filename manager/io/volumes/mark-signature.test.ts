import { expect, test } from "vitest";
import { volumeId } from "../../../model/cluster/volume.ts";
import { parseInventoryReply } from "../../../model/parse/volume-message.ts";
import { asId } from "../../../model/shared/id.ts";
import { getMissingMark, type VolumeMark } from "../../../model/volume/mark.ts";
import { ScenarioRunner } from "../../plan/scenario/runner.ts";
import { createDraft } from "../../store/draft.ts";
import { apply } from "../../store/state.ts";
import { signMark, verifyMarks } from "./mark-signature.ts";

/** Runs a database on w1. The node w2 has joined, and has not sent its first report. */
function setUp() {
  const scenario = new ScenarioRunner();
  const { world } = scenario;
  const lines = ["availability m1 pause", "nodes w1", "store w1", "holds w1 data", "create db volume=data:/data"];
  for (const line of [...lines, "work", "nodes w2", "store w2", "wait 1000"]) scenario.run(line);
  const report = (node: string, mark: VolumeMark): void => {
    const volumes = [{ name: "data", content: "data", mark }];
    const { inventory } = parseInventoryReply({ version: 1, inventory: { storeId: node, volumes } });
    world.mustRun({ kind: "reportVolumes", nodeId: asId(node), inventory: verifyMarks(world.state, inventory) });
  };
  const sign = (mark: VolumeMark, copy = { name: "data", storeId: "w2" }) => signMark(world.state, copy, mark);
  const isStopping = (): boolean => scenario.run("tasks db").includes("want=shutdown");
  return { scenario, world, report, sign, isStopping, claim: { at: world.now, replaces: ["w1"] } };
}

type Setup = ReturnType<typeof setUp>;

test("stops the task on a replaced copy when a manager has signed the claim", () => {
  const { report, sign, isStopping, claim } = setUp();
  report("w2", sign(claim));
  expect(isStopping()).toBe(true);
});

test.each<[string, (setup: Setup) => VolumeMark]>([
  ["has no signature", ({ claim }) => claim],
  ["was signed for another volume", ({ sign, claim }) => sign(claim, { name: "logs", storeId: "w2" })],
  ["was signed for another node", ({ sign, claim }) => sign(claim, { name: "data", storeId: "w3" })],
  ["was signed with another time", ({ sign, claim }) => ({ ...sign({ ...claim, at: 5 }), ...claim })],
  ["was signed for another copy", ({ sign, claim }) => ({ ...sign({ ...claim, replaces: ["w3"] }), ...claim })],
  [
    "was signed in a drill",
    ({ world, claim }) => {
      const cluster = () => ({ ...world.state.cluster(), restoredAt: 5 });
      return signMark(Object.assign(Object.create(world.state), { cluster }), { name: "data", storeId: "w2" }, claim);
    },
  ],
  ["is older than the other copy", ({ sign, claim }) => sign({ ...claim, at: 5 })],
  [
    "was signed with another key",
    ({ world, claim }) => {
      const cluster = () => ({ ...world.state.cluster(), rootCa: { certificate: "", key: "other" } });
      return signMark(Object.assign(Object.create(world.state), { cluster }), { name: "data", storeId: "w2" }, claim);
    },
  ],
])("leaves another node's copy in use when the claim %s", (_, forge) => {
  const setup = setUp();
  setup.report("w2", forge(setup));
  expect(setup.isStopping()).toBe(false);
  for (const line of ["restart db", "work"]) setup.scenario.run(line);
  expect(setup.scenario.run("tasks db")).toContain("db.1b running on w1");
});

test("accepts the marks of a restored cluster, and signs them again after `swarm resume`", () => {
  const { world, report, sign, isStopping, claim } = setUp();
  const draft = createDraft(world.state);
  draft.put("cluster", { ...world.state.cluster(), restoredAt: 5 });
  apply(world.state, { index: world.state.index + 1, nowMs: world.now, changes: draft.changes() });
  const provisional = sign(claim);
  report("w2", provisional);
  expect(isStopping()).toBe(true);
  const getMissing = () => getMissingMark(world.state.volume(volumeId(asId("w2"), "data")));
  expect(getMissing()).toBeUndefined();
  world.mustRun({ kind: "resumeSchedules" });
  expect(getMissing()).toEqual(claim);
  report("w2", sign(claim));
  expect(getMissing()).toBeUndefined();
});

test("does not sign a claim that a node has made up", () => {
  const { world, report, claim } = setUp();
  report("w2", claim);
  expect([...world.state.volumes()].flatMap((copy) => getMissingMark(copy) ?? [])).toEqual([]);
});

test("takes a node's own copy out of use without a signature", () => {
  const { world, report, isStopping } = setUp();
  report("w1", { at: Number.MAX_SAFE_INTEGER, isSuperseded: true });
  expect(isStopping()).toBe(false);
  report("w1", { at: world.now, isSuperseded: true });
  expect(isStopping()).toBe(true);
});

test("keeps a task away from a host that joins with a down node's identity, if a node label constrains the task", () => {
  const { scenario } = setUp();
  const pin = ["label w1 db=yes", "update db constraint=node.labels.db==yes", "work", "work", "holds w2", "kill w1"];
  for (const line of [...pin, "nodes w3", "store w3 w1 w1", "holds w3 data", "wait 600000", "work"]) scenario.run(line);
  expect(scenario.run("tasks db")).not.toContain("running on w3");
  for (const line of ["label w3 db=yes", "work"]) scenario.run(line);
  expect(scenario.run("tasks db")).toContain("running on w3");
});

test("keeps a task waiting for its node when another node adopts that node's hostname and store ID", () => {
  const { scenario } = setUp();
  for (const line of ["holds w2", "kill w1", "store w2 w1 w1", "holds w2 data", "wait 600000", "work"])
    scenario.run(line);
  expect(scenario.run("tasks db")).not.toContain("running on w2");
});
