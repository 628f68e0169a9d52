import { expect, test } from "vitest";
import { formatCopyStatus } from "./volume.ts";

test.each([
  ["available", "old copy"],
  ["removed", "old copy, node removed"],
])("describes an old copy whose availability is %s", (Availability, status) => {
  expect(formatCopyStatus({ State: "old", Availability, Content: "data", Tasks: [] } as never)).toBe(status);
});
