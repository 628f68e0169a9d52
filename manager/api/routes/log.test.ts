import { expect, test } from "vitest";
import { emptyLogOrigin } from "../logs/follow.ts";
import { streamLogs } from "./log.ts";

test("lets the event loop run while it sends a backlog of log lines to a fast client", async () => {
  const lines = Array.from({ length: 5_000 }, (_, index) => `${index}\n`);
  async function* logs() {
    for (const line of lines) yield [{ kind: "line", ...emptyLogOrigin, stream: "stdout", text: Buffer.from(line) }];
  }
  const call = { headers: {}, query: new URLSearchParams() };
  const { body } = streamLogs({ logs }, call, { request: { follow: false }, isTerminal: true });
  const turns = [[]];
  for await (const chunk of body) {
    if (turns.at(-1).length === 0) setImmediate(() => turns.push([]));
    turns.at(-1).push(String(chunk));
  }
  expect(turns.flat()).toEqual(lines);
  expect(Math.max(...turns.map((turn) => turn.length))).toBeLessThan(500);
});
