import { expect, test } from "vitest";
import type { AccessLogLine } from "../../model/api/route-responses.ts";
import { AccessLogCursor } from "./log-cursor.ts";

function entry(NodeID: string, time: number, DurationMs = 0): AccessLogLine {
  const request = {
    Route: "",
    Client: "",
    Method: "GET",
    URL: "/",
    Status: 200,
    Bytes: 0,
    Backend: "",
    Task: "",
    Cause: "",
  };
  return { ...request, Time: new Date(time).toISOString(), NodeID, Node: NodeID, DurationMs };
}

test.each([
  ["nothing for a repeated response", [entry("a", 1), entry("a", 60_000)], []],
  ["an identical request in the same millisecond", [entry("a", 60_000), entry("a", 60_000)], [entry("a", 60_000)]],
  ["a long request that started before the last poll", [entry("a", 0, 61_000)], [entry("a", 0, 61_000)]],
  ["an entry that was logged slightly late", [entry("a", 59_999), entry("a", 60_000)], [entry("a", 59_999)]],
  ["the entries of a node whose clock is behind", [entry("b", 5), entry("a", 60_000)], [entry("b", 5)]],
])("returns %s", (_, response, expected) => {
  const cursor = new AccessLogCursor();
  expect(cursor.advance([entry("a", 1), entry("a", 60_000)])).toHaveLength(2);
  expect(cursor.advance(response)).toEqual(expected);
});

test("returns no duplicate entries when a node is temporarily missing from the responses", () => {
  const cursor = new AccessLogCursor();
  cursor.advance([entry("a", 1)]);
  cursor.advance([]);
  expect(cursor.advance([entry("a", 1), entry("a", 2)])).toEqual([entry("a", 2)]);
});
