import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { afterAll, expect, test } from "vitest";
import { probeConntrackTable } from "./conntrack-probe.ts";

const directory = mkdtempSync(`${tmpdir()}/skein-conntrack-`);
afterAll(() => rmSync(directory, { recursive: true }));

test.each([
  [799, 1_000, undefined],
  [800, 1_000, "is 1000, and 800 entries are in use; a full table drops new connections"],
  [800, 0, undefined],
])("fails the check only when the conntrack table is nearly full (%d entries, limit %d)", (count, max, failure) => {
  writeFileSync(`${directory}/nf_conntrack_count`, `${count}\n`);
  writeFileSync(`${directory}/nf_conntrack_max`, `${max}\n`);
  expect(probeConntrackTable(directory).failure).toBe(failure);
});
