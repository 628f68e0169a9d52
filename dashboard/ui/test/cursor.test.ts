import { expect, test } from "vitest";
import { getCursorContext } from "../src/compose/cursor.ts";

test.each([
  ["serv", "key", []],
  ["services:\n  db:\n    image: a\n\n# next\n  web:\n    ima", "key", ["services", "web"]],
  ["a:\n  mode: gl", "value", ["a", "mode"]],
  ["a:\n  ports:\n    - 80:80\n    - tar", "key", ["a", "ports", 0]],
  ["a:\n  ports:\n  - target: 80\n    mode: ", "value", ["a", "ports", 0, "mode"]],
  ["a:\n  ports:\n  - target: 80\n  ima", "key", ["a"]],
  ["a:\n  - bind:\n      pro", "key", ["a", 0, "bind"]],
  ["a:\n  # comm", undefined, undefined],
])("detects the cursor's position in the YAML (text %j, kind %s, path %j)", (text, kind, path) => {
  expect([getCursorContext(text)?.kind, getCursorContext(text)?.path]).toEqual([kind, path]);
});
