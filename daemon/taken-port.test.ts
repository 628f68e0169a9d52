import { once } from "node:events";
import { createServer } from "node:http";
import { afterEach, expect, test } from "vitest";
import { inNewWorlds } from "./test/new-worlds.ts";
import type { World } from "./test/world.ts";

let world: World;
inNewWorlds((fresh) => {
  world = fresh;
});

/** A fake engine that serves `/info`. Its port also acts as the port that is in use. */
let engine: ReturnType<typeof createServer>;
const other = createServer();
afterEach(async () => {
  for (const server of [engine, other]) await once(server.close(), "close");
});

test.each([
  ["active", /^Docker Engine on this host is in swarm mode and is listening on .* swarm leave --force/],
  ["inactive", /^another process is listening on 127\.0\.0\.1:\d+: stop it, or choose another port/],
])("explains a port conflict when the engine's swarm state is %s", async (LocalNodeState, reason) => {
  const machine = await world.start("m1");
  const headers = { "api-version": "1.41" };
  engine = createServer((request, response) =>
    response
      .writeHead(200, headers)
      .end(request.url === "/_ping" ? "OK" : JSON.stringify({ Swarm: { LocalNodeState } })),
  );
  await once(engine.listen(machine.engineSocket), "listening");
  const [host = "", port] = machine.address.split(":");
  await once(other.listen(Number(port), host), "listening");
  const { status, body } = await machine.ask("POST", "/swarm/init", {});
  expect(status).toBe(503);
  expect(body.message).toMatch(reason);
  expect(machine.node.state().local).toBe("inactive");
});
