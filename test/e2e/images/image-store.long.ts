import { existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { startDaemons } from "../../../deploy/lab/daemons.ts";
import { findHostProcesses, readProcesses } from "../../../deploy/lab/processes.ts";
import { downloadContainerdEngine } from "../../../deploy/setup/newer-engine.ts";
import { docker, engine, eventually, lab, splitLines } from "../harness/cluster.ts";
import { busyboxLayer, type Layer, pushImage, randomLayer } from "./generated-image.ts";

/*
 * Tests how nodes store and load the images of the cluster's image store, with real engines. Each image is stored on m1
 * and on one worker.
 */

const hosts = ["m1", "w1", "w2"] as const;

const push = (name: string, ...layers: readonly Layer[]) =>
  pushImage(lab.host("m1").skeinSocket, name, [busyboxLayer, ...layers]);
const storeOf = (host: string): string => `${lab.host(host).stateDirectory}/skein/images`;
const processesOf = (host: string) => findHostProcesses(readProcesses(), lab.host(host));
const agentPid = (host: string): number => assertPresent(processesOf(host).agent, `skeind on ${host}`).pid;

function create(name: string, image: string, host: string, ...options: readonly string[]): Promise<string> {
  const placement = ["--constraint", `node.hostname==${host}`, "--restart-condition", "none"];
  return docker("m1", "service", "create", "--detach", "--name", name, ...placement, ...options, image);
}

/**
 * Waits until `count` tasks with the desired state "running" have either started or failed. Returns their states and
 * errors.
 */
function awaitTasks(service: string, count = 1, image = ""): Promise<readonly string[]> {
  const format = ["--no-trunc", "--format", "{{.CurrentState}} {{.Error}} {{.Image}}"];
  return eventually(
    `the tasks of ${service}`,
    async () => {
      const lines = splitLines(await docker("m1", "service", "ps", ...format, service));
      const settled = lines.filter((line) => /^(Running|Rejected|Failed)/.test(line) && line.includes(image));
      return settled.length >= count && settled;
    },
    240_000,
  );
}

const running = (count = 1): unknown[] => Array.from({ length: count }, () => expect.stringMatching(/^Running/));

async function restartAgent(host: string): Promise<void> {
  await lab.stopAgent(host);
  await lab.start(host);
  await eventually("three ready nodes", async () => {
    const states = await docker("m1", "node", "ls", "--format", "{{.Status}}").catch(() => "");
    return states === "Ready\nReady\nReady";
  });
}

function listBlobs(host: string): readonly string[] {
  const directory = `${storeOf(host)}/blobs/sha256`;
  return existsSync(directory) ? readdirSync(directory).map((name) => `${directory}/${name}`) : [];
}

function readReceivedBytes(host: string): number {
  return Number(/eth0: *(\d+)/.exec(readFileSync(`/proc/${agentPid(host)}/net/dev`, "utf8"))?.[1]);
}

async function listLoopbackPorts(host: string): Promise<readonly string[]> {
  const { stdout } = await lab.exec(host, ["ss", "-Hltnp", "src", "127.0.0.1"]);
  return splitLines(stdout).flatMap((line) =>
    /dockerd|containerd/.test(line) ? [] : (/127\.0\.0\.1:\d+/.exec(line) ?? []),
  );
}

afterAll(() => lab.down());

describe.each(["classic", "containerd"])("with the %s image store", (store) => {
  const base = randomLayer(20);
  /** The worker that does not hold the image. */
  let other = "";
  let digest = "";

  beforeAll(async () => {
    const engineDirectory = store === "containerd" ? await downloadContainerdEngine() : undefined;
    await lab.down();
    await lab.up({ managers: 1, workers: 2, agents: true, images: [], engine: engineDirectory });
  });

  test("runs a pushed image on every node, even when the engine's HTTP proxy is down", async () => {
    const { Nodes } = await push("app:v1", base, randomLayer(1));
    other = assertPresent(
      hosts.find((host) => !Nodes.includes(host)),
      "a node without a copy",
    );
    expect([listBlobs(other), await listLoopbackPorts(other)]).toEqual([[], []]);
    process.kill(assertPresent(processesOf(other).engine, "the engine").pid);
    await eventually("the engine to stop", async () => processesOf(other).engine === undefined);
    const engineEnvironment = ["HTTP_PROXY=http://127.0.0.1:9", "HTTPS_PROXY=http://127.0.0.1:9"];
    await startDaemons({ ...lab.host(other), engineEnvironment }, true);
    expect(await engine(other, "info", "--format", "{{.HTTPProxy}} {{.DriverStatus}}")).toMatch(
      store === "containerd" ? /127.0.0.1:9 .*snapshotter/ : /127.0.0.1:9 (?!.*snapshotter)/,
    );
    const options = ["--mode", "global", "--update-parallelism", "0"];
    await docker("m1", "service", "create", "--detach", "--name", "app", ...options, "app:v1");
    expect(await awaitTasks("app", 3)).toEqual(running(3));
    expect(await engine(other, "images", "--format", "{{.Repository}}")).toBe("skein.internal/app");
  });

  test("serves no image data on the loopback port without a token", async () => {
    const [address] = await listLoopbackPorts(other);
    const { Digest } = await push("app:v1-copy", base);
    const { stderr } = await lab.exec(other, ["busybox", "wget", "-O-", `http://${address}/v2/`]);
    expect(stderr).toContain("401 Unauthorized");
    await expect(engine(other, "pull", `${address}/skein.internal/app@${Digest}`)).rejects.toThrow(/auth|401/i);
  });

  test("sends at most 2 MB to each node after a 1 MB change, even if skeind has restarted and lost its cached blobs", async () => {
    rmSync(storeOf(other), { recursive: true });
    for (const host of hosts) await restartAgent(host);
    const before = hosts.map(readReceivedBytes);
    ({ Digest: digest } = await push("app:v2", base, randomLayer(1)));
    await docker("m1", "service", "update", "--detach", "--image", "app:v2", "app");
    expect(await awaitTasks("app", 3, "app:v2")).toEqual(running(3));
    const received = hosts.map((host, index) => readReceivedBytes(host) - (before[index] ?? 0));
    console.log(`bytes received by ${hosts.join(", ")}: ${received.join(", ")}`);
    expect(Math.max(...received)).toBeLessThan(2e6);
  });

  test("after a skeind restart, starts a task from the engine's existing image without pulling it", async () => {
    await restartAgent(other);
    await create("again", "app:v2", other);
    expect(await awaitTasks("again")).toEqual(running());
    expect(await listLoopbackPorts(other)).toEqual([]);
    await docker("m1", "service", "rm", "again");
  });

  test("does not let another stack run a cached image by its image ID or its internal name", async () => {
    const name = `skein.internal/app:${digest.slice(7, 39)}`;
    const id = await engine(other, "image", "inspect", "--format", "{{.Id}}", name);
    for (const reference of ["app:v2", `app@${digest}`, `app:v2@${digest}`])
      await expect(engine(other, "image", "inspect", reference)).rejects.toThrow(/No such image/);
    for (const [index, reference] of [name, id, id.slice(7, 19)].entries()) {
      const options = ["--no-resolve-image", "--label", "com.docker.stack.namespace=other"];
      await create(`other_${index}`, reference, other, ...options);
      expect(await awaitTasks(`other_${index}`), reference).toEqual([
        expect.stringMatching(/^Rejected.*No such image/),
      ]);
      await docker("m1", "service", "rm", `other_${index}`);
    }
  });

  test("uses a second node's copy when a layer is corrupt on the first node, and repairs the corrupt copy", async () => {
    const before = listBlobs("m1");
    await push("app:v3", base, randomLayer(2));
    const added = listBlobs("m1").find((path) => !before.includes(path) && statSync(path).size > 2e6);
    const path = assertPresent(added, "the new layer");
    const content = readFileSync(path);
    writeFileSync(path, Buffer.from(content).fill(0, 1e6, 1e6 + 100));
    await create("healed", "app:v3", other);
    expect(await awaitTasks("healed")).toEqual(running());
    await eventually("the repair", async () => existsSync(path) && readFileSync(path).equals(content));
    await docker("m1", "service", "rm", "healed");
  });

  test("rejects a task when both copies of a layer are corrupt, and runs the task after the image is pushed again", async () => {
    const [before, layer] = [listBlobs("m1"), randomLayer(3)];
    const { Nodes } = await push("app:lost", base, layer);
    const added = listBlobs("m1").find((path) => !before.includes(path) && statSync(path).size > 3e6);
    const path = assertPresent(added, "the new layer");
    const garbage = Buffer.alloc(statSync(path).size);
    for (const holder of Nodes) writeFileSync(path.replace(storeOf("m1"), storeOf(holder)), garbage);
    await create("lost", "app:lost", other);
    expect(await awaitTasks("lost")).toEqual([expect.stringMatching(/^Rejected.*push the image again/)]);
    await push("app:lost", base, layer);
    await docker("m1", "service", "update", "--detach", "--force", "lost");
    await eventually("a running task", async () => (await awaitTasks("lost")).some((line) => /^Running/.test(line)));
    await docker("m1", "service", "rm", "lost");
  });

  test("reports the size of each node's store as a metric", async () => {
    await restartAgent("m1"); // Restart skeind, because it measures the store's size only at startup and then once a minute.
    const bytes = listBlobs("m1").reduce((sum, path) => sum + statSync(path).size, 0);
    await eventually("the metric", async () => {
      const { stdout } = await lab.exec("m1", ["busybox", "wget", "-qO-", "http://127.0.0.1:9324/metrics?usage=1"]);
      return new RegExp(`^skein_machine_image_store_bytes{node="m1".* ${bytes}$`, "m").test(stdout);
    });
  });

  test("rejects a task with a clear error when the disk is too full for its layer", async () => {
    await push("app:v4", base, randomLayer(10));
    expect((await lab.exec(other, ["mount", "-t", "tmpfs", "-o", "size=8m", "tmpfs", storeOf(other)])).code).toBe(0);
    await create("full", "app:v4", other);
    expect(await awaitTasks("full")).toEqual([expect.stringMatching(/^Rejected.*no space left on device/)]);
    expect((await lab.exec(other, ["ls", `${storeOf(other)}/tmp`])).stdout).toBe("");
    expect((await lab.exec(other, ["umount", storeOf(other)])).code).toBe(0);
    await docker("m1", "service", "update", "--detach", "--force", "full");
    await eventually("a running task", async () => (await awaitTasks("full")).some((line) => /^Running/.test(line)));
  });

  test("lets the image cleaner remove unused images", async () => {
    const countImages = async (): Promise<number> => splitLines(await engine(other, "images", "-q")).length;
    const countRemovals = (): number =>
      readFileSync(lab.host(other).skeinLog, "utf8").match(/removed an unused image/g)?.length ?? 0;
    // The pull that ran out of space has already removed some images.
    const [before, removedBefore] = [await countImages(), countRemovals()];
    expect(before).toBeGreaterThan(1);
    await docker("m1", "node", "update", "--label-add", "skein.image-limit=1%", other);
    await docker("m1", "service", "rm", "app");
    await eventually("one container", async () => splitLines(await engine(other, "ps", "-aq")).length === 1);
    await restartAgent(other); // Restart skeind, because it removes unused images at startup.
    // Poll the log instead of the image list, because listing images fails while the containerd image store is removing
    // an image.
    await eventually("the removals", async () => countRemovals() - removedBefore === before - 1);
    expect(await countImages()).toBe(1);
  });

  test("removes the store when the node leaves the swarm", async () => {
    expect(listBlobs(other)).not.toEqual([]);
    await docker(other, "swarm", "leave");
    expect(existsSync(storeOf(other))).toBe(false);
  });
});

test("increases each skeind's memory usage by less than 50 MB while a 2 GB image is pushed, copied and pulled", async () => {
  const readMemory = (host: string, field: string): number =>
    1_024 * Number(new RegExp(`${field}:\\s*(\\d+)`).exec(readFileSync(`/proc/${agentPid(host)}/status`, "utf8"))?.[1]);
  await lab.down();
  await lab.up({ managers: 2, workers: 1, agents: true, images: [] });
  const nodes = ["m1", "m2", "w1"];
  // Upload through a follower, so that the measurement also covers forwarding the upload.
  const { skeinSocket } = lab.host("m2");
  // Push a small image first, so that skeind loads the code for pushes. The measurement then includes only memory that
  // depends on the image size.
  await pushImage(skeinSocket, "small:v1", [busyboxLayer]);
  await docker("m1", "service", "create", "--detach", "--name", "small", "--mode", "global", "small:v1");
  expect(await awaitTasks("small", 3)).toEqual(running(3));
  for (const host of nodes) writeFileSync(`/proc/${agentPid(host)}/clear_refs`, "5"); // Reset the peak memory usage of each skeind.
  const before = nodes.map((host) => readMemory(host, "VmRSS"));
  const measure = (): number[] => nodes.map((host, index) => (readMemory(host, "VmHWM") - (before[index] ?? 0)) / 1e6);
  const { Nodes } = await pushImage(skeinSocket, "large:v1", [busyboxLayer, randomLayer(2_000)]);
  console.log(`MB added to ${nodes.join(", ")} by the push to ${Nodes.join(", ")}: ${measure().join(", ")}`);
  await create("large", "large:v1", nodes.find((host) => !Nodes.includes(host)) ?? "");
  expect(await awaitTasks("large")).toEqual(running());
  console.log(`MB added after the pull: ${measure().join(", ")}`);
  expect(Math.max(...measure())).toBeLessThan(50);
});
