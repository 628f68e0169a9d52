import { once } from "node:events";
import { createServer } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { freePort, TestCluster, until } from "../harness/cluster.ts";

test("publishes a port that a host process has released since the node's last report", async () => {
  const port = await freePort();
  // The node checks for a listener that is not limited to loopback. No client connects.
  const server = createServer().listen(port);
  await once(server, "listening");
  const cluster = new TestCluster((_, description) => ({ ...description, listening: [port] }));
  onTestFinished(() => cluster.close());
  const { request } = await cluster.start("m1");
  await request("POST", "/swarm/init", {});
  await until("a ready node", async () => (await request("GET", "/nodes")).body[0]?.Status.State === "ready");
  const EndpointSpec = { Ports: [{ TargetPort: 80, PublishedPort: port }] };
  const create = () =>
    request("POST", "/services/create", { TaskTemplate: { ContainerSpec: { Image: "busybox" } }, EndpointSpec });
  const rejected = await create().finally(() => once(server.close(), "close"));
  expect(rejected.body.message).toContain(`port '${port}' is in use by a host process`);
  expect((await create()).status).toBe(201);
});
