import { expect, test } from "vitest";
import { matchesSource } from "../src/components/volume/volumes.ts";

test.each([
  ["data", "data", true],
  ["data", "data-1", false],
  ["data-{{.Task.Slot}}", "data-12", true],
  ["data-{{.Task.Slot}}", "logs-1", false],
  ["{{.Service.Name}}-wal-{{.Task.Slot}}", "db-wal-1", true],
  ["{{.Service.Name}}-wal-{{.Task.Slot}}", "db-data-1", false],
  ["db-{{.Task.Slot}}-db", "db-db", false],
])("checks whether the mount source %s matches the volume %s (expected: %s)", (source, name, expected) => {
  expect(matchesSource(source, name)).toBe(expected);
});
