import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { findCgroupPaths } from "../lab/cgroups.ts";
import { startDaemons } from "../lab/daemons.ts";
import { parseLinks } from "../lab/gateway/test/links.ts";
import { Lab, startEngines } from "../lab/lab.ts";
import { getLabPaths } from "../lab/plan.ts";
import { powerOn } from "../lab/power.ts";
import { findHostProcesses, readProcesses } from "../lab/processes.ts";
import { installDockerCompose } from "../setup/conda-programs.ts";
import { downloadNewerEngine } from "../setup/newer-engine.ts";
import { attempt, run } from "../tools/command.ts";
import { until } from "../tools/until.ts";
import { buildImage, createWindowsCheckout } from "./test/image.ts";

/*
 * Runs deploy/try/compose.yml from a Windows checkout on a real Docker Engine. The user's computer is the lab host w1,
 * which has only an engine, so that no port or firewall rule of this machine is touched.
 */

const lab = new Lab(`compose${process.pid}`);
const workDirectory = mkdtempSync(`${tmpdir()}/skein-try-`);
const checkout = `${workDirectory}/checkout`;
const container = "skein-try-lab-1";
let composeBinary: string;
let composeEnvironment: readonly string[] = [];

async function runOnComputer(...argv: readonly string[]): Promise<string> {
  return (await run(lab.wrapCommand("w1", argv))).stdout.trim();
}

function compose(...args: readonly string[]): Promise<string> {
  return runOnComputer(
    "env",
    ...composeEnvironment,
    composeBinary,
    "-f",
    `${checkout}/deploy/try/compose.yml`,
    ...args,
  );
}

function runInContainer(line: string): Promise<string> {
  return compose("exec", "-T", "lab", "bash", "-ec", line);
}

function inspect(field: string): Promise<string> {
  return runOnComputer("docker", "inspect", "--format", `{{${field}}}`, container);
}

function eventually(what: string, check: () => Promise<boolean>): Promise<boolean> {
  return until({ what, timeoutMs: 300_000, everyMs: 1_000 }, check);
}

async function curl(...args: readonly string[]): Promise<string> {
  return (await attempt(lab.wrapCommand("w1", ["curl", "--silent", "--max-time", "20", ...args]))).stdout;
}

async function readCount(example: URL): Promise<number> {
  return Number(/^count: (\d+)$/m.exec(await curl(example.href))?.[1]);
}

/** Returns the links that the container has printed since its last start. */
async function waitForLinks(): Promise<ReturnType<typeof parseLinks>> {
  const since = await inspect(".State.StartedAt");
  let log = "";
  await eventually("the container to print its links", async () => {
    const isRunning = (await inspect(".State.Running")) === "true";
    log = await runOnComputer("sh", "-c", 'docker logs --since "$0" "$1" 2>&1', since, container);
    if (!isRunning) throw new Error(`the container exited:\n${log}`);
    return log.includes("Dashboard:");
  });
  console.log(log.slice(0, log.indexOf("\n\nID ")));
  return parseLinks(log);
}

/** Signs in like a browser, and returns a function that lists the nodes' states through the dashboard. */
async function signIn(link: URL): Promise<() => Promise<readonly string[]>> {
  const session = await curl("--data", link.hash.replace("#open=", ""), `${link.origin}/open`);
  return async () => {
    const body = await curl("--fail", "--header", `Authorization: Bearer ${session}`, `${link.origin}/api/nodes`);
    return (JSON.parse(body || "[]") as { Status: { State: string } }[]).map(({ Status }) => Status.State).sort();
  };
}

async function expectCleanRemoval(...flags: readonly string[]): Promise<void> {
  const id = await inspect(".Id");
  await compose("down", "--volumes", ...flags);
  for (const list of ["ps --all", "volume ls", "network ls --filter type=custom"])
    expect(await runOnComputer("docker", ...list.split(" "), "--quiet")).toBe("");
  const { all } = findHostProcesses(readProcesses(), lab.host("w1"));
  expect(all.filter(({ innerPids }) => innerPids.length > 2)).toEqual([]);
  expect(findCgroupPaths(`${getLabPaths(lab.name).cgroup}/w1/${id}`)).toEqual([]);
  expect(findCgroupPaths(getLabPaths("container").cgroup)).toEqual([]);
}

beforeAll(async () => {
  composeBinary = await installDockerCompose();
  await createWindowsCheckout(checkout);
  const imageArchive = await buildImage(composeBinary, checkout, workDirectory);
  // Docker Engine 20.10 cannot start a privileged container on a machine that lacks any capability, as sandboxes do.
  await startEngines(lab.name, 1, [], await downloadNewerEngine());
  await runOnComputer("docker", "load", "--input", imageArchive);
  rmSync(imageArchive);
}, 1_800_000);

afterAll(async () => {
  await lab.down();
  rmSync(workDirectory, { recursive: true, force: true });
});

describe("with this machine's cgroup version and the default ports", () => {
  let links: ReturnType<typeof parseLinks>;

  beforeAll(async () => {
    await compose("up", "--detach");
    links = await waitForLinks();
  });

  test("serves the example and the protected dashboard only on loopback", async () => {
    const { example, dashboard } = links;
    expect([example.port, dashboard.port]).toEqual(["8080", "8081"]);
    expect(await readCount(example)).toBeGreaterThan(0);
    expect(await curl(dashboard.origin)).toMatch(/<script type="module"[^>]* src="\/assets\//);
    const status = ["--output", "/dev/null", "--write-out", "%{http_code}"];
    expect(await curl(...status, `${dashboard.origin}/api/nodes`)).toBe("401");
    expect(await curl(...status, "--header", "Host: other.example:8081", dashboard.origin)).toBe("421");
    expect(await (await signIn(dashboard))()).toEqual(Array(5).fill("ready"));
    expect((await runOnComputer("docker", "port", container)).split("\n").sort()).toEqual([
      "8080/tcp -> 127.0.0.1:8080",
      "8081/tcp -> 127.0.0.1:8081",
    ]);
  });

  test("loads the user's own image with the printed commands", async () => {
    const archive = `${workDirectory}/own.tar`;
    const save = 'tar -cT /dev/null | docker import - own:1; docker save -o "$0" own:1; docker rmi own:1';
    await runOnComputer("sh", "-ec", save, archive);
    await compose("cp", archive, "lab:/tmp/");
    await runInContainer("lab load /tmp/own.tar");
    expect(await runInContainer("docker -H unix:///run/skein-lab/container/w2/docker.sock images -q own:1")).not.toBe(
      "",
    );
  });

  test("has the docker, skein and lab commands, and keeps both links working while m1 is off", async () => {
    expect((await runInContainer("docker node ls")).match(/Ready/g)).toHaveLength(5);
    expect(await runInContainer("skein service ps counter_web")).toContain("counter_web.3");
    const listStates = await signIn(parseLinks(await runInContainer("lab links")).dashboard);
    await runInContainer("lab kill m1");
    await eventually("the dashboard to show that m1 is down", async () => (await listStates()).includes("down"));
    await eventually("the example to respond", async () => (await readCount(links.example)) > 0);
  });

  test("stops cleanly, and restores the cluster and its data at the next start", async () => {
    const nodeIds = await runInContainer("lab exec m2 -- docker node ls -q | sort");
    const count = await readCount(links.example);
    await compose("stop");
    expect(await inspect(".State.ExitCode")).toBe("0");
    await compose("up", "--detach");
    const { example, dashboard } = await waitForLinks();
    expect(await runInContainer("docker node ls -q | sort")).toBe(nodeIds);
    await eventually("the count to continue", async () => (await readCount(example)) > 0);
    expect(await readCount(example)).toBeGreaterThan(count);
    expect(await (await signIn(dashboard))()).toHaveLength(5);
  });

  test("explains that the container must be privileged", async () => {
    const output = await attempt(lab.wrapCommand("w1", ["docker", "run", "--rm", "skein-try-lab"]));
    expect(output).toMatchObject({ code: 1, stderr: expect.stringContaining("the container must be privileged") });
  });

  test("leaves only the image after `down --volumes`", () => expectCleanRemoval());
});

describe("with cgroup v2, a kernel without iptables-nft, and other ports", () => {
  // The engine enables every controller at the root of a hybrid machine's otherwise unused v2 hierarchy.
  const unified = "/sys/fs/cgroup/unified";
  const isUnused = existsSync(unified) && readFileSync(`${unified}/cgroup.subtree_control`, "utf8").trim() === "";

  afterAll(async () => {
    await lab.down();
    for (const group of isUnused ? [`${unified}/skein-lab`, unified].filter(existsSync) : []) {
      const file = `${group}/cgroup.subtree_control`;
      writeFileSync(file, readFileSync(file, "utf8").replace(/\w+/g, "-$&"));
    }
  });

  beforeAll(async () => {
    await lab.kill("w1");
    await powerOn(lab.host("w1"), lab.hosts);
    // On a machine with cgroup v1, this hierarchy has only the controllers that v1 does not use.
    await runOnComputer(
      "sh",
      "-ec",
      'mount --make-rprivate /sys; umount -R "$0"; mount -t cgroup2 none "$0"',
      "/sys/fs/cgroup",
    );
    await startDaemons(lab.host("w1"), false);
    composeEnvironment = ["SKEIN_EXAMPLE_PORT=9080", "SKEIN_DASHBOARD_PORT=9081"];
    // A failing iptables-nft stands in for a kernel without its compatibility module.
    await compose("create");
    writeFileSync(`${workDirectory}/failing`, "#!/bin/sh\nexit 1\n", { mode: 0o755 });
    await runOnComputer("docker", "cp", `${workDirectory}/failing`, `${container}:/usr/local/sbin/iptables-nft`);
    await compose("start");
  });

  test("runs the cluster with nested cgroups and iptables-legacy", async () => {
    const { example, dashboard } = await waitForLinks();
    expect([example.port, dashboard.port]).toEqual(["9080", "9081"]);
    expect(await readCount(example)).toBeGreaterThan(0);
    expect(await (await signIn(dashboard))()).toEqual(Array(5).fill("ready"));
    expect(await runInContainer("lab exec w1 -- iptables --version")).toContain("legacy");
    expect(await runInContainer("docker info --format {{.CgroupVersion}}")).toBe("2");
    const controllers = await runInContainer("cat /sys/fs/cgroup/cgroup.controllers");
    console.log(`Delegated controllers: ${controllers}`);
    expect(await runInContainer("cat /sys/fs/cgroup/skein-lab/container/w1/cgroup.controllers")).toBe(controllers);
  });

  test("leaves nothing after `down --volumes --rmi local`", async () => {
    await expectCleanRemoval("--rmi", "local");
    expect(await runOnComputer("docker", "images", "--quiet")).toBe("");
  });
});
