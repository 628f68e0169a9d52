import { spawn } from "node:child_process";
import { fileURLToPath } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { FakeEngine } from "../../../manager/api/test/fake-engine.ts";
import { noopProxy } from "../../../worker/io/test/noop-proxy.ts";
import { TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { startSwarm } from "../harness/rotation.ts";

function startCli({ socket }: TestNode, args: readonly string[], input = "") {
  const main = fileURLToPath(new URL("../../../cli/main.ts", import.meta.url));
  const child = spawn(process.execPath, [main, ...args], { env: { SKEIN_HOST: `unix://${socket}` } });
  onTestFinished(() => void child.kill());
  child.stdin.end(input);
  const cli = { child, output: "" };
  for (const stream of [child.stdout, child.stderr])
    stream.on("data", (text) => {
      cli.output += text;
    });
  return cli;
}

test.each([
  ["stack deploy", "succeeds"],
  ["service update", "fails"],
])("%s waits for a slow proxy whose update %s", async (command, result) => {
  let reload = Promise.resolve();
  const driver = { ...(await noopProxy.load()), apply: () => reload.then(() => []) };
  const cluster = new TestCluster(undefined, { proxy: () => ({ ...noopProxy, load: async () => driver }) });
  onTestFinished(() => cluster.close());
  const [manager] = (await startSwarm(cluster, 1, 0)) as [TestNode];
  manager.engine.images.add("busybox:latest");
  const engine = new FakeEngine();
  engine.networks = [];
  await engine.listen(manager.engineSocket);
  onTestFinished(() => engine.close());
  const deploy = (host: string) => {
    const deploy = { update_config: { monitor: "1ms" } };
    const web = { image: "busybox", deploy, "x-skein": { http: { host, port: 80, tls: "off" } } };
    return startCli(
      manager,
      "stack deploy --resolve-image=never -c - shop".split(" "),
      JSON.stringify({ services: { web } }),
    );
  };
  const first = deploy("a.test");
  await until("the first deploy to exit", async () => first.child.exitCode !== null);
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  reload = promise;
  onTestFinished(() => resolve());

  const cli =
    command === "stack deploy"
      ? deploy("b.test")
      : startCli(manager, "service update --label-add=skein.http.host=b.test shop_web".split(" "));
  await until("the CLI to wait or exit", async () => cli.output.includes("the proxies") || cli.child.exitCode !== null);
  expect(cli.output).toContain("Waiting for the proxies to apply the routes");
  expect((await manager.request("GET", "/skein/v1/routes/pending")).body).toHaveLength(1);
  expect(cli.child.exitCode).toBeNull();
  if (result === "fails") reject(new Error("port 80 is in use"));
  else resolve();
  await until("the CLI to exit", async () => cli.child.exitCode !== null);
  expect(/warning: the HTTP proxy on \S+ has failed .*: port 80 is in use/.test(cli.output)).toBe(result === "fails");
  expect([first.child.exitCode, cli.child.exitCode]).toEqual([0, 0]);
});

test("keeps a route pending, and the CLI waiting, until the proxy has loaded the users", async () => {
  let isLoaded = false;
  let loadingRoutes: readonly string[] = [];
  const idle = await noopProxy.load();
  const driver: typeof idle = {
    ...idle,
    async apply({ routes }) {
      loadingRoutes = routes.map(({ id }) => id);
      return [];
    },
    listLoadingRoutes: () => (isLoaded ? [] : loadingRoutes),
  };
  const cluster = new TestCluster(undefined, { proxy: () => ({ ...noopProxy, load: async () => driver }) });
  onTestFinished(() => cluster.close());
  const [manager] = (await startSwarm(cluster, 1, 0)) as [TestNode];
  manager.engine.images.add("busybox:latest");
  await manager.request("POST", "/secrets/create", { Name: "users", Data: btoa(`ann:$6$salt$${"a".repeat(86)}`) });
  const labels = ["host=a.test", "port=80", "tls=off", "auth=secret:users"].map((text) => `--label=skein.http.${text}`);
  const args = ["service", "create", "--no-resolve-image", "--name=web", "--update-monitor=1s", ...labels, "busybox"];
  const cli = startCli(manager, args);
  const { child } = cli;

  await until("the CLI to wait or exit", async () => cli.output.includes("waiting for") || child.exitCode !== null);
  expect(cli.output).toContain("web: 1/1 running (waiting for the proxies to load the basic authentication secret)");
  expect((await manager.request("GET", "/skein/v1/routes")).body).toMatchObject([{ Status: "pending" }]);
  isLoaded = true;
  await until("the CLI to exit", async () => child.exitCode !== null);
  expect(child.exitCode).toBe(0);
  expect((await manager.request("GET", "/skein/v1/routes")).body).toMatchObject([{ Status: "ready" }]);
});
