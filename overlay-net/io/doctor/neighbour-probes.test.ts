import { expect, test } from "vitest";
import { checkNeighbourTables, probeNeighbourTables } from "./neighbour-probes.ts";

test("reads the neighbour table limit from the running kernel", async () => {
  const subjects = (await probeNeighbourTables()).map(({ subject }) => subject);
  expect(subjects).toContain("net.ipv4.neigh.default.gc_thresh3");
});

test("fails when the neighbour table limit is too low", () => {
  const tables = [
    { family: "inet", thresh3: 1_024, table_fulls: 7 },
    { family: "inet", dev: "lo" },
    { family: "inet6", thresh3: 65_536, table_fulls: 7 },
  ];
  expect(checkNeighbourTables(JSON.stringify(tables)).map(({ failure }) => failure)).toEqual([
    "is 1024 (shared by all containers), and the table has overflowed 7 times since boot",
    undefined,
  ]);
});
