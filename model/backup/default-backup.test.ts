import { expect, test } from "vitest";
import { findDefaultBackup } from "./stored-backup.ts";

test.each([
  [["wal", "data"], "renamed"],
  [["wal", "data", "added"], "renamed"],
  [["data"], "db"],
])("with a newer backup of %j under an earlier name, selects the backup of %s", (names, expected) => {
  const backups = [
    { service: "renamed", slot: 1, time: 2, parts: names.map((volume) => ({ volume })) },
    { service: "db", slot: 1, time: 1, parts: [{ volume: "data" }, { volume: "wal" }] },
  ];
  expect(findDefaultBackup(backups, "db", 1, 3)?.service).toBe(expected);
});
