import { Readable } from "node:stream";
import { afterEach, beforeEach, expect, test } from "vitest";
import { SkeinError } from "../../../model/shared/error.ts";
import type { ForwardedResponse } from "../backend.ts";
import { FakeEndpoint } from "../test/fake-endpoint.ts";
import { recordsHeader } from "./record-stream.ts";

let endpoint: FakeEndpoint;
beforeEach(async () => {
  endpoint = await FakeEndpoint.start();
});
afterEach(() => endpoint.stop());

function response(status: number, text: string, headers: Record<string, string> = {}): ForwardedResponse {
  return { status, headers, body: Readable.from([Buffer.from(text)]) };
}

/** Returns a leader response whose stream ends after one line. */
function leaderWithLine(text: string): ForwardedResponse {
  const line = { kind: "line", taskId: "t1", stream: "stdout", timestamp: "", text: btoa(text) };
  const info = { id: "fullid", isTerminal: true, startedAt: 1 };
  return response(200, `${JSON.stringify(line)}\n`, { [recordsHeader]: JSON.stringify(info) });
}

/** Follows the logs through a follower. Its successive requests to the leader receive the given responses or errors. */
async function follow(...outcomes: (ForwardedResponse | Error)[]): Promise<{ text: string; paths: string[] }> {
  const paths: string[] = [];
  endpoint.node.route = () => ({
    kind: "follower",
    rows: () => Promise.resolve(undefined),
    forward: ({ path }) => {
      paths.push(path.replace(/^\/v[\d.]+|\?.*/g, ""));
      const outcome = outcomes.shift() ?? new SkeinError("WORKER_ONLY", {});
      return outcome instanceof Error ? Promise.reject(outcome) : Promise.resolve(outcome);
    },
  });
  const { text } = await endpoint.get("/services/web/logs?stdout=1&follow=1");
  return { text, paths };
}

test("passes the leader's error response through unchanged", async () => {
  const error = '{"message":"service web not found"}';
  expect((await follow(response(404, error))).text).toBe(error);
});

test("stops retrying when the service is removed during a leader election", async () => {
  const removed = response(404, '{"message":"service fullid not found"}');
  const { text, paths } = await follow(
    leaderWithLine("a\n"),
    new SkeinError("NO_LEADER", {}),
    leaderWithLine("b\n"),
    removed,
  );
  expect(text).toMatch(/^a\n.*lost the connection.*\n.*reconnected.*\nb\n.*lost.*\n.*service fullid not found\n$/);
  expect(paths).toEqual(["/services/web/logs", ...Array(3).fill("/services/fullid/logs")]);
});

test("fails when the client's manager is demoted", async () => {
  expect((await follow(leaderWithLine("a\n"))).text).toContain(
    "failed to resume the log stream: This node is not a swarm manager",
  );
});
