import { expect, test } from "vitest";
import { serviceSpec } from "../../plan/scenario/spec.ts";
import { listPauseWarnings } from "./pause-warning.ts";

function warn(pausesMs: readonly number[], ...labels: readonly string[]): readonly string[] {
  const common = { service: { id: "db" }, kind: "backup", state: "complete" };
  const runs = pausesMs.map((downtimeMs, index) => ({ ...common, number: index + 1, downtimeMs }));
  const spec = serviceSpec("db", ["volume=data:/data", "skein.backup.to=local", ...labels]);
  return listPauseWarnings({ backupRuns: () => runs }, spec, "db");
}

test("announces a long pause until it has become short, or the user has set a limit", () => {
  expect(warn([100, 88_000])).toEqual([expect.stringContaining("pauses service db for about 1m28s")]);
  expect(warn([88_000, 100])).toEqual([]);
  expect(warn([88_000], "skein.backup.max-downtime=2m")).toEqual([]);
});

test("warns about a live backup only if it has a database's files", () => {
  const [live, database] = ["skein.backup.mode=live", "volume=pg:/var/lib/postgresql/data"];
  expect(warn([], live, database)).toEqual([expect.stringContaining("may not start from a live backup")]);
  expect(warn([], live, database, "skein.backup.volumes=data")).toEqual([]);
  expect(warn([], database)).toEqual([]);
});
