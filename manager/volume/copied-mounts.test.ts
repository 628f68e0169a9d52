import { expect, test } from "vitest";
import { versionLabel } from "../../model/node/node.ts";
import { isCopied } from "./copied-mounts.ts";

test.each([
  ["a directory", undefined, { content: "data" }, true],
  ["a single file", undefined, { content: "data", isFile: true }, false],
  ["shared storage", undefined, { content: "remote" }, false],
  ["a directory on a node that cannot copy it yet", "0.4.0", { content: "mounted" }, false],
])("decides whether backups and moves contain %s", (_, version, copy, expected) => {
  const view = { node: () => ({ description: { engineLabels: { [versionLabel]: version } } }), volume: () => copy };
  expect(isCopied(view, "w1", "/srv/db")).toBe(expected);
});
