import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { Lab } from "../../../deploy/lab/lab.ts";
import { attempt, run } from "../../../deploy/tools/command.ts";
import { environment, eventually, labName, root, splitLines } from "../harness/cluster.ts";
import { startSmallLab } from "../harness/small-lab.ts";
import { previousCommit, previousSkeind } from "./previous-version.ts";

/*
 * Checks the version policy with the real builds of all releases: their state and backups open, and their
 * live nodes are rejected. Within a group, each test continues from the previous test's state.
 */

const lab = new Lab(`${labName.slice(0, 6)}ov`);
const directory = mkdtempSync(`${tmpdir()}/skein-old-versions-`);
const current = "current";
const upgradePath = "upgrade the CLI and all nodes to 0.4 first";
const managerAddress = (): string => `${lab.host("m1").address}:2377`;

async function findSkeind(build: string): Promise<string> {
  return build === current ? `${root}/bin/skeind` : await previousSkeind(build);
}

async function skein(build: string, line: string, host = "m1"): Promise<string> {
  const cli = (await findSkeind(build)).replace(/skeind$/, "skein");
  return (await run([cli, ...line.split(" ")], { env: environment(lab.host(host).skeinSocket) })).stdout.trim();
}

async function docker(line: string, host = "m1", socket = lab.host(host).skeinSocket): Promise<string> {
  return (await run(["docker", ...line.split(" ")], { env: environment(socket) })).stdout.trim();
}

async function restart(host: string, build: string): Promise<void> {
  await lab.stopAgent(host);
  // A state directory of an older build has no record of the upgrade check.
  if (build !== current) rmSync(`${lab.host(host).stateDirectory}/skein/cache/checked-peer-version`, { force: true });
  vi.stubEnv("SKEIN_LAB_SKEIND", await findSkeind(build));
  await lab.start(host).finally(() => vi.unstubAllEnvs());
}

async function createCluster(build: string): Promise<void> {
  for (const host of ["w1", "m1"])
    await attempt(["docker", "swarm", "leave", "--force"], { env: environment(lab.host(host).skeinSocket) });
  await restart("m1", build);
  // With the default period, a slow restart of skeind would mark the node down.
  await docker("swarm init --dispatcher-heartbeat 20s");
}

async function join(): Promise<string> {
  return await docker(`swarm join --token ${await docker("swarm join-token -q worker")} ${managerAddress()}`, "w1");
}

function deploy(build: string, version: number): Promise<string> {
  const web = {
    image: "busybox:latest",
    command: ["sh", "-c", "echo started $$VERSION; exec httpd -f -h /run/secrets"],
    environment: { VERSION: `${version}` },
    stop_signal: "SIGKILL",
    ports: ["8080:80"],
    secrets: ["page"],
    volumes: ["data:/data"],
    deploy: { mode: "global", update_config: { monitor: "1s" } },
  };
  const file = { services: { web }, volumes: { data: {} }, secrets: { page: { file: `${directory}/page` } } };
  writeFileSync(`${directory}/page`, "stored");
  writeFileSync(`${directory}/shop.yml`, JSON.stringify(file));
  return skein(build, `stack deploy --resolve-image never -c ${directory}/shop.yml shop`);
}

async function listContainers(hosts = ["m1"]): Promise<readonly string[]> {
  const list = async (host: string): Promise<string[]> => {
    const engine = (line: string): Promise<string> => docker(line, host, lab.host(host).engineSocket);
    const ids = splitLines(await engine("ps -qf name=shop_web"));
    return await Promise.all(ids.map((id) => engine(`inspect -f {{.Id}},{{.State.StartedAt}} ${id}`)));
  };
  return (await Promise.all(hosts.map(list))).flat();
}

async function waitForPage(host = "m1"): Promise<void> {
  const request = ["curl", "-sm5", "--noproxy", "*", `http://${lab.host(host).address}:8080/page`];
  await eventually(`the page on ${host}`, async () => (await lab.exec("client", request)).stdout === "stored");
}

async function waitForNodes(expected: string): Promise<void> {
  const check = async () => expect(splitLines(await docker("node ls --format {{.Status}}")).join(" ")).toBe(expected);
  await vi.waitFor(check, { timeout: 60_000, interval: 250 });
}

beforeAll(() => startSmallLab(lab, 1));
afterAll(async () => {
  await lab.down();
  rmSync(directory, { recursive: true, force: true });
});

describe.each([
  { commit: "984c749", isSupported: false, hasBackups: false },
  { commit: "6b3cf54", isSupported: false, hasBackups: false },
  { commit: "0495d65", isSupported: false, hasBackups: true },
  { commit: "133b950", isSupported: false, hasBackups: true },
  { commit: "8c35478", isSupported: false, hasBackups: true },
  { commit: previousCommit, isSupported: true, hasBackups: true },
])("build $commit", ({ commit, isSupported, hasBackups }) => {
  const readSpec = (): Promise<string> =>
    docker("service inspect -f {{.ID}},{{.Spec.TaskTemplate.ContainerSpec.Env}} shop_web");
  let spec: string;

  beforeAll(async () => {
    await createCluster(commit);
    await deploy(commit, 1);
    await waitForPage();
    spec = await readSpec();
    if (!hasBackups) return;
    for (const name of ["key", "backup.age"]) rmSync(`${directory}/${name}`, { force: true });
    await run(["age-keygen", "-o", `${directory}/key`]);
    const recipient = (await run(["age-keygen", "-y", `${directory}/key`])).stdout.trim();
    await skein(commit, `swarm backup --recipient ${recipient} ${directory}/backup.age`);
  });

  test(`${isSupported ? "serves" : "is rejected by"} the current CLI and a current node that joins`, async () => {
    await restart("w1", current);
    if (isSupported) {
      expect(await skein(current, "service ls")).toContain("shop_web");
      await join();
      await docker("swarm leave", "w1");
      await docker("node rm --force w1");
    } else {
      // The first build's ping is the same as Docker's.
      if (commit !== "984c749") await expect(skein(current, "service rm shop_web")).rejects.toThrow(upgradePath);
      await expect(join()).rejects.toThrow(upgradePath);
    }
    await waitForNodes("Ready");
  });

  test("has its state directory opened without a restarted container", async () => {
    const before = await listContainers();
    expect(before).toHaveLength(1);
    await restart("m1", current);
    await waitForNodes("Ready");
    await waitForPage();
    expect([await readSpec(), await listContainers()]).toEqual([spec, before]);
  });

  test("has its stack deployed again, by its own CLI if that is supported", async () => {
    const cli = isSupported ? commit : current;
    await docker(`exec ${(await listContainers())[0]?.split(",")[0]} touch /data/kept`);
    await deploy(cli, 2);
    await waitForPage();
    expect(await docker(`exec ${(await listContainers())[0]?.split(",")[0]} ls /data`)).toBe("kept");
    expect(await skein(cli, "service logs shop_web")).toContain("started 2");
    for (const line of ["service ls", "stack ps shop", "service inspect shop_web"])
      expect(await skein(cli, line)).toContain("shop_web");
    expect(await skein(cli, "node ls")).toMatch(/m1 +Ready/);
    await skein(cli, isSupported ? "stack rm shop" : "stack rm --yes shop");
    expect(await docker("service ls -q")).toBe("");
  });

  test(`${isSupported ? "can" : "cannot"} join the current manager`, async () => {
    await restart("w1", commit);
    if (isSupported) await join();
    else await expect(join()).rejects.toThrow(upgradePath);
    await waitForNodes(isSupported ? "Ready Ready" : "Ready");
  });

  for (const title of hasBackups ? ["has its backup restored"] : [])
    test(title, async () => {
      await docker("swarm leave --force");
      await skein(current, `swarm restore --key-file ${directory}/key ${directory}/backup.age`);
      expect(await readSpec()).toBe(spec);
      await waitForPage();
    });
});

describe("a cluster with version 0.3", () => {
  const hosts = ["m1", "w1"];
  let containers: readonly string[];

  async function expectUndisturbed(): Promise<void> {
    for (const host of hosts) await waitForPage(host);
    expect(await listContainers(hosts)).toEqual(containers);
  }

  beforeAll(async () => {
    await createCluster("8c35478");
    await restart("w1", "8c35478");
    await join();
    await waitForNodes("Ready Ready");
    await deploy("8c35478", 1);
    containers = await listContainers(hosts);
    expect(containers).toHaveLength(2);
  });

  test("keeps a current worker from starting, and continues after that worker is downgraded", async () => {
    await expect(restart("w1", current)).rejects.toThrow(
      new RegExp(`the manager at ${managerAddress()} .*${upgradePath}`),
    );
    await restart("w1", "8c35478");
    await waitForNodes("Ready Ready");
    await expectUndisturbed();
  });

  test("shows the upgrade path on its worker if the only manager is upgraded, and keeps that worker's task", async () => {
    await restart("m1", current);
    await waitForNodes("Ready Disconnected");
    expect(await docker("node inspect -f {{.Status.Message}} w1")).toContain(upgradePath);
    await expectUndisturbed();
  });

  test("upgrades that worker through 0.4 without a restarted container", async () => {
    for (const build of [previousCommit, current]) {
      await restart("w1", build);
      await waitForNodes("Ready Ready");
      await expectUndisturbed();
    }
    await deploy(current, 2);
  });

  test("restarts and updates services while a dead node with version 0.3 is still listed", async () => {
    await restart("w1", "8c35478");
    await waitForNodes("Ready Disconnected");
    await docker("swarm update --dispatcher-heartbeat 1s");
    await lab.kill("w1");
    await restart("m1", current);
    await waitForNodes("Ready Down");
    await deploy(current, 3);
    await docker("swarm update --autolock");
    await waitForPage();
  });
});
