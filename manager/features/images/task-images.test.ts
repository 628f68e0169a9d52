import { beforeEach, expect, test } from "vitest";
import type { BackupRun } from "../../../model/backup/run.ts";
import { newMeta } from "../../../model/cluster/meta.ts";
import { asId } from "../../../model/shared/id.ts";
import type { AssignmentItem } from "../../../model/task/assignment.ts";
import { Assigner } from "../../assign/assigner.ts";
import { managerFeatures } from "../../control/test/features.ts";
import { computeItems } from "../../plan/scenario/items.ts";
import { createDraft } from "../../store/draft.ts";
import { apply } from "../../store/state.ts";
import { authorizeBlobDownload } from "./blob-channel.ts";
import { blobOf, digestOf, ImageScenario } from "./test/image-scenario.ts";

let scenario: ImageScenario;
let assigner: Assigner;
beforeEach(() => {
  scenario = new ImageScenario();
  assigner = new Assigner(
    () => scenario.world.state,
    managerFeatures,
    (error) => expect.unreachable(error.message),
  );
  scenario.world.onApplied = (changes) => assigner.onCommit(changes);
  scenario.push("a", "app:1", { stack: "shop", layers: [blobOf("layer")] });
});

const onW4 = "constraint=node.hostname==w4";

function getItems<Kind extends AssignmentItem["kind"]>(node: string, kind: Kind) {
  const items = [...(assigner.getAssignments(asId(node))?.own.values() ?? [])];
  return items.filter((item): item is AssignmentItem & { kind: Kind } => item.kind === kind);
}

function mayDownload(from: string, to: string, body: unknown): boolean {
  return authorizeBlobDownload(scenario.world.state, { from: asId(from), to: asId(to), body });
}

test("assigns an image to the nodes that store or run it, and updates their list of source nodes", () => {
  expect(getItems("w4", "image")).toEqual([]);
  scenario.deploy("shop_web", "a", { stack: "shop", options: onW4 });
  expect(getItems("w1", "image")).toMatchObject([{ isTarget: true, sources: ["m1"] }]);
  expect(getItems("w4", "task")).toMatchObject([{ storedImage: digestOf("a") }]);
  expect(getItems("w4", "image").map(({ isTarget, sources }) => [isTarget, sources])).toEqual([
    [undefined, ["m1", "w1"]],
  ]);
  scenario.setState("down", "m1");
  scenario.place();
  expect(getItems("w4", "image")).toMatchObject([{ sources: ["w1", "m1", "w2"] }]);
});

test.each(["bank", ""])("does not let a task in stack %j pull the image of another stack by digest", (stack) => {
  scenario.deploy("web", "a", { stack, options: onW4 });
  expect(getItems("w4", "task").map(({ storedImage }) => storedImage)).toEqual([undefined]);
  expect(getItems("w4", "image")).toEqual([]);
  expect(mayDownload("w4", "m1", { image: digestOf("a"), digest: digestOf("layer") })).toBe(false);
});

test("assigns the image to a waiting task when the task's stack pushes that image", () => {
  scenario.deploy("bank_web", "a", { stack: "bank", options: onW4 });
  expect(getItems("w4", "image")).toEqual([]);
  scenario.push("a", "app:1", { stack: "bank" });
  expect(getItems("w4", "task")).toMatchObject([{ storedImage: digestOf("a") }]);
});

test("keeps an uploaded layer on its node until the layer is discarded", () => {
  expect(getItems("w3", "blob")).toEqual([]);
  const layer = { ...blobOf("new"), diffId: digestOf("tar") };
  scenario.world.mustRun({ kind: "saveLayer", stack: "shop", layer, nodeId: asId("w3") });
  expect(getItems("w3", "blob")).toEqual([{ kind: "blob", digest: digestOf("new") }]);
  scenario.world.mustRun({ kind: "discardLayers", stack: "shop", diffIds: [layer.diffId] });
  expect(getItems("w3", "blob")).toEqual([]);
});

test("lets a node download only the blobs of the images that it stores or runs", () => {
  scenario.push("secret", "db:1");
  scenario.deploy("shop_web", "a", { stack: "shop", options: onW4 });
  const request = { image: digestOf("a"), digest: digestOf("layer") };
  expect(["w1", "w4", "w3"].map((from) => mayDownload(from, "m1", request))).toEqual([true, true, false]);
  expect(mayDownload("w4", "w3", request)).toBe(false);
  for (const body of [null, "a", {}, { ...request, digest: digestOf("secret") }, { image: [request.image] }])
    expect(mayDownload("w4", "m1", body)).toBe(false);
});

test("makes the service's image available to the container that verifies a backup", () => {
  scenario.deploy("shop_db", "a", { stack: "shop", options: "replicas=0" });
  const draft = createDraft(scenario.world.state);
  const service = draft.serviceByName("shop_db");
  const Labels = { ...service.spec.Labels, "skein.backup.verify-command": "check" };
  draft.put("service", { ...service, spec: { ...service.spec, Labels } });
  const run = {
    ...{ id: "run", meta: newMeta(0), kind: "verify", state: "running", slot: 1, nodeId: "w4" },
    service: { id: draft.serviceByName("shop_db")?.id },
    job: { id: "job", spec: { kind: "restore", checkCommand: "check" } },
  };
  draft.put("backupRun", run as unknown as BackupRun);
  const jobs = [...computeItems(draft, asId("w4")).values()].filter((item) => item.kind === "backupJob");
  expect(jobs).toMatchObject([{ scratchTask: { storedImage: digestOf("a") } }]);
  const body = { image: digestOf("a"), digest: digestOf("layer") };
  const mayFetch = (from: string): boolean => authorizeBlobDownload(draft, { from: asId(from), to: asId("m1"), body });
  expect([mayFetch("w4"), mayFetch("w3")]).toEqual([true, false]);
});

test("makes the service's current image available to the node of its standby copy", () => {
  const { state, now, onApplied } = scenario.world;
  const store = (row) =>
    onApplied(apply(state, { index: state.index + 1, nowMs: now, changes: [{ table: "standby", id: "copy", row }] }));
  const listImages = () => getItems("w4", "image").map(({ digest }) => digest);
  const mayFetch = (from) => mayDownload(from, "m1", { image: digestOf("a"), digest: digestOf("layer") });
  scenario.push("b", "app:2", { stack: "shop" });
  scenario.deploy("shop_db", "b", { stack: "shop", options: "replicas=0" });
  expect(listImages()).toEqual([]);

  const serviceId = state.serviceByName("shop_db").id;
  store({ id: "copy", meta: newMeta(0), serviceId, slot: 1, volumes: ["data"], from: "w1", to: "w4", wantedSince: 0 });
  expect(listImages()).toEqual([digestOf("b")]);
  scenario.deploy("shop_db", "a", { stack: "shop", options: "replicas=0" });
  expect(listImages()).toEqual([digestOf("a")]);
  expect([mayFetch("w4"), mayFetch("w3")]).toEqual([true, false]);

  store(undefined);
  expect(listImages()).toEqual([]);
  expect(mayFetch("w4")).toBe(false);
});

test.each([
  ["a", 1],
  ["b", 0],
])("after a push of image %s, a service that has lacked image a runs %i tasks within seconds", (image, count) => {
  scenario.deploy("web", "a", { stack: "shop" });
  for (const [index, letter] of [..."abcdef"].entries()) {
    scenario.run(`noimage web.1${letter}`);
    if (index > 0 && letter !== "f") scenario.run(`wait ${5_000 * 2 ** (index - 1)}`);
  }
  scenario.push(image, "app:1", { stack: "shop" });
  for (const line of ["work", "wait 5000", "work"]) scenario.run(line);
  expect([...scenario.world.state.tasks()].filter(({ status }) => status.state === "running")).toHaveLength(count);
});
