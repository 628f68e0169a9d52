import { afterEach, beforeEach, expect, test, vi } from "vitest";
import type { DeniedRequest } from "../../model/cluster/audit.ts";
import { MissingRight } from "../rights/route-right.ts";
import { empty } from "./call.ts";
import { readJson } from "./http/body.ts";
import { RefusedRequests } from "./refused-requests.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function withLeader(status: number) {
  const batches: DeniedRequest[][] = [];
  const log = { warn: vi.fn(), error: vi.fn() };
  const refused = new RefusedRequests(async (call) => {
    batches.push(readJson(call) as DeniedRequest[]);
    return empty(status);
  }, log);
  const refuse = (name: string, url: string, reason = "no") =>
    refused.note({ name, role: "view" }, { method: "POST", url }, new MissingRight(reason));
  return { batches, log, refuse };
}

test("ten thousand refusals are two small batches, which count them all, and no timer stays", async () => {
  const { batches, refuse } = withLeader(204);
  for (let at = 0; at < 10_000; at += 1) refuse(`user${at % 100}`, `/containers/${at}/kill`);
  await vi.runAllTimersAsync();
  expect(batches.map(({ length }) => length)).toEqual([1, 21 * 6]);
  expect(batches.flat().reduce((sum, { count }) => sum + count, 0)).toBe(10_000);
});

test("what a leader of a former version does not take is logged", async () => {
  const { log, refuse } = withLeader(404);
  refuse("bob", "/v1.44/build?secret=1");
  await vi.runAllTimersAsync();
  expect(log.warn.mock.calls).toMatchObject([[expect.any(String), { by: "bob", asked: "POST /build" }]]);
});

test("counts denials together only when they have the same reason, also beyond the limit of requests", async () => {
  const { batches, refuse } = withLeader(204);
  for (const reason of ["first", "privileged", "role", "role"]) refuse("bob", "/containers/1/exec", reason);
  for (let at = 0; at < 100; at += 1) refuse("bob", `/containers/${at}/kill`, "kill");
  refuse("bob", "/build", "build");
  await vi.runAllTimersAsync();
  const lines = Map.groupBy(batches.flat(), ({ reason }) => reason);
  const counts = [...lines].map(([reason, all]) => [reason, all.reduce((sum, { count }) => sum + count, 0)]);
  expect(Object.fromEntries(counts)).toEqual({ first: 1, privileged: 1, role: 2, kill: 100, build: 1 });
});
