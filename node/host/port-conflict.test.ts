import { once } from "node:events";
import { createServer } from "node:http";
import { afterEach, expect, test } from "vitest";
import type { TestCluster } from "../../test/cluster/harness/cluster.ts";
import { useTestCluster } from "../../test/cluster/harness/hooks.ts";

let cluster: TestCluster;
useTestCluster((fresh) => {
  cluster = fresh;
});

/** A fake Docker Engine that serves `/info`. The tests also use its port to cause the port conflict. */
let engine: ReturnType<typeof createServer>;
const other = createServer();
afterEach(async () => {
  for (const server of [engine, other]) await once(server.close(), "close");
});

test.each([
  ["active", /^Docker Engine on this host is in swarm mode and is listening on .* swarm leave --force/],
  ["inactive", /^another process is listening on 127\.0\.0\.1:\d+: stop it, or choose another port/],
])("explains why the port is in use, based on the engine's swarm state (%s)", async (LocalNodeState, reason) => {
  const testNode = await cluster.start("m1");
  const headers = { "api-version": "1.41" };
  engine = createServer((request, response) =>
    response
      .writeHead(200, headers)
      .end(request.url === "/_ping" ? "OK" : JSON.stringify({ Swarm: { LocalNodeState } })),
  );
  await once(engine.listen(testNode.engineSocket), "listening");
  const [host = "", port] = testNode.address.split(":");
  await once(other.listen(Number(port), host), "listening");
  const { status, body } = await testNode.request("POST", "/swarm/init", {});
  expect(status).toBe(503);
  expect(body.message).toMatch(reason);
  expect(testNode.node.state().local).toBe("inactive");
});
