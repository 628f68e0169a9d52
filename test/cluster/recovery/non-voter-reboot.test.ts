import { existsSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { expect, onTestFailed, onTestFinished, test } from "vitest";
import { getMemoryDirectory } from "../../../node/state/memory-directory.ts";
import type { ProxyLoader } from "../../../worker/features/ingress/controller.ts";
import { noopProxy } from "../../../worker/io/test/noop-proxy.ts";
import { TestCluster, until } from "../harness/cluster.ts";
import { startPair } from "../harness/managers.ts";

test("a non-voter has its secrets and certificates after a reboot while the leader is off", async () => {
  let proxyState = "";
  const recordingProxy: ProxyLoader = {
    ...noopProxy,
    load: async () => ({
      ...(await noopProxy.load()),
      isHealthy: async () => proxyState !== "",
      apply: async (state) => {
        proxyState = JSON.stringify(state, (_, value) => (value instanceof Map ? [...value] : value));
        return [];
      },
    }),
  };
  const cluster = new TestCluster(undefined, { proxy: (name) => (name === "m2" ? recordingProxy : noopProxy) });
  onTestFailed(() => void process.stderr.write(cluster.logs));
  onTestFinished(() => cluster.close());
  const [first, second] = await startPair(cluster);
  const { ID } = (await first.request("POST", "/secrets/create", { Name: "key", Data: "eA==" })).body;
  const File = { Name: "key", UID: `${process.getuid?.()}`, GID: `${process.getgid?.()}`, Mode: 0o400 };
  const TaskTemplate = {
    ContainerSpec: { Image: "busybox", Secrets: [{ SecretID: ID, SecretName: "key", File }] },
    Placement: { Constraints: [`node.id==${second.node.state().nodeId}`] },
  };
  const route = { "skein.http.host": "shop.test", "skein.http.port": "80", "skein.http.tls": "internal" };
  for (const [Name, Labels] of Object.entries({ web: route, fenced: { "skein.on-lost": "fence" } }))
    expect((await first.request("POST", "/services/create", { Name, Labels, TaskTemplate })).status).toBe(201);
  const { engine } = second;
  const listRunning = () => [...engine.containers].flatMap(([name, { state }]) => (state === "running" ? [name] : []));
  await until(
    "both tasks and the certificate",
    async () => listRunning().length === 2 && proxyState.includes("PRIVATE KEY"),
  );
  await until("the replicated state", async () => (await second.request("GET", "/tasks")).status === 200);
  const taskIds = listRunning().map((name) => name.split(".").at(-1) ?? "");

  await first.stop();
  await second.stop();
  engine.shutDown(0);
  engine.startAgain();
  const secrets = join("/dev/shm", basename(cluster.directory), "m2.secrets");
  for (const directory of [secrets, getMemoryDirectory(second.stateDir, "proxy")])
    rmSync(directory, { recursive: true });
  proxyState = "";
  await cluster.start("m2");

  await until("the certificate", async () => proxyState.includes("PRIVATE KEY"));
  // A task that may have been replaced gets its secrets too, so that an operator can start its container.
  await until("the secret files", async () => taskIds.every((id) => existsSync(join(secrets, "tasks", id, `0-${ID}`))));
  await until("web to run", async () => listRunning().length > 0);
  await until("the refusal", async () => cluster.logs.includes("the service has skein.on-lost=fence"));
  expect(listRunning()).toEqual([expect.stringMatching(/^web\./)]);
});
