import { get } from "node:http";
import { expect, onTestFinished, test } from "vitest";
import { skein } from "../../../cli/test/session.ts";
import { nextLoopbackAddress } from "../../../ingress/io/test/harness.ts";
import { TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { startSwarm } from "../harness/rotation.ts";

const httpPort = 18_080;

/** Returns the status of a request, or undefined if the connection fails. */
function getStatus(address: string, host: string, path: string): Promise<number | undefined> {
  return new Promise((resolve) => {
    const options = { host: address, port: httpPort, path, headers: { host }, agent: false };
    get(options, (response) => resolve(response.resume().statusCode)).on("error", () => resolve(undefined));
  });
}

test("reports the certificates, access logs and traffic of real proxies on all nodes", async () => {
  const addresses = { m1: nextLoopbackAddress(), w1: nextLoopbackAddress() };
  const cluster = new TestCluster((name, description) => ({ ...description, hostname: name }), {
    proxy: (name) => ({ addresses: [name === "m1" ? addresses.m1 : addresses.w1], httpPort, httpsPort: 18_443 }),
  });
  onTestFinished(() => cluster.close());
  const [manager] = (await startSwarm(cluster, 1, 1)) as [TestNode];
  const run = async (...args: string[]) => (await skein(args, { host: `unix://${manager.socket}` })).stdout;
  const labels = [
    "host=shop.test",
    "port=80",
    "tls=off",
    "maintenance=true",
    "a.host=a.test",
    "a.port=80",
    "a.tls=internal",
  ];
  const flags = labels.map((label) => `--label=skein.http.${label}`);
  await run("service", "create", "-d", "--no-resolve-image", "--replicas=0", "--name=web", ...flags, "busybox");
  await until("the internal certificate", async () => /a\.test .* internal +\d{4}-/.test(await run("route", "ls")));
  // Wait for the redirect, which shows that the proxy has loaded its final configuration. Otherwise, the proxy could
  // reload later and clear its access log.
  for (const address of Object.values(addresses))
    await until("the proxy", async () => (await getStatus(address, "a.test", "/")) === 308);

  for (const [name, address] of Object.entries(addresses))
    expect(await getStatus(address, "shop.test", `/${name}?token=hunter2`)).toBe(503);
  const readLog = () => run("route", "logs", "--format={{.Node}} {{.Method}} {{.URL}} {{.Status}}", "web");
  await expect
    .poll(async () => (await readLog()).match(/.* 503$/gm)?.sort())
    .toEqual(["m1 GET shop.test/m1 503", "w1 GET shop.test/w1 503"]);

  const traffic = await until("a request rate", async () => {
    await getStatus(addresses.w1, "shop.test", "/");
    const { Routes } = (await manager.request("GET", "/skein/v1/routes/traffic")).body;
    return Routes.find(({ RequestsPerSecond }: { RequestsPerSecond: number }) => RequestsPerSecond > 0);
  });
  expect(traffic.Responses5xxPerSecond).toBeGreaterThan(0);
});
