import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { get } from "node:https";
import { expect, onTestFinished, test } from "vitest";
import { createCertificate, nextLoopbackAddress } from "../../../ingress/io/test/harness.ts";
import { noopProxy } from "../../../worker/io/test/noop-proxy.ts";
import { TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { startSwarm } from "../harness/rotation.ts";

const httpsPort = 18_443;

function createCluster(options: ConstructorParameters<typeof TestCluster>[1]): TestCluster {
  const cluster = new TestCluster(undefined, options);
  onTestFinished(async ({ task }) => {
    if (task.result?.state === "fail") process.stderr.write(cluster.logs);
    await cluster.close();
  });
  return cluster;
}

function createService(manager: TestNode, labels: Readonly<Record<string, string>>) {
  const Labels = { "skein.http.host": "shop.test", "skein.http.port": "80", ...labels };
  const ContainerSpec = { Image: "busybox" };
  return manager.request("POST", "/services/create", { Name: "web", Labels, TaskTemplate: { ContainerSpec } });
}

async function createSecret(manager: TestNode, Name: string, content: string): Promise<void> {
  expect((await manager.request("POST", "/secrets/create", { Name, Data: btoa(content) })).status).toBe(201);
}

/** Returns the status of an HTTPS request, or undefined if the connection fails. */
function getStatus(host: string, ca: string): Promise<number | undefined> {
  return new Promise((resolve) => {
    const options = {
      host,
      port: httpsPort,
      servername: "shop.test",
      headers: { host: "shop.test" },
      ca,
      agent: false,
    };
    get(options, (response) => resolve(response.resume().statusCode)).on("error", () => resolve(undefined));
  });
}

test("keeps serving a route when HAProxy restarts or crashes", async () => {
  const addresses = { m1: nextLoopbackAddress(), w1: nextLoopbackAddress() };
  const cluster = createCluster({
    proxy: (name) => ({ addresses: [name === "m1" ? addresses.m1 : addresses.w1], httpPort: 18_080, httpsPort }),
  });
  const [manager, worker] = (await startSwarm(cluster, 1, 1)) as [TestNode, TestNode];
  const directory = `${worker.socket}.ingress`;
  const { pem } = createCertificate("shop.test");
  await createSecret(manager, "site", pem);
  expect(existsSync(directory)).toBe(false);
  expect(
    await createService(manager, { "skein.http.tls": "secret:site", "skein.http.maintenance": "true" }),
  ).toMatchObject({ status: 201 });
  const waitForSite = (address: string) =>
    until(`the route on ${address}`, async () => (await getStatus(address, pem)) === 503);
  for (const address of Object.values(addresses)) await waitForSite(address);

  await manager.stop();
  await worker.stop();
  const getPid = (): number => Number(readFileSync(`${directory}/run/haproxy.pid`, "utf8"));
  const pid = getPid();
  const keyLine = pem.split("\n")[1] ?? "";
  expect(() => execFileSync("grep", ["-rqF", "-e", keyLine, worker.stateDir])).toThrow(
    expect.objectContaining({ status: 1 }),
  );
  const restarted = await cluster.start("w1");
  expect([await getStatus(addresses.w1, pem), getPid()]).toEqual([503, pid]);

  process.kill(pid, "SIGTERM");
  await until("a new HAProxy", async () => existsSync(`${directory}/run/haproxy.pid`) && ![0, pid].includes(getPid()));
  await waitForSite(addresses.w1);

  expect((await restarted.request("POST", "/swarm/leave?force=true")).status).toBe(200);
  expect([await getStatus(addresses.w1, pem), existsSync(directory)]).toEqual([undefined, false]);
});

test("rejects a certificate that does not match its private key or the route's host", async () => {
  const [manager] = (await startSwarm(createCluster({}), 1, 0)) as [TestNode];
  const [own, other] = [createCertificate("shop.test").pem, createCertificate("*.test.example").pem];
  const split = (pem: string): readonly string[] => pem.split(/(?=-----BEGIN CERTIFICATE)/);
  await createSecret(manager, "mixed", `${split(other)[0]}${split(own)[1]}`);
  await createSecret(manager, "other", other);
  const rejected = (message: string) => ({ status: 400, body: { message: expect.stringContaining(message) } });
  expect(await createService(manager, { "skein.http.tls": "secret:mixed" })).toEqual(rejected("does not match"));
  expect(await createService(manager, { "skein.http.tls": "secret:other" })).toEqual(
    rejected("not valid for shop.test"),
  );
  const covered = { "skein.http.tls": "secret:other", "skein.http.host": "*.test.example,a.test.example" };
  expect((await createService(manager, covered)).status).toBe(201);
});

test("stops a task only after its proxied requests have finished", async () => {
  const idle = await noopProxy.load();
  const busy = new Set<string>();
  let queries = 0;
  const driver: typeof idle = {
    ...idle,
    async apply({ routes }) {
      for (const { address } of routes.flatMap(({ endpoints }) => endpoints)) busy.add(address);
      throw new Error("port 80 is in use");
    },
    async listBusyAddresses() {
      queries += 1;
      return busy;
    },
  };
  const cluster = createCluster({ proxy: () => ({ ...noopProxy, load: async () => driver }) });
  const [manager] = (await startSwarm(cluster, 1, 0)) as [TestNode];
  await createService(manager, { "skein.http.tls": "off" });
  await until("the task to be routed", async () => busy.size > 0);
  await manager.request("POST", "/skein/v1/services/web/stop");
  const isSignaled = (): boolean => manager.engine.calls.some((call) => call.startsWith("signal"));
  // Wait for eight queries. Without connection draining, the stop signal would be sent after only two queries (half a
  // second).
  await until("eight drain queries", async () => queries >= 8 || isSignaled());
  expect(isSignaled()).toBe(false);
  driver.apply = idle.apply;
  busy.clear();
  await until("the stop signal", async () => isSignaled());
});
