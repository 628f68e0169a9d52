import { afterEach, beforeEach, expect, test } from "vitest";
import { type Outcome, skein } from "./test/session.ts";
import { type Stub, startStub } from "./test/stub.ts";

let stub: Stub;
beforeEach(async () => {
  stub = await startStub();
});
afterEach(() => stub.stop());

const run = (...args: readonly string[]): Promise<Outcome> =>
  skein(["audit", ...args], { host: stub.host, now: () => Date.UTC(2026, 0, 2, 4) });

test("prints one line per change with its result", async () => {
  const { stdout } = await run();
  expect(stdout.split("\n").map((line) => line.trimEnd().replace(/ {2,}/g, " | "))).toEqual([
    "TIME | BY | FROM | CHANGE | DETAILS | RESULT",
    "2026-01-02T03:04:06Z | ci | service rm web | rejected 3 times: no",
    "2026-01-02T03:04:05Z | root (alice) | socket on m1 | service update web | image web:1 → web:2 | done",
    "",
  ]);
  const { stdout: lines } = await run("--format", "json");
  expect(JSON.parse(lines.split("\n")[1] ?? "")).toMatchObject({ By: "root (alice)", Result: "done" });
});

test("passes the time and user filters to the managers", async () => {
  await run("--since", "2h", "--by", "ci");
  await run("--since", "2026-01-02T03:00:00Z");
  expect(stub.requests.map(({ call }) => call).filter((call) => call.startsWith("GET"))).toEqual([
    `GET /skein/v1/audit?by=ci&since=${Date.UTC(2026, 0, 2, 2) / 1_000}.000000000`,
    `GET /skein/v1/audit?since=${Date.UTC(2026, 0, 2, 3) / 1_000}.000000000`,
  ]);
  expect(await run("--since", "yesterday")).toMatchObject({ exitCode: 1 });
});
