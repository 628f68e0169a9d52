import { expect, test } from "vitest";
import type { VolumeCopy } from "../model/api/volume-responses.ts";
import { formatCopyStatus } from "./volume.ts";

test.each([
  ["shop_data", "available"],
  ["shop_data.before-k3v9", "old copy"],
])("shows the unused volume %s as %s", (Name, status) => {
  const copy = { Name, State: "current", Availability: "available", Content: "data", Tasks: [] };
  expect(formatCopyStatus(copy as unknown as VolumeCopy)).toBe(status);
});
