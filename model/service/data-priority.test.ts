import { expect, test } from "vitest";
import { getOomScore, getStopGraceMs } from "./data-priority.ts";
import type { Mount } from "./spec.ts";

test.each<[Mount, number]>([
  [{ Type: "volume", Source: "data", Target: "/data" }, 60_000],
  [{ Type: "volume", Target: "/data" }, 60_000],
  [{ Type: "bind", Source: "/srv/data", Target: "/data" }, 60_000],
  [{ Type: "bind", Source: "/srv/data", Target: "/data", ReadOnly: true }, 10_000],
  [{ Type: "bind", Source: "/run/docker.sock", Target: "/run/docker.sock" }, 10_000],
])("a task that mounts %j has %i ms to stop, unless its spec sets a time", (mount, graceMs) => {
  expect(getStopGraceMs({ Image: "db", Mounts: [mount] })).toBe(graceMs);
  expect(getStopGraceMs({ Image: "db", Mounts: [mount], StopGracePeriod: 0 })).toBe(0);
});

test.each([
  [true, -500, 0],
  [false, 0, 500],
])("a task with data has the lower OOM score if canLowerScore is %s", (canLowerScore, withData, withoutData) => {
  expect(getOomScore({ Image: "db" }, { hasData: true, canLowerScore })).toBe(withData);
  expect(getOomScore({ Image: "web" }, { hasData: false, canLowerScore })).toBe(withoutData);
  expect(getOomScore({ Image: "db", OomScoreAdj: 7 }, { hasData: true, canLowerScore })).toBe(7);
});
