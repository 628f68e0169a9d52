import { beforeEach, describe, expect, test } from "vitest";
import { imageLimits, unusedImageGraceMs, uploadGraceMs } from "../../../model/image/limits.ts";
import { asId } from "../../../model/shared/id.ts";
import { limits } from "../../../model/shared/limit.ts";
import { jumpClock } from "../../io/leader/test/jump-clock.ts";
import { blobOf, digestOf, ImageScenario } from "./test/image-scenario.ts";

let scenario: ImageScenario;
beforeEach(() => {
  scenario = new ImageScenario();
});

/** Returns the names of the images that are left. */
function collectAfter(ms: number): readonly string[] {
  scenario.world.now += ms;
  scenario.world.mustRun({ kind: "collectImages" });
  return [...scenario.world.state.images()].map(({ id }) => id.slice("sha256:".length)).sort();
}

const remove = (name: string, tags: readonly string[], { stack = "", force = false } = {}): string =>
  scenario.submit({ kind: "removeImage", stack, digest: digestOf(name), tags, force });

describe("garbage collection", () => {
  test("deletes an image once its tag has moved to another image and the grace period has passed", () => {
    scenario.push("v1", "app:1");
    expect(collectAfter(10 * unusedImageGraceMs)).toEqual(["v1"]);
    scenario.push("v2", "app:1");
    expect(collectAfter(unusedImageGraceMs - 1)).toEqual(["v1", "v2"]);
    expect(collectAfter(1)).toEqual(["v2"]);
  });

  test("does not count a clock jump toward the grace period", () => {
    scenario.push("v1", "app:1");
    scenario.push("v2", "app:1");
    jumpClock(scenario.world, 1_000 * unusedImageGraceMs);
    expect(collectAfter(unusedImageGraceMs - 1)).toEqual(["v1", "v2"]);
    expect(collectAfter(1)).toEqual(["v2"]);
  });

  test("keeps images that appear in a service's history, and deletes images of revisions that have left the history", () => {
    const names = Array.from({ length: limits.revisionsMax + 3 }, (_, index) => `v${index + 10}`);
    for (const name of names) {
      scenario.push(name, "app:1");
      scenario.deploy("web", name, { options: "replicas=0" });
    }
    expect(collectAfter(unusedImageGraceMs)).toEqual(names.slice(2));
  });

  test("keeps the image of the previous spec when that spec is too large for the history", () => {
    scenario.push("v1", "app:1");
    scenario.deploy("web", "v1", { options: `replicas=0 env=A=${"x".repeat(limits.revisionBytesMax)}` });
    scenario.push("v2", "app:1");
    scenario.deploy("web", "v2", { options: "replicas=0" });
    expect(scenario.world.state.serviceByName("web")?.revisions).toEqual([]);
    expect(collectAfter(unusedImageGraceMs)).toEqual(["v1", "v2"]);
  });

  test("keeps the image of a removed service until the service's task has stopped", () => {
    scenario.stage("a");
    scenario.deploy("web", "a");
    scenario.run("work");
    scenario.run("rm web");
    expect(collectAfter(unusedImageGraceMs)).toEqual(["a"]);
    scenario.run("work");
    expect(collectAfter(0)).toEqual([]);
  });

  test("deletes an image that is referenced only by digest from a stack without access to that image", () => {
    scenario.stage("a", { stack: "bank" });
    scenario.deploy("shop_web", "a", { stack: "shop" });
    expect(collectAfter(unusedImageGraceMs)).toEqual([]);
  });

  test("rejects both a deploy and a push if their image was deleted concurrently", () => {
    scenario.stage("a");
    collectAfter(unusedImageGraceMs);
    expect(scenario.deploy("web", "a", { isShared: true })).toMatch(/^409 .*push it again/);
    expect(scenario.submit({ kind: "tagImage", stack: "", digest: digestOf("a"), name: "app:1" })).toMatch(/^409/);
    expect([...scenario.world.state.services()]).toEqual([]);
  });

  test("restarts the grace period when an unused image is pushed again", () => {
    scenario.stage("a");
    collectAfter(unusedImageGraceMs - 1);
    scenario.stage("a");
    expect(collectAfter(unusedImageGraceMs - 1)).toEqual(["a"]);
  });

  test("deletes cached images of earlier revisions when a node that stores them is low on disk space", () => {
    scenario.push("pushed", "app:1");
    for (const name of ["old", "running", "current"]) scenario.stage(name, { source: "postgres" });
    scenario.place();
    scenario.deploy("db", "pushed", { options: "replicas=0" });
    scenario.deploy("db", "old", { options: "replicas=0" });
    scenario.deploy("db", "running", { options: "replicas=1" });
    scenario.run("work");
    scenario.deploy("db", "current", { options: "replicas=1" });
    expect(collectAfter(unusedImageGraceMs)).toEqual(["current", "old", "pushed", "running"]);
    for (const { id } of [...scenario.world.state.nodes()]) scenario.describe(id, { fullDisks: ["/var/lib/skein"] });
    expect(collectAfter(0)).toEqual(["current", "pushed", "running"]);
  });

  test("deletes the layers of an abandoned push", () => {
    const layer = { ...blobOf("layer"), diffId: digestOf("tar") };
    scenario.world.mustRun({ kind: "saveLayer", stack: "", layer, nodeId: asId("m1") });
    collectAfter(uploadGraceMs - 1);
    expect([...scenario.world.state.layerUploads()]).toHaveLength(1);
    collectAfter(1);
    expect([...scenario.world.state.layerUploads()]).toEqual([]);
  });
});

describe("removal", () => {
  test("deletes an unused image when its last tag is removed", () => {
    scenario.push("a", "app:1");
    scenario.push("a", "app:2");
    remove("a", ["app:1"]);
    expect(scenario.image("a")?.owners).toMatchObject([{ tags: ["app:2"] }]);
    remove("a", ["app:2"]);
    expect(scenario.image("a")).toBeUndefined();
  });

  test("rejects removing an image that is in use, but removes its tag when the removal is forced", () => {
    scenario.push("a", "app:1");
    scenario.deploy("shop_web", "a", { stack: "shop", isShared: true });
    expect(remove("a", ["app:1"])).toMatch(/^409 failed to remove image app:1: service shop_web uses it/);
    expect(remove("a", ["app:1"], { force: true })).toBe("ok");
    expect(collectAfter(unusedImageGraceMs)).toEqual(["a"]);
    expect(remove("a", [], { stack: "shop", force: true })).toMatch(/^409/);
  });

  test("keeps another stack's copy of the same image, even if that stack's push is still in progress", () => {
    scenario.push("a", "app:1", { stack: "shop" });
    scenario.stage("a", { stack: "bank" });
    expect(remove("a", ["app:1"], { stack: "shop" })).toBe("ok");
    expect(scenario.image("a")?.owners).toMatchObject([{ stack: "bank" }]);
  });
});

test("limits the number of images for each stack separately", () => {
  for (let index = 0; index < imageLimits.imagesPerStackMax; index += 1) scenario.stage(`v${index}`, { stack: "shop" });
  expect(scenario.stage("next", { stack: "shop" })).toMatch(/^400 the stack has 500 images/);
  expect(scenario.stage("v1", { stack: "shop" })).toBe("ok");
  expect(scenario.stage("next", { stack: "bank" })).toBe("ok");
});

test("accepts a push when the stack has the maximum number of cached images", () => {
  for (let index = 0; index < imageLimits.imagesPerStackMax; index += 1) scenario.stage(`v${index}`, { source: "db" });
  expect(scenario.stage("cached", { source: "db" })).toMatch(/^400/);
  expect(scenario.stage("pushed")).toBe("ok");
});
