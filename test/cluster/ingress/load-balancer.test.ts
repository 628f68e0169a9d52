import { createConnection } from "node:net";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { nextLoopbackAddress } from "../../../ingress/io/test/harness.ts";
import { TestCluster, until } from "../harness/cluster.ts";
import { startSwarm } from "../harness/rotation.ts";

test("fails the health check while the node is drained, and applies the PROXY protocol setting", async () => {
  const address = nextLoopbackAddress();
  const cluster = new TestCluster(undefined, {
    proxy: () => ({ addresses: [address], httpPort: 18_080, httpsPort: 18_443 }),
  });
  onTestFinished(() => cluster.close());
  const [manager] = await startSwarm(cluster, 1, 0);
  const post = async (path, body) => expect((await manager.request("POST", path, body)).status).toBeLessThan(300);
  const waitForStatus = (status, prefix = "") =>
    until(`status ${status}`, async () => {
      const socket = createConnection(18_080, address);
      socket.write(`${prefix}GET /.well-known/skein/health HTTP/1.0\r\n\r\n`);
      return (await text(socket).catch(() => "")).split(" ")[1] === String(status);
    });
  // The service has no tasks, so the drain changes no route.
  await post("/services/create", {
    Name: "web",
    Labels: { "skein.http.host": "shop.test", "skein.http.port": "80", "skein.http.tls": "off" },
    Mode: { Replicated: { Replicas: 0 } },
    TaskTemplate: { ContainerSpec: { Image: "busybox" } },
  });
  await waitForStatus(200);
  for (const [Availability, status] of Object.entries({ drain: 503, active: 200 })) {
    await until(`availability ${Availability}`, async () => {
      // The node's own reports can change its version between these requests.
      const [{ ID, Version, Spec }] = (await manager.request("GET", "/nodes")).body;
      const path = `/nodes/${ID}/update?version=${Version.Index}`;
      return (await manager.request("POST", path, { ...Spec, Availability })).status === 200;
    });
    await waitForStatus(status);
  }
  await post("/skein/v1/ingress", { TrustedProxiesAdd: ["127.0.0.0/8"], ProxyProtocol: "on" });
  await waitForStatus(200, "PROXY TCP4 203.0.113.7 192.0.2.1 5678 80\r\n");
});
