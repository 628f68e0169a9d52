import { expect, test } from "vitest";
import { findBackupStatus, matchesSource } from "../src/components/volume/volumes.ts";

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

test("shows the time of a backup only for the volumes that the backup contains", () => {
  const volumes = {
    Volumes: ["data", "added"],
    BackedUpVolumes: ["data", "anonymous"],
    LastGoodAtByVolume: { data: "today", anonymous: "today" },
  };
  const status = { Service: "db", Target: "nas", Suspended: false, Problems: [], LastGoodAt: "yesterday", ...volumes };
  const getTime = (Name: string): unknown => findBackupStatus({ Name, Services: ["db"] }, [status])?.LastGoodAt;
  expect(["data", "added", "anonymous", "other"].map(getTime)).toEqual(["today", undefined, "today", undefined]);
});
