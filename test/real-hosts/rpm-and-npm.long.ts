import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { relative } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { buildDemoImages } from "../../deploy/images/build.ts";
import { cacheDirectory } from "../../deploy/images/cache.ts";
import { repositoryRoot } from "../../deploy/lab/plan.ts";
import { installPackages } from "../../deploy/setup/packages.ts";
import { run } from "../../deploy/tools/command.ts";
import { DebianMachine } from "../e2e/harness/debian-machine.ts";
import { buildPackages } from "./build-package.ts";

/* Tests the RPM and the npm package on a host with systemd and Docker Engine. Each test builds on the previous test. */

const machine = new DebianMachine(process.env["SKEIN_LAB"] ?? "e2erpm");
const polling = { timeout: 120_000, interval: 500 };
/** Converts a path for use inside the simulated host, where the repository is mounted at /mnt. */
const inMachine = (path: string): string => `/mnt/${relative(repositoryRoot, path)}`;

let rpms: readonly string[];

beforeAll(async () => {
  await installPackages(["systemd"]);
  rpms = await buildPackages("--format", "rpm", "--arch", "amd64", "--arch", "arm64");
});
afterAll(() => machine.stop());

describe("RPM contents", () => {
  test.each([
    { index: 0, architecture: "x86_64", node: "x64" },
    { index: 1, architecture: "aarch64", node: "arm64" },
  ])("includes only the $node binaries in the $architecture package", async ({ index, architecture, node }) => {
    // Set --dbpath, because Debian's rpm would otherwise create a database in the home directory.
    const rpm = ["rpm", "--dbpath", `${cacheDirectory}/rpmdb`, "--query", "--package", rpms[index] ?? ""];
    const query = async (...args: readonly string[]): Promise<string> => (await run([...rpm, ...args])).stdout;
    expect(await query("--queryformat", "%{ARCH}")).toBe(architecture);
    expect((await query("--list")).match(/^.*(\/bin\/|\.)node$/gm)).toEqual([
      `/usr/lib/skein/node_modules/@koromix/koffi-linux-${node}/linux_${node}/koffi.node`,
      `/usr/lib/skein/node_modules/node-linux-${node}/bin/node`,
    ]);
    expect(await query("--requires")).toContain("(docker-ce >= 3:20.10 or moby-engine >= 20.10)");
  });
});

describe("RPM scripts", () => {
  let install: string;

  beforeAll(async () => {
    // Use --nodeps, because the dependencies are installed as Debian packages, so rpm has no record of them.
    install = `rpm --upgrade --nodeps ${inMachine(rpms[process.arch === "x64" ? 0 : 1] ?? "")}`;
    await startMachine();
  });

  test("enables and starts skeind on installation", async () => {
    await machine.sh(install);
    await machine.sh("rpm --verify --nodeps skein");
    await createService("skein");
    expect((await machine.try("skeind --install-systemd")).stderr).toContain("has already installed the units");
  });

  test("restarts skeind on upgrade without restarting any container", () => checkUpgrade(`${install} --replacepkgs`));

  test("deletes the swarm's containers and networks when the package is removed", async () => {
    const node = await machine.sh("skein info --format '{{.Swarm.NodeID}}'");
    await machine.sh("rpm --erase skein");
    await checkRemoval();
    expect(await machine.sh("find /etc /usr/bin /usr/lib/systemd /usr/lib/skein* -name '*skein*' || true")).toBe("");
    await machine.sh(install);
    expect(await machine.sh("skein info --format '{{.Swarm.NodeID}}'")).toBe(node);
    await expect.poll(containers, polling).not.toBe("");
  });
});

describe("npm", () => {
  let directory: string;
  let bin: string;

  beforeAll(async () => {
    mkdirSync(cacheDirectory, { recursive: true });
    directory = mkdtempSync(`${cacheDirectory}/npm-install-`);
    const pack = await run(["npm", "pack", "--silent", "--pack-destination", directory], { directory: repositoryRoot });
    const tarball = `${directory}/${pack.stdout.trim().split("\n").at(-1)}`;
    // Spaces, % specifiers and $ variables all have special meanings in a systemd unit file.
    const prefix = `${directory}/my %h $prefix`;
    await run(["npm", "install", "--global", "--prefix", prefix, "--no-audit", "--no-fund", tarball]);
    bin = `'${inMachine(prefix)}/bin'`;
    await startMachine();
  });
  afterAll(() => rmSync(directory, { recursive: true, force: true }));

  test("`--install-systemd` enables and starts skeind from any installation prefix", async () => {
    expect(await machine.sh(`${bin}/skeind --install-systemd`)).toContain("Enabled and started skeind.service.");
    await createService(`${bin}/skein`);
  });

  test("running `--install-systemd` again restarts skeind without restarting any container", () =>
    checkUpgrade(`${bin}/skeind --install-systemd`, `${bin}/skein`));

  test("skeind-clear.service deletes the swarm's containers and networks", async () => {
    await machine.sh("systemctl disable --now skeind.socket skeind.service && systemctl start skeind-clear");
    await checkRemoval();
  });
});

async function startMachine(): Promise<void> {
  await machine.start("true");
  const busybox = (await buildDemoImages(() => {})).find(({ name }) => name === "busybox:latest");
  await machine.sh(`docker load --quiet --input ${inMachine(busybox?.path ?? "")}`);
}

async function createService(skein: string): Promise<void> {
  const units = "skeind.service skeind.socket";
  const states = await machine.sh(`systemctl is-enabled ${units}; systemctl is-active ${units}`);
  expect(states.split("\n")).toEqual(["enabled", "enabled", "active", "active"]);
  await machine.sh(`${skein} swarm init && ${skein} network create inner`);
  const flags = "--name web --network inner --publish 8080:80 --stop-grace-period 1s";
  const route = "--label skein.http.host=web.test --label skein.http.port=80 --label skein.http.tls=off";
  await machine.sh(`${skein} service create ${flags} ${route} busybox httpd -f`);
  await expect.poll(listProxyPids, polling).toMatch(/^\d+\n\d+$/);
}

async function checkUpgrade(command: string, skein = "skein"): Promise<void> {
  const mainPid = (): Promise<string> => machine.sh("systemctl show --property MainPID --value skeind");
  const before = { pid: await mainPid(), containers: await containers(), proxy: await listProxyPids() };
  await machine.sh(command);
  expect(await machine.sh(`${skein} service ls --format '{{.Name}} {{.Replicas}}'`)).toBe("web 1/1");
  expect(await mainPid()).not.toBe(before.pid);
  expect(await containers()).toBe(before.containers);
  expect(await listProxyPids()).toBe(before.proxy);
}

async function checkRemoval(): Promise<void> {
  expect(await containers()).toBe("");
  expect(await listProxyPids()).toBe("");
  expect(await machine.sh("docker network ls --format '{{.Name}}'")).toBe("bridge\nhost\nnone");
}

function containers(): Promise<string> {
  return machine.sh("docker ps --quiet");
}

function listProxyPids(): Promise<string> {
  return machine.sh("pgrep --uid skein-proxy || [ $? = 1 ]");
}
