import { spawn } from "node:child_process";
import { once } from "node:events";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { buildDemoImages } from "../../../deploy/images/build.ts";
import { downloadContainerdEngine } from "../../../deploy/setup/newer-engine.ts";
import { attempt, run } from "../../../deploy/tools/command.ts";
import { tryGetJson } from "../../../deploy/tools/unix-http.ts";
import type { ImageSummary } from "../../../model/image/api.ts";
import { docker, engine, eventually, lab, nodeNames, root, runningContainers, skein } from "../harness/cluster.ts";
import {
  fetchVersions,
  megabyte,
  onClient,
  prepareClient,
  readTraffic,
  writeProject,
  writeVersion,
} from "./project.ts";

/*
 * Tests building from source and deploying to five nodes without a registry. The client host has its own Docker Engine.
 * Its certificate gives access to only one stack. The nodes start without any images. SKEIN_E2E_STORE=containerd
 * selects the containerd image store.
 */

let directory: string;
let credentials: string;

beforeAll(async () => {
  await lab.down();
  const engineDirectory =
    process.env["SKEIN_E2E_STORE"] === "containerd" ? await downloadContainerdEngine() : undefined;
  await lab.up({ managers: 3, workers: 2, agents: true, engine: engineDirectory, images: [] });
  await prepareClient(lab, await buildDemoImages(() => undefined));
  directory = `${lab.host("client").stateDirectory}/shop`;
  credentials = `${lab.host("client").stateDirectory}/credentials`;
  await skein("m1", "access", "grant", "dev", "--role=deploy", "--stack=shop", `--output=${credentials}`);
  writeProject(directory, { base: "base" });
});
afterAll(() => lab.down());

/**
 * Returns a command line that runs the skein CLI on the client host. DOCKER_HOST points at the cluster, so the CLI has
 * to find the client host's Docker Engine without that variable.
 */
function remoteCommand(...args: readonly string[]): readonly string[] {
  const cluster = [`DOCKER_HOST=tcp://${lab.host("m2").address}:2376`, "DOCKER_TLS_VERIFY=1"];
  return onClient(
    lab,
    [process.execPath, `${root}/cli/main.ts`, ...args],
    [...cluster, `DOCKER_CERT_PATH=${credentials}`],
  );
}

async function deploy(...flags: readonly string[]): Promise<string> {
  const args = ["stack", "deploy", "--timeout=4m", ...flags, "-c", `${directory}/compose.yml`, "shop"];
  return (await run(remoteCommand(...args))).stdout;
}

/** Runs `work`, and returns how many bytes the client sent and how many bytes each node received. */
async function measureTraffic(work: () => Promise<unknown>): Promise<Readonly<Record<string, number>>> {
  const hosts = ["client", ...nodeNames];
  const read = () => Promise.all(hosts.map((host) => readTraffic(lab, host, host === "client" ? "tx" : "rx")));
  const before = await read();
  await work();
  const after = await read();
  const traffic = Object.fromEntries(hosts.map((host, index) => [host, (after[index] ?? 0) - (before[index] ?? 0)]));
  console.log(traffic);
  return traffic;
}

async function findImage(tag: string, manager = "m1"): Promise<ImageSummary | undefined> {
  // The cast matches the route's response type.
  const images = (await tryGetJson(lab.host(manager).skeinSocket, "/skein/v1/images")) as ImageSummary[] | undefined;
  return images?.find(({ Tags }) => Tags.includes(tag));
}

async function expectVersion(version: string): Promise<void> {
  expect(await fetchVersions(lab, nodeNames)).toEqual(nodeNames.map(() => version));
}

test("deploys a project with a Dockerfile to five nodes", async () => {
  writeVersion(directory, "1");
  await measureTraffic(async () => expect(await deploy()).toContain("sent 3 of 3 layers"));
  await expectVersion("1");
});

test("transfers at most 2 MB from the client, and at most 2 MB to each node, after a 1 MB change", async () => {
  writeVersion(directory, "2");
  const traffic = await measureTraffic(deploy);
  await expectVersion("2");
  expect(Object.entries(traffic).filter(([, bytes]) => bytes < megabyte || bytes > 2 * megabyte)).toEqual([]);
});

test("uploads no layer and restarts no task when the source is unchanged", async () => {
  const containers = await runningContainers("shop_web");
  expect(await deploy("--dry-run")).toMatch(/^keep +image shop_web:latest\nkeep +service shop_web$/m);
  expect((await measureTraffic(deploy))["client"]).toBeLessThan(megabyte / 10);
  await deploy("--no-build");
  expect(await runningContainers("shop_web")).toEqual(containers);
});

test("rolls back to the previous image after its tag has moved to a newer image", async () => {
  writeVersion(directory, "3");
  await deploy();
  await run(remoteCommand("service", "rollback", "shop_web"));
  await expectVersion("2");
});

test("keeps the previous image when a push is interrupted, and completes the next push", async () => {
  const previous = await findImage("shop_web:latest");
  writeVersion(directory, "4", 8 * megabyte);
  await run(onClient(lab, ["docker", "build", "--tag=shop_web", directory]));
  // Limit the upload to 1 MB/s, so that it is certain to be in progress when the client is killed.
  const shape = (...args: readonly string[]) => run(lab.wrapCommand("client", ["tc", "qdisc", ...args]));
  await shape("add", "dev", "eth0", "root", "tbf", "rate", "8mbit", "burst", "64k", "latency", "1s");
  const sentBefore = await readTraffic(lab, "client", "tx");
  const [program = "", ...args] = remoteCommand("image", "push", "shop_web");
  const push = spawn(program, args, { stdio: ["ignore", "ignore", "inherit"], detached: true });
  const closed = once(push, "close");
  onTestFinished(() => void push.kill("SIGKILL"));
  await eventually("the upload", async () => (await readTraffic(lab, "client", "tx")) - sentBefore > megabyte);
  process.kill(-(push.pid ?? Number.NaN), "SIGKILL");
  await closed;
  await shape("del", "dev", "eth0", "root");

  expect((await findImage("shop_web:latest"))?.Digest).toBe(previous?.Digest);
  expect(await deploy()).toContain("sent 1 of 3 layers");
  await expectVersion("4");
});

test("denies a push to another stack", async () => {
  const { code, stderr } = await attempt(remoteCommand("image", "push", "--stack=blog", "shop_web"));
  expect({ code, stderr }).toEqual({ code: 1, stderr: expect.stringContaining("blog") });
});

test("runs the image on a newly joined node, even though the client and the node that first stored the image are gone", async () => {
  // No task uses this image, so the new layer exists only on the nodes where the image store keeps a copy of the image.
  writeVersion(directory, "5");
  await run(onClient(lab, ["docker", "build", "--tag=late:v5", directory]));
  await run(remoteCommand("image", "push", "late:v5"));
  const holders = (await findImage("late:v5"))?.Nodes.map(({ Hostname }) => Hostname) ?? [];
  expect(holders.length).toBeGreaterThanOrEqual(2);
  // The lab automatically joins every new host to the cluster, so w3 must leave the cluster first.
  await docker("m1", "service", "rm", "shop_web");
  await lab.up({ managers: 3, workers: 3, agents: true, images: [] });
  await skein("w3", "swarm", "leave");
  expect(await engine("w3", "image", "ls", "--quiet")).toBe("");
  const [first = ""] = holders;
  await Promise.all([lab.kill("client"), lab.kill(first)]);
  const manager = first === "m1" ? "m3" : "m1";

  const token = await eventually("a leader", () =>
    skein(manager, "swarm", "join-token", "-q", "worker").catch(() => undefined),
  );
  await skein("w3", "swarm", "join", "--token", token, `${lab.host(manager).address}:2377`);
  const placement = ["--constraint=node.hostname==w3", "--label=com.docker.stack.namespace=shop"];
  const port = "--publish=mode=host,published=8135,target=80";
  await docker(
    manager,
    "service",
    "create",
    "--detach",
    "--name=shop_late",
    ...placement,
    port,
    "late:v5",
    "httpd",
    "-f",
    "-h",
    "/app",
  );
  const url = `http://${lab.host("w3").address}:8135/`;
  const fetchVersion = async () =>
    (await lab.exec(manager, ["busybox", "timeout", "5", "busybox", "wget", "-qO-", url])).stdout;
  await eventually("version 5 on w3", async () => (await fetchVersion()) === "5", 180_000);
  await eventually(
    "two available copies",
    async () => {
      const available = (await findImage("late:v5", manager))?.Nodes.filter(({ Available }) => Available) ?? [];
      return available.filter(({ Hostname }) => Hostname !== first).length >= 2;
    },
    180_000,
  );
});
