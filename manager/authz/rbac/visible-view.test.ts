import { expect, test } from "vitest";
import { getVisibleAuthor } from "./visible-view.ts";

test.each([
  ["alice", "alice"],
  ["service shop_proxy", "service shop_proxy"],
  ["service blog_proxy", "a service of another stack"],
  ["service shopping_proxy", "a service of another stack"],
])("hides authors that belong to other stacks (%s is shown as %s)", (by, shown) => {
  expect(getVisibleAuthor({ role: "deploy", stacks: ["shop"] }, by)).toBe(shown);
  expect(getVisibleAuthor({ role: "view" }, by)).toBe(by);
});
