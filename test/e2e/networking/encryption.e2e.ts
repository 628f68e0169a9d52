import { afterAll, beforeAll, expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { router } from "../../../deploy/lab/plan.ts";
import { run } from "../../../deploy/tools/command.ts";
import { parseDump, type WireguardConfig } from "../../../overlay-net/wireguard/config.ts";
import {
  docker,
  engine,
  eventually,
  fetchFromClient,
  lab,
  nodeNames,
  removeAllServices,
  skein,
  skeinTry,
  waitForContainers,
  waitUntilHealthy,
} from "../harness/cluster.ts";
import { capturePackets } from "../harness/packet-capture.ts";
import { allowSlowRestarts } from "../harness/restarts.ts";

/*
 * Runs one task per node, attached to both an encrypted and an unencrypted network. Traffic on the unencrypted network
 * proves that each packet capture can detect plaintext.
 */

const secret = "attack-at-dawn";
const pageLines = 2_000;
const stack = `
services:
  web:
    image: busybox
    command: [sh, -c, "yes ${secret} | head -n ${pageLines} >/index.html; exec httpd -f -h /"]
    stop_signal: SIGKILL
    networks: [closed, open]
    ports: ["8074:80"]
    deploy: { mode: global, restart_policy: { delay: 1s } }
networks:
  closed: { driver_opts: { encrypted: "" }, ipam: { config: [subnet: 10.74.0.0/24] } }
  open: { ipam: { config: [subnet: 10.75.0.0/24] } }
`;

type Network = "closed" | "open";
type Task = Readonly<Record<"id" | "pid" | Network, string>>;
const tasks = new Map<string, Task>();
const getTask = (host: string): Task => assertPresent(tasks.get(host), `the task on ${host}`);

async function sh(host: string, script: string): Promise<string> {
  return (await run(lab.wrapCommand(host, ["sh", "-ec", script]))).stdout.trim();
}

const inTask = (host: string, command: string): Promise<string> =>
  sh(host, `nsenter -n -t ${getTask(host).pid} ${command}`);
const getNetworkDirectory = (host: string): string => `${lab.host(host).stateDirectory}/skein/network`;
const inTunnel = (host: string, command: string): Promise<string> =>
  sh(host, `nsenter --net=${getNetworkDirectory(host)}/wireguard/tunnel ${command}`);
const readWireguardConfig = async (host: string): Promise<WireguardConfig> =>
  parseDump(await inTunnel(host, "wg show skein-wg dump"));
const isPage = (text: string | undefined): boolean => text?.trim().split("\n").length === pageLines;

async function waitUntilReachable(from: string, to: string, network: Network = "closed"): Promise<true> {
  const fetch = `timeout 3 busybox wget -qO- ${getTask(to)[network]} || true`;
  return await eventually(`${from} to reach ${to}`, async () => isPage(await inTask(from, fetch)) || undefined);
}

async function allReachEachOther(): Promise<void> {
  const address = (network: Network): string => `{{.NetworkSettings.Networks.safe_${network}.IPAddress}}`;
  for (const { host, id } of await waitForContainers("safe_web", 5)) {
    const found = await engine(host, "inspect", "-f", `{{.State.Pid}} ${address("closed")} ${address("open")}`, id);
    const [pid = "", closed = "", open = ""] = found.split(" ");
    tasks.set(host, { id, pid, closed, open });
  }
  for (const from of nodeNames) for (const to of nodeNames) if (from < to) await waitUntilReachable(from, to);
}

/** Captures w1's traffic while its published port serves a page from a task on another node. */
function captureMeshRequest(): Promise<string> {
  const url = `http://${lab.host("w1").address}:8074`;
  const received = async (): Promise<number> => Number(await sh("w1", "cat /sys/class/net/mesh0/statistics/rx_bytes"));
  return capturePackets("w1", () =>
    eventually("a page from another node", async () => {
      const before = await received();
      return isPage(await fetchFromClient(url)) && (await received()) - before > pageLines * secret.length;
    }),
  );
}

beforeAll(async () => {
  await waitUntilHealthy();
  await run(lab.wrapCommand("m1", ["docker", "stack", "deploy", "--resolve-image=never", "-c", "-", "safe"]), {
    input: `version: "3.8"${stack}`,
  });
  await allReachEachOther();
});

afterAll(async () => {
  for (const host of ["w1", "w2"]) await lab.start(host).then(() => lab.heal(host));
  await waitUntilHealthy();
  await skein("m1", "swarm", "update", "--encrypt=false");
  await docker("m1", "stack", "rm", "safe");
  await removeAllServices();
  const remains = (host: string): string =>
    `ls -d ${getNetworkDirectory(host)}/keys /run/wireguard/*.sock 2>/dev/null || true`;
  for (const host of nodeNames)
    await eventually(`${host} to remove WireGuard`, async () => (await sh(host, remains(host))) === "");
});

test("a packet capture shows plaintext only for the unencrypted network", async () => {
  expect(await capturePackets("w1", () => waitUntilReachable("w1", "w2", "open"))).toContain(secret);
  const capture = await capturePackets("w1", () => waitUntilReachable("w1", "w2"));
  expect(capture).toContain(`${lab.host("w2").address}.4790 > ${lab.host("w1").address}.4790`);
  expect(capture).not.toContain(secret);
});

test("uses a separate preshared key for each pair of nodes", async () => {
  const devices = await Promise.all(nodeNames.map(readWireguardConfig));
  const preshared = new Set(devices.flatMap(({ peers }) => peers.map(({ presharedKey }) => presharedKey)));
  expect(preshared.size).toBe(10);
  const swarmSecret = await sh("w1", `cat ${getNetworkDirectory("w1")}/keys/secret`);
  const keys = [swarmSecret, ...preshared, ...devices.map(({ privateKey }) => privateKey)].flatMap((key) => [
    "-e",
    key,
  ]);
  const files = lab.nodes.flatMap(({ stateDirectory, skeinLog }) => [`${stateDirectory}/skein`, skeinLog]);
  expect((await lab.exec("client", ["grep", "-rlF", "--exclude-dir=keys", ...keys, ...files])).stdout).toBe("");
});

test("rotates all keys without packet loss", async () => {
  const keys = async (): Promise<string[]> =>
    (await Promise.all(nodeNames.map(readWireguardConfig))).flatMap(({ privateKey, peers }) => [
      privateKey,
      ...peers.flatMap(({ publicKey, presharedKey }) => [publicKey, presharedKey]),
    ]);
  const before = new Set(await keys());
  // Count the packets in the kernel. WireGuard delivers its queue in one burst, which can overflow the small receive
  // buffer of BusyBox's ping, so ping would report replies as lost although they reached the container.
  const readCounter = async (name: string): Promise<number> =>
    Number(assertPresent((await inTask("w1", `nstat -asz ${name}`)).match(/\d+/)?.[0], name));
  const more = async (): Promise<unknown> => {
    const count = await readCounter("IcmpInEchoReps");
    return await eventually("more pings", async () => (await readCounter("IcmpInEchoReps")) > count + 10);
  };
  // Keep the ping rate low, because WireGuard queues at most 128 packets. Packets are queued until the new key has
  // reached the peer and the handshake has been retried, which happens after 5 seconds.
  const ping = await inTask("w1", `busybox ping -i 0.1 ${getTask("m2").closed} >/dev/null 2>&1 & echo $!`);
  await more();
  await skein("m1", "swarm", "update", "--rotate-encryption-keys");
  await eventually("new keys everywhere", async () => (await keys()).every((key) => !before.has(key)));
  await more();
  await sh("w1", `kill ${ping}`);
  await allReachEachOther();
  expect(await readCounter("IcmpInEchoReps")).toBe(await readCounter("IcmpOutEchos"));
});

test("never falls back to plaintext while skeind is down", async () => {
  await allowSlowRestarts();
  const { privateKey } = await readWireguardConfig("w1");
  await lab.killAgent("w1");
  await waitUntilReachable("w1", "w2");
  await sh("w1", "nft delete table ip skein");
  expect([await acceptsPlaintext("open"), await acceptsPlaintext("closed")]).toEqual([true, false]);
  for (const fault of ["set skein-wg down", "delete skein-wg"]) {
    await inTunnel("w1", `ip link ${fault}`);
    const send = (network: Network) =>
      inTask("w1", `bash --norc -c "echo over-${network} >/dev/udp/${getTask("w2")[network]}/9"`);
    const capture = await capturePackets("w1", () => send("closed").then(() => send("open")));
    expect(capture).toContain("over-open");
    expect(capture).not.toContain("over-closed");
  }
  await lab.start("w1");
  await waitUntilHealthy();
  await allReachEachOther();
  expect((await readWireguardConfig("w1")).privateKey).toBe(privateKey);
});

/**
 * Sends a ping from the client over unencrypted VXLAN, using the network's VNI. Returns whether the task on w1 receives
 * the ping.
 */
async function acceptsPlaintext(network: Network): Promise<boolean> {
  const format = '{{index .Options "com.docker.network.driver.overlay.vxlanid_list"}}';
  const vni = await docker("m1", "network", "inspect", "-f", format, `safe_${network}`);
  const address = getTask("w1")[network];
  const mac = ["02:42", ...address.split(".").map((byte) => Number(byte).toString(16))].join(":");
  const received = (): Promise<string> => inTask("w1", "nstat -asz IcmpInEchos");
  const before = await received();
  await sh(
    "client",
    `ip link add stranger up type vxlan id ${vni} dstport 4789 remote ${lab.host("w1").address}
    ip address add ${address.replace(/\d+$/, "250")}/24 dev stranger
    ip neighbour add ${address} lladdr ${mac} dev stranger
    busybox ping -c 1 -W 1 ${address} || true
    ip link delete stranger`,
  );
  return (await received()) !== before;
}

test("restores traffic after device, network and power failures", async () => {
  await inTunnel("m3", "ip link delete skein-wg");
  await Promise.all([lab.cut("w1"), lab.kill("w2")]);
  await waitUntilReachable("m3", "m1");
  await eventually("two nodes to be down", async () => (await docker("m1", "node", "ls")).match(/Down/g)?.length === 2);
  await Promise.all([lab.heal("w1"), lab.start("w2")]);
  await waitUntilHealthy();
  await allReachEachOther();
});

test("moves a task off a node that cannot encrypt traffic", async () => {
  const holder = `require("dgram").createSocket("udp4").bind(4795)`;
  const pid = await sh("w2", `${process.execPath} -e '${holder}' >/dev/null 2>&1 & echo $!`);
  try {
    await eventually("the port to be taken", async () => (await sh("w2", "ss -Hlun sport 4795")) !== "");
    await skein("m1", "swarm", "update", "--encryption-port", "4795");
    await waitForContainers("safe_web", 4);
    const reason = "UDP port 4795 is in use by another process";
    expect((await skeinTry("m1", "service", "explain", "safe_web")).stdout).toContain(`cannot encrypt: ${reason}`);
    expect((await skeinTry("m1", "swarm", "update", "--encrypt")).stderr).toContain(`node w2 lacks it: ${reason}`);
    await waitUntilReachable("m1", "w1");
  } finally {
    await sh("w2", `kill ${pid}`);
    await skein("m1", "swarm", "update", "--encryption-port", "4790");
  }
  await allReachEachOther();
});

test("`swarm update --encrypt` turns routing mesh encryption on and off without restarting containers", async () => {
  expect(await captureMeshRequest()).toContain(secret);
  await encryptMesh(true);
  await docker("m1", "swarm", "update", "--task-history-limit", "5"); // Check that an update with the stock docker CLI preserves the setting.
  const capture = await captureMeshRequest();
  expect(capture).not.toContain(secret);
  expect(capture).not.toContain("vni 4095");
  expect(await requestWithoutMeshRoutes()).not.toContain(".80: Flags");
  await encryptMesh(false);
  expect(await captureMeshRequest()).toContain(secret);
  expect(await requestWithoutMeshRoutes()).toContain(".80: Flags");
  for (const { host, id } of await waitForContainers("safe_web", 5)) expect(id).toBe(getTask(host).id);
});

/**
 * Captures w1's traffic while packets to tasks are forced onto the default route. The test uses a policy routing rule
 * for this, because skeind does not remove that rule.
 */
async function requestWithoutMeshRoutes(): Promise<string> {
  const rule = `from ${lab.host("w1").address} to 10.200.0.0/16 lookup 99 priority 1`;
  await sh("w1", `ip route add default via ${router.address} table 99; ip rule add ${rule}`);
  const request = `timeout 1 busybox wget -qO- ${lab.host("w1").address}:8074 &`;
  try {
    return await capturePackets("w1", () => sh("w1", `${request.repeat(10)} wait`));
  } finally {
    await sh("w1", `ip rule del ${rule}; ip route flush table 99`);
  }
}

async function encryptMesh(isOn: boolean): Promise<void> {
  await skein("m1", "swarm", "update", `--encrypt=${isOn}`);
  for (const { name, address } of lab.nodes) {
    const local = `local ${isOn ? "240." : address}`;
    await eventually(`the mesh of ${name}`, async () => (await sh(name, "ip -d link show type vxlan")).includes(local));
  }
}
