import { execFile } from "node:child_process";
import { existsSync, writeFileSync } from "node:fs";
import { promisify } from "node:util";
import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { skein } from "../../../cli/test/session.ts";
import { docker } from "../../../deploy/setup/docker-cli.ts";
import { FakeEngine } from "../../../manager/api/test/fake-engine.ts";
import { TestCluster } from "../harness/cluster.ts";
import { startSwarm } from "../harness/rotation.ts";

const cluster = new TestCluster();
const engine = new FakeEngine();
const extension = { "x-skein": { "lost-after": "5m" } };
const labels = { "skein.lost-after": "5m" };
let host = "";
let stack = "s";

beforeAll(async () => {
  const [manager] = await startSwarm(cluster, 1, 0);
  // Without the image, tasks are rejected, and each update is rolled back.
  manager.engine.images.add("busybox:latest");
  engine.networks = [];
  await engine.listen(manager.engineSocket);
  host = `unix://${manager.socket}`;
});
beforeEach(() => {
  stack += "s";
});
afterAll(async () => {
  await engine.close();
  await cluster.close();
});

async function run(client: "skein" | "docker", line: string) {
  const { directory } = cluster;
  const env = { DOCKER_HOST: host, DOCKER_CONFIG: directory };
  if (client === "docker") return promisify(execFile)(docker, line.split(" "), { env, cwd: directory });
  const outcome = await skein(line.split(" "), { host, directory });
  expect(outcome.exitCode, outcome.stderr).toBe(0);
  return outcome;
}

async function deploy(client: "skein" | "docker", web: object): Promise<string> {
  writeFileSync(
    `${cluster.directory}/compose.yml`,
    JSON.stringify({ services: { web: { image: "busybox", ...web } } }),
  );
  return (await run(client, `stack deploy --detach --resolve-image never -c compose.yml ${stack}`)).stderr;
}

async function readSettings() {
  const [{ Spec }] = JSON.parse((await run("skein", `service inspect ${stack}_web`)).stdout);
  return Object.fromEntries(Object.entries(Spec.Labels).filter(([label]) => label.startsWith("skein.")));
}

describe.runIf(existsSync(docker))("docker stack deploy", () => {
  test("keeps the settings from x-skein with a warning, in every deploy", async () => {
    await deploy("skein", extension);
    for (const command of ["one", "two"]) {
      expect(await deploy("docker", { ...extension, command })).toMatch(/keeps .* skein.lost-after, .*x-skein/);
      expect(await readSettings()).toEqual(labels);
    }
  });

  test.each(["skein", "docker"] as const)("removes a setting that %s deployed from deploy.labels", async (client) => {
    await deploy("skein", extension);
    await deploy(client, { deploy: { labels } });
    expect(await deploy("docker", {})).not.toContain("x-skein");
    expect(await readSettings()).toEqual({});
  });

  test("keeps a setting that has moved from deploy.labels to x-skein", async () => {
    await deploy("docker", { deploy: { labels } });
    await deploy("skein", extension);
    await deploy("docker", extension);
    expect(await readSettings()).toEqual(labels);
  });

  test("keeps a setting that skein removed and a rollback restored", async () => {
    await deploy("skein", extension);
    await deploy("skein", {});
    expect(await readSettings()).toEqual({});
    await run("skein", `service rollback -d ${stack}_web`);
    await deploy("docker", extension);
    expect(await readSettings()).toEqual(labels);
  });

  test("keeps a label that was added to a feature from x-skein", async () => {
    await deploy("skein", { "x-skein": { restart: { "max-delay": "1m" } } });
    await run("docker", `service update -d --label-add skein.restart.stable-after=2m ${stack}_web`);
    await deploy("docker", {});
    expect(await readSettings()).toEqual({ "skein.restart.max-delay": "1m", "skein.restart.stable-after": "2m" });
  });

  test("does not restore a setting that was removed with --label-rm", async () => {
    await deploy("skein", extension);
    await run("docker", `service update -d --label-rm skein.lost-after ${stack}_web`);
    await deploy("docker", extension);
    expect(await readSettings()).toEqual({});
  });

  test("keeps settings of unknown origin, unless the file has labels of the same feature", async () => {
    const flags = `-l com.docker.stack.namespace=${stack} -l skein.lost-after=5m -l skein.restart.max-delay=1m`;
    await run("skein", `service create -d --no-resolve-image ${flags} --name ${stack}_web busybox`);
    await deploy("docker", { deploy: { labels: { "skein.restart.stable-after": "1m" } } });
    expect(await readSettings()).toEqual({ ...labels, "skein.restart.stable-after": "1m" });
  });

  test("fails and names the fix when the file conflicts with a kept setting", async () => {
    await deploy("skein", extension);
    const conflicting = deploy("docker", { deploy: { labels: { "skein.on-lost": "keep" } } });
    await expect(conflicting).rejects.toThrow(/cannot be combined.*use skein stack deploy/);
    expect(await readSettings()).toEqual(labels);
  });
});

test.each([{ deploy: extension }, { "x-skien": extension["x-skein"] }])("rejects the stray key in %j", async (web) => {
  await expect(deploy("skein", web)).rejects.toThrow("write x-skein directly under the service");
});

test("rejects the removal of a release command, also when the file has a stray key", async () => {
  const settings = { release: { command: "migrate" } };
  await deploy("skein", { "x-skein": settings });
  await expect(deploy("skein", { "x-skien": settings })).rejects.toThrow("write x-skein directly");
  expect(await readSettings()).toHaveProperty(["skein.release.command"]);
  writeFileSync(`${cluster.directory}/compose.yml`, "services: { web: { image: busybox } }");
  const line = `stack deploy --detach --resolve-image never -c compose.yml ${stack}`;
  expect((await run("skein", `${line} --dry-run`)).stdout).toContain("removes release command");
  await expect(run("skein", line)).rejects.toThrow(`service ${stack}_web loses its release command`);
});

test("warns that the name of a pruned service stays reserved on a shared network", async () => {
  const service = { image: "busybox" };
  const deployServices = (services: object) => {
    writeFileSync(
      `${cluster.directory}/compose.yml`,
      JSON.stringify({ services, networks: { default: { name: "shared" } } }),
    );
    return run("skein", `stack deploy --detach --prune --resolve-image never -c compose.yml ${stack}`);
  };
  expect((await deployServices({ web: service, db: service })).stderr).not.toContain("reserved");
  expect((await deployServices({ web: service })).stderr).toContain("(db) stay reserved");
});
