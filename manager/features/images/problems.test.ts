import { expect, test } from "vitest";
import { mediaTypes, type StoredImage } from "../../../model/image/image.ts";
import { asId } from "../../../model/shared/id.ts";
import { FakeManager, sample } from "../../api/test/fake-manager.ts";
import { findProblems } from "../../problems/problem.ts";

const [up, down] = [asId<"node">("up"), asId<"node">("down")];
const digest = `sha256:${"1".repeat(64)}`;
const owner = { stack: "", tags: ["app:1"], at: sample.at };
const untagged = { owners: [{ ...owner, tags: [] }] };

function listMessages(fields: Partial<StoredImage>, isUsed = false): readonly string[] {
  const manager = new FakeManager();
  for (const [id, state] of [
    [up, "ready"],
    [down, "down"],
  ] as const) {
    const node = sample.node(id, id);
    const description = node.description && { ...node.description };
    manager.put("node", { ...node, ...(description && { description }), status: { ...node.status, state } });
  }
  const meta = { version: 1, createdAt: sample.at, updatedAt: sample.at };
  const content = { mediaType: mediaTypes.manifest, blobs: [], platforms: [] };
  manager.put("image", { id: digest, meta, ...content, owners: [owner], targets: [], holders: [], ...fields });
  const spec = sample.spec("web");
  const TaskTemplate = { ...spec.TaskTemplate, ContainerSpec: { Image: `app:1@${digest}` } };
  if (isUsed) manager.put("service", sample.service("web", { ...spec, TaskTemplate }));
  const problems = findProblems(manager.view(), sample.at).filter(({ about }) => about.name === "images");
  return problems.map(({ title, cause }) => `${title}: ${cause}`);
}

test("reports a tagged or running image whose copies are all unavailable", () => {
  expect(listMessages({ holders: [down] })).toEqual([expect.stringContaining("app:1: it is stored only on down")]);
  expect(listMessages(untagged, true)).toEqual([expect.stringContaining(`${digest}: its last copy is lost`)]);
});

test.each([
  ["has an available copy", { holders: [down, up] }],
  ["is being pushed", { seeds: [up] }],
  ["is cached from a registry", { owners: [{ ...owner, source: "docker.io/library/app" }] }],
  ["is neither tagged nor in use", untagged],
])("does not report an image that %s", (_, fields) => {
  expect(listMessages(fields)).toEqual([]);
});
