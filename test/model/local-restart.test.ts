import { expect, test } from "vitest";
import { Random } from "../../raft/test/random.ts";
import { soakSize } from "../../raft/test/soak.ts";
import { findViolation } from "./run.ts";
import { generateStorageOperations } from "./storage/histories.ts";

test.each([
  ["a failover", "skein.standby=1h", "admin failover shop_db 1"],
  ["a recovery", "skein.backup.to=offsite", "admin recover shop_db 1 w2"],
])("starts no task on the old data when a node boots without a leader after %s", async (_, label, command) => {
  const create = "admin create shop_db volume=shop_data:/data constraint=node.hostname!=m1";
  const copy = [`admin update shop_db ${label}`, "work", "admin backup shop_db", "work"];
  const history = ["join w1", "join w2", create, "work", ...copy, "crash w1", command, "work", "revive w1"];
  expect(await findViolation(history, { hasStorage: true })).toBeUndefined();
});

// The databases in the usual histories all have backups, so their nodes never restart them.
const seeds = Array.from({ length: soakSize({ sample: 10, full: 500 }) }, (_, seed) => seed);

test.each(seeds)("upholds the data invariants for databases without backups, with seed %i", async (seed) => {
  const history = generateStorageOperations(new Random(seed)).map((line) =>
    line.replace(/^kill /, "crash ").replace(/ (\S*skein\.backup\.\S+|dump|check)(?= |$)/g, ""),
  );
  expect(await findViolation(history, { hasStorage: true })).toBeUndefined();
});
