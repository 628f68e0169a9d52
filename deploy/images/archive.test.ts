import assert from "node:assert/strict";
import { test } from "vitest";
import { createTar } from "../../base/tar.ts";
import { buildImageArchive } from "./archive.ts";

const archive = createTar([{ kind: "file", path: "hello", content: Buffer.from("hello\n") }]);
const recipe = { name: "hello:1", layers: [{ comment: "hello", archive }], config: { Cmd: ["hello"] } };

test("builds an identical archive from the same recipe", () => {
  assert.deepEqual(buildImageArchive(recipe), buildImageArchive({ ...recipe }));
});

test("changes the content digest when the name, a layer or the configuration changes", () => {
  const { content } = buildImageArchive(recipe);
  const variants = [
    { ...recipe, name: "hello:2" },
    { ...recipe, layers: [] },
    { ...recipe, config: {} },
  ];
  assert.ok(variants.every((other) => buildImageArchive(other).content !== content));
});
