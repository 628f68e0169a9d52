import { once } from "node:events";
import { createServer } from "node:http";
import { expect, onTestFinished, test } from "vitest";
import { skein } from "./session.ts";

/* A drain starts its next move as soon as a user's move has ended, so the CLI may never see that move's result. */

const own = { ID: "own", Slot: 2, From: "w2", To: "w1", State: "starting" };
const next = { ID: "next", Slot: 1, From: "m1", To: "w1", State: "completed" };

async function move(statuses: readonly object[], runsOn: string) {
  const remaining = [...statuses];
  const responses = {
    "/services/db": { ID: "db", Spec: { Name: "db" } },
    "/nodes": ["w1", "w2"].map((name) => ({ ID: `id-${name}`, Description: { Hostname: name } })),
    "/tasks": [1, 2].map((Slot) => ({
      Slot,
      NodeID: `id-${Slot === 1 ? "w1" : runsOn}`,
      Status: { State: "running" },
    })),
  };
  const server = createServer(({ method, url }, response) => {
    const path = url.replace(/^\/v[\d.]+|\?.*/g, "");
    const body = method === "GET" && path.endsWith("/move") ? remaining.shift() : (responses[path] ?? {});
    response.setHeader("content-type", "application/json").end(JSON.stringify(body));
  }).listen(0, "127.0.0.1");
  onTestFinished(() => server[Symbol.asyncDispose]());
  await once(server, "listening");
  const host = `tcp://127.0.0.1:${server.address().port}`;
  return await skein(["service", "move", "db", "--slot", "2", "--to", "w1", "--quiet"], { host });
}

test("reports its own replica if that replica runs on the target", async () => {
  expect(await move([own, next], "w1")).toMatchObject({ exitCode: 0, stdout: "Moved db.2 from w2 to w1.\n" });
});

test.each([
  [[own, { ...own, State: "returning", Error: "the task did not start on w1" }, next], "the task did not start on w1"],
  [[own, next], "another move has started since"],
  [[next], "another move has started since"],
])("fails if its replica stays on the source after %j", async (statuses, cause) => {
  const stderr = expect.stringMatching(new RegExp(`failed to move db\\.2: .*${cause}`));
  expect(await move(statuses, "w2")).toMatchObject({ exitCode: 1, stdout: "", stderr });
});
