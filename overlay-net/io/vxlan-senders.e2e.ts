import { afterAll, beforeAll, expect, test } from "vitest";
import { Lab } from "../../deploy/lab/lab.ts";
import { asId } from "../../model/shared/id.ts";
import type { PeerItem } from "../../model/task/assignment.ts";
import { resolverPorts } from "../nft/resolver-rules.ts";
import { hosts, LabCluster, type Plan, type PlannedTask } from "./test/lab-cluster.ts";

/*
 * Sends real packets to test that a node accepts VXLAN traffic only from the right senders. The lab's client is on the
 * same network as the nodes, but is not a node.
 */

const client = "10.99.0.250";
const w1 = "10.99.0.101";

const near: PlannedTask = { name: "near", service: "near", host: "w1", networks: ["app"], ready: true };
const web: PlannedTask = { name: "web", service: "web", host: "w2", networks: ["app"], ready: true };
const base: Plan = {
  networks: [{ name: "app", internal: false }],
  services: [
    {
      name: "web",
      virtual: true,
      ports: [{ Protocol: "tcp", PublishedPort: 8_080, TargetPort: 80, PublishMode: "ingress" }],
    },
  ],
  tasks: [near, web],
};

const lab = new Lab("ovlsenders");
let cluster: LabCluster;

beforeAll(async () => {
  cluster = await LabCluster.open(lab.name);
  await cluster.apply(base);
  const serve = "mkdir /w; echo hello >/w/index.html; exec httpd -f -p 80 -h /w";
  await Promise.all(base.tasks.map((task) => cluster.startContainer(task.name, serve)));
});

afterAll(async () => {
  await lab.down();
});

test("drops VXLAN frames from hosts outside the cluster", async () => {
  // The client uses valid VXLAN identifiers, IP addresses and MAC addresses.
  const routes = [
    { link: "vx1", vni: 4_097, from: "10.0.1.99", to: "10.0.1.10", mac: "02:42:0a:00:01:0a" },
    { link: "vx2", vni: 4_095, from: client, to: "10.200.1.10", mac: "02:ee:00:00:00:01" },
  ];
  for (const { link, vni, from, to, mac } of routes) {
    await ip("client", [
      `link add ${link} type vxlan id ${vni} dstport 4789 local ${client} remote ${w1}`,
      ...[`address add ${from}/32 dev ${link}`, `link set ${link} up`],
      ...[`route add ${to} dev ${link} src ${from}`, `neigh add ${to} lladdr ${mac} dev ${link}`],
    ]);
  }
  /**
   * Sends one ping over each of the client's routes, and then one ping from a node. Returns the number of pings that
   * the task received. Replies cannot be counted, because they have no route back to the client.
   */
  const countArrivals = async (): Promise<number> => {
    const before = await countEchoes("near");
    for (const { to } of routes) await cluster.onHost("client", `ping -c 1 -W 1 ${to}`);
    expect(await cluster.inTask("web", "ping -c 1 -W 2 10.0.1.10")).toContain("1 packets received");
    return (await countEchoes("near")) - before;
  };
  expect(await countArrivals()).toBe(1);
  await cluster.agent("w1").kill();
  expect(await countArrivals()).toBe(1);
  await cluster.startAgent("w1");
  await cluster.apply({ ...base, others: [makePeer(client)] });
  expect(await countArrivals()).toBe(3);
  await cluster.apply(base);
  expect(await countArrivals()).toBe(1);
});

test("does not filter another program's VXLAN on the same port", async () => {
  const end = (address: string, local: string, remote: string): readonly string[] => [
    `link add vx9 type vxlan id 42 dstport 4789 local ${local} remote ${remote}`,
    ...[`address add ${address}/24 dev vx9`, "link set vx9 up"],
  ];
  await ip("w1", end("172.31.0.1", w1, client));
  await ip("client", end("172.31.0.2", client, w1));
  expect(await cluster.onHost("client", "ping -c 2 -W 2 172.31.0.1")).toContain(" 0% packet loss");
});

test("serves DNS only to the node's own tasks", async () => {
  await ip("client", [`route add 10.200.1.1 via ${w1}`]);
  const script = (port: number): string => `
    const { Resolver } = require("dns").promises;
    const resolver = new Resolver({ timeout: 1000, tries: 1 });
    resolver.setServers(["10.200.1.1:${port}"]);
    const byUdp = resolver.resolve4("web").then(() => "answered", ({ code }) => code);
    const byTcp = new Promise((resolve) => {
      const socket = require("net").connect({ host: "10.200.1.1", port: ${port}, timeout: 1000 });
      socket.on("connect", () => resolve("connected")).on("error", ({ code }) => resolve(code));
      socket.on("timeout", () => resolve("ETIMEOUT"));
    });
    Promise.all([byUdp, byTcp]).then((said) => { console.log(said.join(" ")); process.exit(); });`;
  for (const host of ["client", "w1", "w2"]) {
    const query = async (port: number) => (await cluster.lab.exec(host, ["node", "-e", script(port)])).stdout.trim();
    // Port 53 belongs to the host, which runs no DNS server here.
    expect(await query(53), host).toBe("ECONNREFUSED ECONNREFUSED");
    expect(await query(resolverPorts[0]), host).toBe("ETIMEOUT ETIMEOUT");
  }
  expect(await cluster.inTask("near", "nslookup -type=a web")).toContain("10.0.1.100");
});

test("applies all other assignments when one node has an invalid address", async () => {
  const fetch = `curl -s -m 3 http://${w1}:8080/`;
  await cluster.apply({ ...base, tasks: [near, { ...web, ready: false }] });
  expect(await cluster.onHost("client", fetch)).toBe("");
  await cluster.apply({ ...base, others: [makePeer("10.99.0.9 }\nflush ruleset")] });
  expect(await cluster.onHost("client", fetch)).toBe("hello");
  for (const host of hosts) expect(await cluster.onHost(host, "nft list tables")).toContain("ip skein");
});

async function ip(host: string, lines: readonly string[]): Promise<void> {
  const { code, stderr } = await cluster.lab.exec(host, ["ip", "-batch", "-"], `${lines.join("\n")}\n`);
  expect({ host, code, stderr }).toEqual({ host, code: 0, stderr: "" });
}

function makePeer(dataPathAddress: string): PeerItem {
  return { kind: "peer", nodeId: asId("other"), slice: 9, dataPathAddress };
}

/** The number of echo requests that a task has received. */
async function countEchoes(task: string): Promise<number> {
  const [names = "", values = ""] = (await cluster.inTask(task, "grep ^Icmp: /proc/net/snmp")).split("\n");
  return Number(values.split(" ")[names.split(" ").indexOf("InEchos")]);
}
