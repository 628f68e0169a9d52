import assert from "node:assert/strict";
import { test } from "vitest";
import { createTar, listParentDirectories } from "./tar.ts";

const content = Buffer.from("hello\n");

test("produces the same archive regardless of entry order", () => {
  const file = { kind: "file", path: "bin/hello", content } as const;
  const link = { kind: "link", path: "bin/hi", target: "hello" } as const;
  assert.deepEqual(createTar([file, link]), createTar([link, file]));
});

test("writes a header, the padded file content and two empty blocks", () => {
  const archive = createTar([{ kind: "file", path: "bin/hello", content, mode: 0o755 }]);
  assert.equal(archive.length, 4 * 512);
  assert.equal(archive.toString("latin1", 0, 9), "bin/hello");
  assert.equal(archive.toString("latin1", 100, 107), "0000755");
  assert.equal(archive.toString("latin1", 124, 135), "00000000006");
  assert.equal(archive.toString("latin1", 512, 518), "hello\n");
});

test("computes the header checksum with spaces in the checksum field", () => {
  const head = createTar([{ kind: "directory", path: "data" }]).subarray(0, 512);
  const written = Number.parseInt(head.toString("latin1", 148, 154), 8);
  const counted = head.reduce((sum, byte, index) => sum + (index >= 148 && index < 156 ? 32 : byte), 0);
  assert.equal(written, counted);
});

test("lists each parent directory once", () => {
  const found = listParentDirectories(["a/b/c", "a/d", "e"]).map((entry) => entry.path);
  assert.deepEqual(found, ["a", "a/b"]);
});
