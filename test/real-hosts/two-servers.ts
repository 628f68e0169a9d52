import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { buildDemoImages } from "../../deploy/images/build.ts";
import { repositoryRoot } from "../../deploy/lab/plan.ts";
import { run } from "../../deploy/tools/command.ts";
import { until } from "../../deploy/tools/until.ts";
import { buildDiskImage } from "../../deploy/vm/disk-image.ts";
import { clientAddress, VmNetwork } from "../../deploy/vm/network.ts";
import { type Distribution, prepareRootTree } from "../../deploy/vm/root-tree.ts";
import { emulationTimeoutMs, Server } from "../../deploy/vm/server.ts";
import { debianPackage } from "../e2e/harness/debian-package.ts";

const network = new VmNetwork();
// The worker is named w2, because the example stack places Redis on a node with that name.
const manager = new Server(network, "m1", 11);
const worker = new Server(network, "w2", 12);
const servers = [manager, worker];
const polling = { timeout: emulationTimeoutMs, interval: 3_000 };
const timeoutMs = 2 * emulationTimeoutMs;

/** Boots both virtual machines for the tests of a file. Their /root has the demo images that match `imageNames`. */
function useServers(suite: Distribution["suite"], imageNames: RegExp): void {
  let directory: string | undefined;

  beforeAll(async () => {
    directory = await mkdtemp(`${tmpdir()}/skein-vm-`);
    const images = await buildDemoImages(() => {});
    const image = await buildDiskImage(directory, {
      tree: await prepareRootTree({ suite, architecture: "amd64" }),
      debianPackage: `${repositoryRoot}/${await debianPackage()}`,
      files: [
        `${repositoryRoot}/deploy/examples/counter/compose.yml`,
        `${import.meta.dirname}/encrypted.yml`,
        ...images.filter(({ name }) => imageNames.test(name)).map(({ path }) => path),
      ],
    });
    await network.create();
    await Promise.all(servers.map((server) => server.start(image)));
  }, timeoutMs);

  beforeEach(({ onTestFailed }) => {
    onTestFailed(async () => {
      for (const server of servers) console.error(await server.diagnostics());
    }, timeoutMs);
  });

  afterAll(async () => {
    await Promise.all(servers.map((server) => server.stop()));
    await network.remove();
    if (directory !== undefined) await rm(directory, { recursive: true, force: true });
  });
}

function step(title: string, body: () => Promise<void>): void {
  test(title, body, timeoutMs);
}

/** Declares the tests of a swarm of two virtual machines. Each test builds on the previous test. */
export function testTwoServers(suite: Distribution["suite"], kernel: RegExp): void {
  useServers(suite, /./);
  step("the package starts skeind at boot, with systemd and cgroup v2", () => checkHosts(kernel));
  step("swarm init and swarm join create a swarm of two nodes", () => createSwarm("--encrypt=false"));
  step("the example stack and a stack with an encrypted network start", deployStacks);
  step("tasks resolve service names, and reach virtual IPs on the other node", checkServiceDiscovery);
  step("the routing mesh preserves the client address", checkRoutingMesh);
  step("an encrypted overlay network sends no plaintext between the nodes", checkEncryption);
  step("the swarm, its networks and its volume recover when both nodes reboot", checkReboot);
  step("`swarm update --encrypt` encrypts the existing networks and the routing mesh", checkClusterEncryption);
}

/** Declares the tests of a swarm that is created without any option for encryption. The servers' addresses are public. */
export function testDefaultEncryption(suite: Distribution["suite"]): void {
  useServers(suite, /^busybox/);
  step("a swarm that is joined manually over public addresses sends no plaintext", checkDefaultEncryption);
  step("a node that reboots without a leader sends no plaintext", checkRebootWithoutLeader);
}

async function checkHosts(kernel: RegExp): Promise<void> {
  for (const server of servers) {
    expect(await server.sh("uname -r")).toMatch(kernel);
    expect(await server.sh("systemctl is-system-running; systemctl is-active skeind")).toBe("running\nactive");
    const format = "{{.CgroupDriver}} {{.CgroupVersion}} {{.Swarm.LocalNodeState}}";
    expect(await server.docker("info", "--format", format)).toBe("systemd 2 inactive");
  }
  console.log(await manager.sh("uname -r; nft --version; dockerd --version"));
}

async function createSwarm(flags: string): Promise<void> {
  // Use a long heartbeat period, because a virtual machine's clock runs slower when the machine is busy. With a short
  // period, the heartbeats of a busy machine would appear to be late.
  const init = await manager.sh(
    `skein swarm init --advertise-addr ${manager.address} --dispatcher-heartbeat 10m ${flags}`,
  );
  const token = /SWMTKN-\S+/.exec(init)?.[0];
  await worker.sh(`skein swarm join --token ${token} ${manager.address}:2377`);
  await expect.poll(() => list("node", "{{.Hostname}} {{.Status}}"), polling).toEqual(["m1 Ready", "w2 Ready"]);
}

async function loadImages(): Promise<void> {
  await Promise.all(servers.map((server) => server.sh("for file in /root/*.tar; do docker load -q -i $file; done")));
}

async function deployStacks(): Promise<void> {
  await loadImages();
  await manager.sh("skein stack deploy --detach --resolve-image never -c /root/compose.yml counter");
  await manager.sh("skein stack deploy --detach --resolve-image never -c /root/encrypted.yml vault");
  await waitForTasks();
}

async function waitForTasks(): Promise<void> {
  await expect
    .poll(() => list("service", "{{.Name}} {{.Replicas}}"), polling)
    .toEqual(["counter_agent 2/2", "counter_redis 1/1", "counter_web 3/3", "vault_client 1/1", "vault_server 1/1"]);
}

async function checkServiceDiscovery(): Promise<void> {
  const format = "{{(index .Endpoint.VirtualIPs 0).Addr}}";
  const [virtualIp = ""] = (await manager.docker("service", "inspect", "--format", format, "counter_redis")).split("/");
  const resolve = async (name: string): Promise<readonly string[]> =>
    (await exec("counter_agent", `nslookup -type=a ${name}.`)).match(/(?<=^Address: )[\d.]+$/gm) ?? [];
  await expect.poll(() => resolve("tasks.web"), polling).toHaveLength(3);
  expect(await resolve("redis")).toEqual([virtualIp]);
  expect(await queryRedis(virtualIp, "PING")).toContain("+PONG");
}

/** Requests the page from each node until tasks on both nodes have responded. */
async function checkRoutingMesh(): Promise<void> {
  for (const server of servers) {
    const nodes = new Set<string>();
    for (let request = 0; request < 60 && nodes.size < servers.length; request++) {
      const page = await fetchPage(server);
      expect(page).toContain(`client: ${clientAddress}\n`);
      nodes.add(/^node: (.*)$/m.exec(page)?.[1] ?? "");
    }
    expect([...nodes].sort()).toEqual(["m1", "w2"]);
  }
}

function checkEncryption(): Promise<void> {
  return withCapture(async (captured) => {
    expect(await exec("vault_client", "wget -qO- http://encrypted-server/secret")).toBe("SECRET");
    // Check that the capture contains the response from the unencrypted network. This proves that the capture can
    // detect plaintext.
    expect(await exec("vault_client", "wget -qO- http://plain-server/public")).toBe("PUBLIC");
    const packets = await captured("PUBLIC");
    expect(packets).toContain(`${manager.address}.4790`);
    expect(packets).not.toMatch(/secret/i);
  });
}

async function checkClusterEncryption(): Promise<void> {
  // Emulated nodes may need longer than the command waits.
  await expect.poll(() => manager.sh("skein swarm update --encrypt || true"), polling).toContain("are encrypted");
  await expectOnlyCiphertext(async () => {
    expect(await exec("vault_client", "wget -qO- http://plain-server/public")).toBe("PUBLIC");
    await checkRoutingMesh();
  });
}

async function checkDefaultEncryption(): Promise<void> {
  await loadImages();
  await expectOnlyCiphertext(async () => {
    await createSwarm("");
    await manager.docker("network", "create", "--driver", "overlay", "app");
    const create = (name: string, host: Server, ...rest: readonly string[]): Promise<string> => {
      const flags = ["--name", name, "--network", "app", "--constraint", `node.hostname==${host.hostname}`];
      return manager.docker("service", "create", "--detach", "--no-resolve-image", "--init", ...flags, ...rest);
    };
    await create("server", worker, "-p", "8080:80", "busybox", "sh", "-c", "echo PUBLIC >index.html; exec httpd -f");
    await create("client", manager, "busybox", "sleep", "1000000");
    await waitForBothPaths();
  });
  // Only the kernel's implementation creates a link of this type. The link of wireguard-go has the type tun.
  const listLinks = "nsenter --net=/var/lib/skein/network/wireguard/tunnel ip -oneline link show type wireguard";
  for (const server of servers) expect(await server.sh(listLinks)).toContain("UP");
}

async function checkRebootWithoutLeader(): Promise<void> {
  await manager.sh("systemctl stop skeind");
  await expectOnlyCiphertext(async () => {
    await worker.reboot();
    await waitForBothPaths();
  });
}

/** Waits until the worker's task responds over the overlay network, and over the routing mesh. */
async function waitForBothPaths(): Promise<void> {
  await expect.poll(() => fetchPage(manager), polling).toContain("PUBLIC");
  const address = await worker.sh(
    "docker inspect -f '{{.NetworkSettings.Networks.app.IPAddress}}' $(docker ps --quiet --filter name=server)",
  );
  const request = `docker exec $(docker ps --quiet --filter name=client) wget -qO- http://${address}/`;
  await expect.poll(() => manager.sh(request), polling).toBe("PUBLIC");
}

function expectOnlyCiphertext(work: () => Promise<void>): Promise<void> {
  return withCapture(async (captured) => {
    await work();
    // This packet proves that the capture ran until the end, and that it can detect plaintext.
    await manager.sh(`bash -c 'echo last-packet >/dev/udp/${worker.address}/9'`);
    const packets = await captured("last-packet");
    expect(packets).toContain(`${manager.address}.4790`);
    expect(packets).not.toMatch(/PUBLIC|client: |\.4789:/);
  });
}

/** Runs tcpdump on the worker's link. `captured` waits for a string, and returns the output so far. */
async function withCapture(check: (captured: (text: string) => Promise<string>) => Promise<void>): Promise<void> {
  const tcpdump = ["tcpdump", "-i", worker.hostname, "-n", "-l", "-A", "--immediate-mode", "udp"];
  const [program = "", ...args] = network.wrap(tcpdump);
  const capture = spawn(program, args, { stdio: ["ignore", "pipe", "pipe"] });
  const closed = once(capture, "close");
  let packets = "";
  for (const stream of [capture.stdout, capture.stderr]) {
    stream.setEncoding("latin1").on("data", (text: string) => {
      packets += text;
    });
  }
  const captured = async (text: string): Promise<string> => {
    await until({ what: `"${text}" from tcpdump`, timeoutMs: 60_000 }, async () => packets.includes(text));
    return packets;
  };
  try {
    await captured("listening on");
    await check(captured);
  } finally {
    capture.kill();
    await closed;
  }
}

async function checkReboot(): Promise<void> {
  const visits = await countVisits();
  expect(visits).toBeGreaterThan(0);
  await Promise.all(servers.map((server) => server.reboot()));
  // Query the engines first. Until the nodes have reconnected, the manager still reports the task states from before
  // the reboot.
  const countHealthy = async (): Promise<number> => {
    const lists = servers.map((server) => server.docker("ps", "--quiet", "--filter", "health=healthy"));
    return (await Promise.all(lists)).join("\n").match(/\w+/g)?.length ?? 0;
  };
  await expect.poll(countHealthy, polling).toBe(3);
  await waitForTasks();
  await checkServiceDiscovery();
  expect(await countVisits()).toBe(visits);
  await checkRoutingMesh();
  await checkEncryption();
}

/** Reads the counter that redis keeps in its volume. */
async function countVisits(): Promise<number> {
  return Number(/^(\d+)\r$/m.exec(await queryRedis("redis", "GET visits"))?.[1]);
}

function queryRedis(host: string, command: string): Promise<string> {
  return exec("counter_agent", `printf "${command}\\r\\nQUIT\\r\\n" | nc ${host} 6379`);
}

async function fetchPage({ address }: Server): Promise<string> {
  return (await run(network.wrap(["busybox", "wget", "-Y", "off", "-qO-", `http://${address}:8080/`]))).stdout;
}

async function list(kind: "node" | "service", format: string): Promise<readonly string[]> {
  return (await manager.docker(kind, "ls", "--format", format)).split("\n").sort();
}

/**
 * Runs a shell command in the service's container on the manager node. Uses the docker CLI inside the guest, because
 * the socket proxy drops half-closed connections.
 */
async function exec(service: string, command: string): Promise<string> {
  const container = await manager.docker("ps", "--quiet", "--filter", `name=${service}`);
  return await manager.sh(`docker exec ${container} sh -c ${quote(command)}`);
}

function quote(text: string): string {
  return `'${text.replaceAll("'", `'\\''`)}'`;
}
