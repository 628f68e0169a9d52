import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { Lab } from "../../../deploy/lab/lab.ts";
import { getLabPaths } from "../../../deploy/lab/plan.ts";
import { run } from "../../../deploy/tools/command.ts";
import type { DoctorReport } from "../../../model/network/doctor.ts";
import { eventually, labName, sleeper } from "../harness/cluster.ts";
import { restartWithClock, startSmallLab } from "../harness/small-lab.ts";

/*
 * Causes each kind of problem that `skein doctor` detects, in a separate lab. The client host simulates the external
 * network.
 */

const lab = new Lab(`${labName}doc`);
const getAddress = (host: string): string => lab.host(host).address;

async function sh(host: string, line: string): Promise<string> {
  return (await run(lab.wrapCommand(host, ["sh", "-ec", line]))).stdout.trim();
}

async function runDoctor(...args: readonly string[]): Promise<DoctorReport> {
  const { code, stdout, stderr } = await lab.exec("m2", ["skein", "doctor", "--format", "json", ...args]);
  expect(stderr).toBe("");
  const found = JSON.parse(stdout) as DoctorReport;
  expect(code).toBe(found.Findings.some(({ Severity }) => Severity === "error") ? 2 : 0);
  return found;
}

/** The lab has two managers, so that it can test the traffic between managers with only three nodes. */
const isAboutTwoManagers = ({ Cause }): boolean => Cause.startsWith("with two managers");

async function report(...args: readonly string[]): Promise<DoctorReport> {
  const found = await runDoctor(...args);
  // Ignore findings about the kernel's neighbor (ARP) tables. The lab shares them with the real host, so the test
  // cannot control their limits. The lab also has no backups or alerts.
  const ignoredChecks = ["neighbour-table", "backups", "alerts"];
  const Findings = found.Findings.filter((item) => !ignoredChecks.includes(item.Check) && !isAboutTwoManagers(item));
  return { ...found, Findings };
}

async function expectFindings(wanted: readonly (string | RegExp)[], ...args: readonly string[]): Promise<void> {
  const { Findings } = await report(...args);
  const lines = Findings.map(({ Check, Node, To, Cause }) => `${Check} ${Node}${To ? ` → ${To}` : ""}: ${Cause}`);
  expect(lines).toEqual(wanted.map((line) => (typeof line === "string" ? line : expect.stringMatching(line))));
}

/** Drops packets in the host's firewall until the test ends. */
async function drop(host: string, rule: string): Promise<void> {
  await sh(host, `iptables -I ${rule} -j DROP`);
  onTestFinished(async () => void (await sh(host, `iptables -D ${rule} -j DROP`)));
}

/** Drops packets before they reach the host, until the test ends. */
async function dropBefore(host: string, match: string): Promise<void> {
  const nft = (line: string) => run(["nsenter", `--net=/run/netns/${getLabPaths(lab.name).underlay}`, "nft", line]);
  await nft(`table netdev provider { chain c { type filter hook egress device ${host} priority 0; ${match} drop; }; }`);
  onTestFinished(async () => void (await nft("delete table netdev provider")));
}

const waitUntilSettled = () => vi.waitFor(() => expectFindings([]), { timeout: 180_000, interval: 200 });
const untested = ({ Checks }: DoctorReport) =>
  Checks.filter(({ Passed, Warnings }) => Passed + Warnings === 0).map(({ Check }) => Check);
const passed = async (check: string) => (await report()).Checks.find(({ Check }) => Check === check)?.Passed;

/** A nameserver with no records, and a TCP server. */
const outside = `
  const names = dgram.createSocket("udp4", (query, from) => names.send(query.fill(0x81, 2, 3), from.port, from.address));
  names.bind(53);
  net.createServer((socket) => socket.destroy()).listen(80);`;

beforeAll(async () => {
  await startSmallLab(lab, 2);
  await sh("client", `setsid ${process.execPath} -e '${outside}' </dev/null >/dev/null 2>&1 &`);
  for (const { name } of lab.nodes) await sh(name, `echo nameserver ${getAddress("client")} >/etc/resolv.conf`);
  await waitUntilSettled();
});
afterAll(() => lab.down());

test("passes on a healthy swarm and leaves nothing behind", async () => {
  for (const found of await Promise.all([report(), report("--egress", "client:80", "w1")])) {
    expect(found.Findings).toEqual([]);
    expect(untested(found)).toEqual(["encryption-port", "restic", "public-address"]);
  }
  expect(await sh("w1", "ip link; ip route; nft list tables; cat /proc/mounts")).not.toMatch(/[-/g]doctor\b/);
});

test("warns about two managers", async () => {
  expect((await runDoctor()).Findings.filter(isAboutTwoManagers)).toMatchObject([
    { Node: "m1", Severity: "warning" },
    { Node: "m2", Severity: "warning" },
  ]);
});

test("reports each blocked port, the blocked direction, and the firewall that blocks it", async () => {
  await drop("m2", `INPUT -s ${getAddress("w1")} -p tcp --syn --dport 2377`);
  await drop("w1", `INPUT -s ${getAddress("m1")} -p udp --dport 4789`);
  await drop("m2", `OUTPUT -d ${getAddress("m1")} -p udp --dport 4789`);
  await dropBefore("m2", `ip saddr ${getAddress("w1")} udp dport 4789`);
  await expectFindings([
    `control-port w1 → m2: no TCP connection to ${getAddress("m2")}:2377 (no answer)`,
    "data-port m1 → w1: UDP 4789 arrives, but w1 drops it",
    "data-port m2 → m1: failed to send to UDP 4789 (EPERM)",
    "data-port w1 → m2: UDP 4789 packets are lost, or arrive from a different source address",
  ]);
});

test("detects firewalls that block the routing mesh, outbound traffic and DNS", async () => {
  await drop("w1", "DOCKER-USER -i mesh0");
  await drop("m1", "DOCKER-USER -o eth0");
  await drop("m2", `OUTPUT -d ${getAddress("client")}`);
  await drop("w1", "INPUT -p udp --dport 53");
  // The firewall on w1 also drops the replies to clients that connect through w1.
  const mesh = [/^mesh m1 → w1/, /^mesh m2 → w1/, /^mesh w1 → m1: .*forwarded/, /^mesh w1 → m2: .*forwarded/];
  const names = [/^names m2: failed to resolve external DNS/, /^names w1: .* the DNS resolver/];
  await expectFindings([...mesh, /^egress m1: .* but its tasks cannot/, ...names]);
  const egress = [/^egress m1: the node can reach client:80, but/, /^egress m2: the node cannot reach client:80/];
  await expectFindings([...mesh, ...egress, ...names], "--egress", "client:80");
});

test("detects a path that drops large packets", async () => {
  // Drop only the probes of `skein doctor`, matched by their inner UDP port. Otherwise the nodes could lower their MTU
  // before the check runs.
  await dropBefore("w1", `ip saddr ${getAddress("m1")} udp dport 4789 @th,416,16 7 ip length > 1400`);
  await expectFindings(["mtu m1 → w1: tasks send packets of 1450 bytes, but only packets of up to 1350 bytes arrive"]);
});

test("detects connectivity and MTU problems inside containers", async () => {
  await sh("m1", "docker network create -d overlay --opt com.docker.network.driver.mtu=1480 app");
  await sh(
    "m1",
    `docker service create -d --name web --network app --constraint node.role==worker ${sleeper.join(" ")}`,
  );
  await eventually("the task to be tested", async () => (await passed("virtual-ip")) === 4);
  const mtu = "mtu w1: network app has an MTU of 1480, but the path between nodes allows only 1450";
  await expectFindings([mtu]);
  const inside = "nsenter -n -t $(docker inspect -f {{.State.Pid}} $(docker ps -q))";
  await sh("w1", `${inside} sh -c 'nft flush ruleset; iptables -t nat -F'`);
  await expectFindings([
    /^names w1: the name web \(queried from task web\.1.* cannot be resolved/,
    /^virtual-ip w1: the virtual IP .* \(probed from task web\.1.* is unreachable/,
    mtu,
  ]);
  await sh("m1", "docker service rm web");
  await waitUntilSettled();
});

test("detects an outdated restic after a backup target is added", async () => {
  // /run/bin is private to each host, and comes first in its PATH.
  await sh("w1", "printf '#!/bin/sh\\necho restic 0.12.1' >/run/bin/restic; chmod +x /run/bin/restic");
  await sh("m1", "skein backup target add --skip-check nas /mnt");
  await expectFindings(["restic w1: cannot run backups or restores"]);
  await sh("w1", "rm /run/bin/restic");
  expect(await passed("restic")).toBe(3);
  await sh("m1", "skein backup target rm nas");
});

test("detects a blocked WireGuard port", async () => {
  await sh("m1", "skein swarm update --encrypt");
  await eventually("encryption", async () => (await passed("encryption-port")) === 6 && (await passed("mesh")) === 6);
  await drop("w1", `INPUT -s ${getAddress("m1")} -p udp --dport 4790`);
  await expectFindings(["encryption-port m1 → w1: UDP 4790 arrives, but w1 drops it"]);
});

test("detects clock skew and a powered-off node", async () => {
  await restartWithClock(lab, "w1", 630);
  await eventually("its return", async () => (await passed("mesh")) === 6);
  await expectFindings([/^clock w1: its clock is 10m\d+s ahead of m\d's/]);
  await lab.kill("w1");
  await expectFindings([/^node w1: (does not respond to the leader|is down|is not connected|could not be tested)/]);
});
