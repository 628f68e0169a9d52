import { beforeEach, expect, test } from "vitest";
import { asId } from "../../../model/shared/id.ts";
import { blobOf, ImageScenario } from "./test/image-scenario.ts";

let scenario: ImageScenario;
beforeEach(() => {
  scenario = new ImageScenario();
});

test("copies an image to the leader and one other node, and then deletes the copy on the node that received the upload", () => {
  scenario.stage("a", { seed: "w4" });
  scenario.place();
  expect(scenario.image("a")).toMatchObject({ targets: ["m1", "w1"], holders: [], seeds: ["w4"] });
  scenario.report("a", "complete", "w1");
  expect(scenario.image("a")).toMatchObject({ holders: ["w1"], seeds: ["w4"] });
  scenario.report("a", "complete", "m1");
  expect(scenario.image("a")?.holders).toEqual(["m1", "w1"]);
  expect(scenario.image("a")?.seeds).toBeUndefined();
  expect(scenario.place()).toBe(0);
});

test("prefers nodes that already have an image's layers, and otherwise selects the emptiest node", () => {
  const layers = [blobOf("base", 100)];
  scenario.push("v1", "app:1", { layers });
  scenario.push("other", "db:1");
  scenario.push("v2", "app:2", { layers });
  expect(scenario.image("other")?.holders).toEqual(["m1", "w2"]);
  expect(scenario.image("v2")?.holders).toEqual(["m1", "w1"]);
});

test("ignores a report from a node that was not selected to store the image", () => {
  scenario.stage("a");
  scenario.report("a", "complete", "w3", "w4");
  expect(scenario.image("a")?.holders).toEqual([]);
});

test("keeps an extra copy of an image only while one of the nodes that store it is down", () => {
  scenario.push("a", "app:1");
  scenario.setState("down", "w1");
  scenario.place();
  scenario.report("a", "complete", "w2");
  expect(scenario.image("a")?.holders).toEqual(["m1", "w2", "w1"]);
  scenario.setState("ready", "w1");
  scenario.place();
  expect(scenario.image("a")).toMatchObject({ targets: ["m1", "w2"], holders: ["m1", "w2"] });
});

test("adds a copy when a node that stores the image is removed from the swarm", () => {
  scenario.push("a", "app:1");
  scenario.world.mustRun({ kind: "removeNode", id: asId("w1"), force: true });
  scenario.place();
  expect(scenario.image("a")).toMatchObject({ targets: ["m1", "w2"], holders: ["m1"] });
});

test("selects no new node while all nodes that store the image are down", () => {
  scenario.push("a", "app:1");
  scenario.setState("down", "m1", "w1");
  scenario.place("w4");
  expect(scenario.image("a")).toMatchObject({ targets: ["m1", "w1"], holders: ["m1", "w1"] });
});

test("changes nothing when no node has reported since a leader change", () => {
  scenario.push("a", "app:1");
  scenario.world.changeLeader();
  scenario.reports.clear();
  scenario.setState("unknown", "m1", "w1");
  expect(scenario.place("w4")).toBe(0);
});

test("lets a node download an image again after the node has lost the image files", () => {
  scenario.push("a", "app:1");
  scenario.report("a", "fetching", "m1");
  expect(scenario.image("a")).toMatchObject({ targets: ["m1", "w1"], holders: ["w1"] });
});

test("selects another node when a copy fails, and writes nothing to the cluster state when the failed node retries", () => {
  scenario.stage("a");
  scenario.place();
  scenario.report("a", "complete", "m1");
  scenario.report("a", "failed", "w1");
  const { meta, failures } = scenario.image("a") ?? {};
  expect(failures).toEqual([{ nodeId: "w1", error: "disk full" }]);
  scenario.report("a", "fetching", "w1");
  expect(scenario.image("a")?.meta).toBe(meta);
  scenario.report("a", "complete", "w2");
  expect(scenario.image("a")?.targets).toEqual(["m1", "w2"]);
  expect(scenario.image("a")?.failures).toBeUndefined();
});

test("stops selecting more nodes when every selected node fails to copy the image", () => {
  scenario.stage("a");
  scenario.place();
  for (let round = 0; round < 3; round += 1) scenario.report("a", "failed", ...(scenario.image("a")?.targets ?? []));
  expect(scenario.image("a")?.targets).toHaveLength(4);
});

test("does not store an image on nodes that have a full disk", () => {
  scenario.describe("m1", { exhaustedDisks: ["/var/lib/skein"] });
  scenario.describe("w1", { fullDisks: ["/var/lib/skein"] });
  scenario.describe("w2", { fullDisks: ["/var/lib/skein"] });
  scenario.push("a", "app:1");
  expect(scenario.image("a")?.holders).toEqual(["w3", "w4"]);
});

test("keeps one copy while only one node is available, and adds a second copy when another node becomes available", () => {
  scenario.setState("down", "w1", "w2", "w3", "w4");
  scenario.push("a", "app:1");
  expect(scenario.image("a")?.targets).toEqual(["m1"]);
  expect(scenario.place()).toBe(0);
  scenario.setState("ready", "w3");
  scenario.place();
  expect(scenario.image("a")?.targets).toEqual(["m1", "w3"]);
});

test("selects a reconnecting node when no other node can store the second copy", () => {
  scenario.setState("down", "w1", "w2", "w3");
  scenario.setState("unknown", "w4");
  scenario.stage("a");
  scenario.place();
  expect(scenario.image("a")?.targets).toEqual(["m1", "w4"]);
});

test("keeps the extra copy on a ready node until the other nodes that store the image have reconnected", () => {
  scenario.push("a", "app:1");
  scenario.setState("down", "w1");
  scenario.place();
  scenario.report("a", "complete", "w2");
  scenario.setState("unknown", "m1", "w2");
  scenario.setState("ready", "w1");
  scenario.place("w4");
  expect(scenario.image("a")?.holders).toContain("w1");
});

test("keeps a newly added platform on the node that downloaded it until the other nodes have copied the new blobs", () => {
  const cached = { source: "postgres", seed: "w4" };
  const reportComplete = (): void => scenario.report("a", "complete", ...(scenario.image("a")?.targets ?? []));
  scenario.stage("a", { ...cached, seed: "w1" });
  scenario.place();
  reportComplete();
  scenario.stage("a", { ...cached, layers: [blobOf("arm")] });
  scenario.place();
  expect(scenario.image("a")).toMatchObject({ holders: [], seeds: ["w4"] });
  reportComplete();
  expect(scenario.image("a")?.seeds).toBeUndefined();
});

test("keeps a cached image on the node that downloaded it, and does not copy it to a drained leader", () => {
  scenario.run("availability m1 drain");
  scenario.stage("a", { source: "postgres", seed: "w4" });
  scenario.place();
  expect(scenario.image("a")?.targets).toEqual(["w4", "w1"]);
});

test("does not store a second copy of a cached image on a nearly full disk", () => {
  for (const node of ["m1", "w1", "w2", "w3"]) scenario.describe(node, { fullDisks: ["/var/lib/skein"] });
  scenario.stage("a", { source: "postgres", seed: "w4" });
  scenario.place();
  expect(scenario.image("a")?.targets).toEqual(["w4"]);
});
