import { spawn } from "node:child_process";
import { fileURLToPath } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { noopProxy } from "../../../worker/io/test/noop-proxy.ts";
import { TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { startSwarm } from "../harness/rotation.ts";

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
  const main = fileURLToPath(new URL("../../../cli/main.ts", import.meta.url));
  const args = [
    main,
    "service",
    "create",
    "--no-resolve-image",
    "--name=web",
    "--update-monitor=1s",
    ...labels,
    "busybox",
  ];
  const child = spawn(process.execPath, args, { env: { SKEIN_HOST: `unix://${manager.socket}` } });
  onTestFinished(() => void child.kill());
  let output = "";
  for (const stream of [child.stdout, child.stderr])
    stream.on("data", (text) => {
      output += text;
    });

  await until("the CLI to wait or exit", async () => output.includes("waiting for") || child.exitCode !== null);
  expect(output).toContain("web: 1/1 running (waiting for the proxies to load the basic authentication secret)");
  expect((await manager.request("GET", "/skein/v1/routes")).body).toMatchObject([{ Status: "pending" }]);
  isLoaded = true;
  await until("the CLI to exit", async () => child.exitCode !== null);
  expect(child.exitCode).toBe(0);
  expect((await manager.request("GET", "/skein/v1/routes")).body).toMatchObject([{ Status: "ready" }]);
});
