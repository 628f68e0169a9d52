import { request } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { afterAll, beforeAll, expect, test } from "vitest";
import { realClock } from "../../../base/io/real.ts";
import { skein } from "../../../cli/test/session.ts";
import { type Api, createApi } from "../../../manager/api/api.ts";
import { FakeEngine } from "../../../manager/api/test/fake-engine.ts";
import { readOnlyCaller } from "../../../worker/docker-socket.ts";
import { currentUser } from "../../runner/host.ts";
import { TestCluster, type TestNode, until } from "../harness/cluster.ts";

const cluster = new TestCluster();
const engine = new FakeEngine();
const viewSocket = join(cluster.directory, "view.sock");
const containerId = "c".repeat(64);
let manager: TestNode;
let worker: TestNode;
let viewApi: Api;

beforeAll(async () => {
  manager = await cluster.start("m1");
  worker = await cluster.start("worker");
  manager.engine.images.add("busybox:latest");
  await manager.request("POST", "/swarm/init", {});
  const { JoinTokens } = (await manager.request("GET", "/swarm")).body;
  await worker.request("POST", "/swarm/join", { RemoteAddrs: [manager.address], JoinToken: JoinTokens.Worker });
  await manager.request("POST", "/secrets/create", { Name: "pw", Data: btoa("opal\n") });
  const secret = `source=pw,uid=${currentUser.UID},gid=${currentUser.GID}`;
  const flags = [
    "--constraint",
    "node.role==manager",
    "--name",
    "db",
    "--replicas",
    "2",
    "--secret",
    secret,
    "--no-resolve-image",
    "--detach",
  ];
  await run("service", "create", ...flags, "--env", 'PASSWORD={{secret "pw"}}', "--env", "USER=joe", "busybox");
  engine.replyTo = (url) => {
    const [plan] = manager.engine.plans.values();
    const Config = { Labels: plan?.labels, Env: plan?.spec.ContainerSpec.Env };
    return /\/containers\/\w+\/json/.test(url) ? { status: 200, value: { Id: containerId, Config } } : undefined;
  };
  await engine.listen(manager.engineSocket);
  const { node, engineSocket } = manager;
  const log = { warn: () => undefined, error: () => undefined };
  viewApi = createApi({ node, engineSocket, version: "test", log, clock: realClock });
  await viewApi.listen(viewSocket, () => readOnlyCaller);
});
afterAll(async () => {
  await Promise.all([viewApi?.close(), engine.close()]);
  await cluster.close();
});

function run(...args: string[]): ReturnType<typeof skein> {
  return skein(args, { host: `unix://${manager.socket}` });
}

function readAsViewer(path: string): Promise<string> {
  return new Promise((resolve, reject) => {
    request({ socketPath: viewSocket, path, agent: false }, (reply) => resolve(text(reply)))
      .once("error", reject)
      .end();
  });
}

test("passes the secret to the containers", async () => {
  await until("both containers", async () => manager.engine.plans.size === 2);
  for (const { spec } of manager.engine.plans.values()) expect(spec.ContainerSpec.Env).toContain("PASSWORD=opal");
});

test.each(["/services", "/tasks", "/skein/v1/services/db/history", `/containers/${containerId}/json`])(
  "hides the secret's value from admins and viewers (%s)",
  async (path) => {
    for (const shown of [JSON.stringify((await manager.request("GET", path)).body), await readAsViewer(path)]) {
      expect(shown).toContain("PASSWORD=");
      expect(shown).not.toContain("opal");
    }
  },
);

test("shows the other environment variables to an admin", async () => {
  const { Env } = (await manager.request("GET", `/containers/${containerId}/json`)).body.Config;
  expect(Env.toSorted()).toEqual(["PASSWORD=", "USER=joe"]);
});

test("does not request log details for a user with the view role, because the details can include environment variables", async () => {
  const { url } = JSON.parse(await readAsViewer(`/containers/${containerId}/logs?details=1&stdout=1&%64etails=1`));
  expect(url).toMatch(/\/logs\?stdout=1$/);
});

test("rejects an update that removes a secret while an environment variable still refers to it", async () => {
  const { stderr, exitCode } = await run("service", "update", "--detach", "--secret-rm", "pw", "db");
  expect(stderr).toContain('expanding Env PASSWORD failed: template: the service has no secret with the target "pw"');
  expect(exitCode).toBe(1);
});

test("does not write the secret's value to any log", () => {
  expect(cluster.logs).not.toContain("opal");
});
