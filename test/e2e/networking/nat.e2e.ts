import { afterAll, beforeAll, expect, test } from "vitest";
import { buildDemoImages } from "../../../deploy/images/build.ts";
import { Lab } from "../../../deploy/lab/lab.ts";
import { run } from "../../../deploy/tools/command.ts";
import { eventually, labName, root } from "../harness/cluster.ts";

/*
 * Tests a separate swarm that is created with encryption enabled. w1 is behind a NAT router that assigns a random port
 * to each UDP flow. The firewall on m1 allows only one UDP port. The client host acts as the router.
 */

const lab = new Lab(`${labName}nat`);
const skein = `${process.execPath} ${root}/cli/main.ts`;

async function sh(host: string, script: string): Promise<string> {
  return (await run(lab.wrapCommand(host, ["sh", "-ec", script]))).stdout.trim();
}

beforeAll(async () => {
  await lab.down();
  const images = (await buildDemoImages(() => {})).filter(({ name }) => name.startsWith("busybox"));
  await lab.up({ managers: 1, workers: 1, agents: true, images });
  for (const host of ["w1", "m1"]) await sh(host, "docker swarm leave --force");
  const [router, workerNetns] = [lab.host("client").netns, lab.host("w1").netns];
  await run([
    "ip",
    "-n",
    router,
    "link",
    "add",
    "home",
    "up",
    "type",
    "veth",
    "peer",
    "name",
    "eth1",
    "netns",
    workerNetns,
  ]);
  await sh(
    "client",
    `ip address add 192.168.74.1/24 dev home
    echo 1 >/proc/sys/net/ipv4/ip_forward
    nft 'table ip home { chain out { type nat hook postrouting priority 100; iifname home masquerade random; }; }'`,
  );
  await sh(
    "w1",
    `ip link delete eth0
    ip address add 192.168.74.2/24 dev eth1
    ip link set eth1 up
    ip route add default via 192.168.74.1`,
  );
  await sh("m1", "nft 'table ip wall { chain in { type filter hook input priority 0; udp dport != 4444 drop; }; }'");
});
afterAll(() => lab.down());

/** Returns w1's WireGuard public key and endpoint, as configured on m1. */
async function peer(): Promise<string[]> {
  const tunnel = `${lab.host("m1").stateDirectory}/skein/network/wireguard/tunnel`;
  return (await sh("m1", `nsenter --net=${tunnel} wg show skein-wg endpoints`)).split(/\s/);
}

async function expectTrafficInBothDirections(): Promise<void> {
  const responses = (host: string, command: string, expected: string): Promise<unknown> =>
    eventually(`"${command}" on ${host}`, async () => (await sh(host, `${command} || true`)) === expected);
  const fetch = "busybox timeout 3 busybox wget -qO-";
  await responses("m1", `docker exec $(docker ps -qf name=on-m1) ${fetch} on-w1`, "w1");
  await responses("w1", `docker exec $(docker ps -qf name=on-w1) ${fetch} on-m1`, "m1");
  await responses("client", `${fetch} ${lab.host("m1").address}:8082`, "w1");
  await responses("client", `${fetch} 192.168.74.2:8081`, "m1");
}

test("rejects `swarm init --encrypt` and creates no swarm when the `wg` command is missing", async () => {
  // Hide the `wg` binary. The bind mount affects only this lab host.
  await sh("m1", 'command -v wg >/run/hidden; mount --bind /dev/null "$(cat /run/hidden)"');
  await expect(sh("m1", `${skein} swarm init --encrypt`)).rejects.toThrow("install wireguard-tools");
  await sh("m1", 'umount "$(cat /run/hidden)"');
  expect(await sh("m1", "docker info -f {{.Swarm.LocalNodeState}}")).toBe("inactive");
});

test("serves overlay networks and the routing mesh on a node behind NAT", async () => {
  await sh("m1", `${skein} swarm init --encrypt --encryption-port 4444`);
  const token = await sh("m1", "docker swarm join-token -q worker");
  await sh("w1", `docker swarm join --advertise-addr eth1 --token ${token} ${lab.host("m1").address}`);
  await sh("m1", "docker network create -d overlay wide");
  expect(await sh("m1", `${skein} swarm update --encrypt`)).toContain("all overlay networks are encrypted");
  for (const [host, port] of Object.entries({ m1: 8081, w1: 8082 })) {
    const flags = `--name on-${host} --constraint node.hostname==${host} --network wide -p ${port}:80`;
    await sh("m1", `docker service create -d ${flags} busybox sh -c 'echo ${host} >index.html; httpd -f'`);
  }
  await expectTrafficInBothDirections();
});

test("keeps the WireGuard endpoint that was discovered for a node behind NAT", async () => {
  const [key = "", endpoint] = await peer();
  expect(endpoint).toContain(`${lab.host("client").address}:`);
  await lab.killAgent("m1");
  await lab.start("m1");
  await eventually("both nodes", async () => (await sh("m1", "docker node ls || true")).match(/Ready/g)?.length === 2);
  await sh("m1", `${skein} swarm update --rotate-encryption-keys`);
  await eventually("the new key of w1", async () => !(await peer()).includes(key));
  expect((await peer())[1]).toBe(endpoint);
  await expectTrafficInBothDirections();
});

test("removes a node's WireGuard configuration when the node leaves", async () => {
  await sh("w1", "docker swarm leave");
  await eventually("the port to be free", async () => (await sh("w1", "ss -Hlun sport 4444")) === "");
  expect(await sh("w1", "ls /run/skein")).not.toContain("wireguard");
  await sh("m1", "docker node rm --force w1");
  await eventually("m1 to have no peer", async () => (await peer()).join("") === "");
});
