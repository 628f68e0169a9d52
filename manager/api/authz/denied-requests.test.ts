import { afterEach, beforeEach, expect, test, vi } from "vitest";
import type { DeniedRequest } from "../../../model/cluster/audit.ts";
import { PermissionDeniedError } from "../../authz/rbac/routes.ts";
import { empty } from "../call.ts";
import { readJson } from "../http/body.ts";
import { DeniedRequestRecorder } from "./denied-requests.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function withLeader(status: number) {
  const batches: DeniedRequest[][] = [];
  const log = { warn: vi.fn(), error: vi.fn() };
  const refused = new DeniedRequestRecorder(async (call) => {
    batches.push(readJson(call) as DeniedRequest[]);
    return empty(status);
  }, log);
  const badRequest = (name: string, url: string, reason = "no") =>
    refused.record({ name, role: "view" }, { method: "POST", url }, new PermissionDeniedError(reason));
  return { batches, log, refuse: badRequest };
}

test("batches 10,000 denied requests into two small writes", async () => {
  const { batches, refuse: badRequest } = withLeader(204);
  for (let at = 0; at < 10_000; at += 1) badRequest(`user${at % 100}`, `/containers/${at}/kill`);
  await vi.runAllTimersAsync();
  expect(batches.map(({ length }) => length)).toEqual([1, 21 * 6]);
  expect(batches.flat().reduce((sum, { count }) => sum + count, 0)).toBe(10_000);
});

test("logs denied requests locally when the leader responds with an error", async () => {
  const { log, refuse: badRequest } = withLeader(404);
  badRequest("bob", "/v1.44/build?secret=1");
  await vi.runAllTimersAsync();
  expect(log.warn.mock.calls).toMatchObject([[expect.any(String), { by: "bob", asked: "POST /build" }]]);
});

test("never merges denied requests that have different reasons", async () => {
  const { batches, refuse: badRequest } = withLeader(204);
  for (const reason of ["first", "privileged", "role", "role"]) badRequest("bob", "/containers/1/exec", reason);
  for (let at = 0; at < 100; at += 1) badRequest("bob", `/containers/${at}/kill`, "kill");
  badRequest("bob", "/build", "build");
  await vi.runAllTimersAsync();
  const lines = Map.groupBy(batches.flat(), ({ reason }) => reason);
  const counts = [...lines].map(([reason, all]) => [reason, all.reduce((sum, { count }) => sum + count, 0)]);
  expect(Object.fromEntries(counts)).toEqual({ first: 1, privileged: 1, role: 2, kill: 100, build: 1 });
});
