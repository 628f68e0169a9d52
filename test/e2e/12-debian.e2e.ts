import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { buildDemoImages } from "../../deploy/images/build.ts";
import { installPackages } from "../../deploy/setup/packages.ts";
import { run } from "../../deploy/tools/command.ts";
import { DebianMachine } from "./debian-machine.ts";
import { debianPackage } from "./debian-package.ts";
import { eventually, labName, linesOf, root } from "./world.ts";

/*
 * The package as its users meet it: apt, dpkg and systemctl on a machine with systemd. Each test goes on where the one
 * before it ended.
 */

const machine = new DebianMachine(labName);
let file: string;
let fresh: string;

beforeAll(async () => {
  await installPackages(["systemd", "lintian"]);
  file = `/mnt/${await debianPackage()}`;
  const images = await buildDemoImages(() => undefined);
  await machine.start(`dpkg --install ${file}`);
  for (const { path } of images) await machine.sh(`docker load --quiet --input /mnt/${relative(root, path)}`);
  fresh = await engineState();
});
afterAll(() => machine.stop());

test("lintian finds nothing", async () => {
  const folder = mkdtempSync(join(tmpdir(), "skein-lintian-"));
  try {
    // lintian leaves a file in the folder for temporary files.
    const found = await run(["lintian", `${root}/${await debianPackage()}`], { env: { TMPDIR: folder } });
    expect(found.stdout).toBe("");
  } finally {
    rmSync(folder, { recursive: true });
  }
});

test("a machine whose image has the package is a node from its first start on", async () => {
  expect(await unitStates()).toEqual(["enabled", "enabled", "active", "active"]);
  await machine.sh("skein swarm init && skein network create inner");
  const service = "--name web --network inner --publish 8080:80 --stop-grace-period 1s";
  await machine.sh(`skein service create ${service} busybox httpd -f`);
});

test("commands wait while the only manager restarts", async () => {
  expect(await machine.sh("systemctl restart skeind && skein service ls --format '{{.Name}}'")).toBe("web");
  expect(await machine.sh("systemctl restart skeind && skein info")).toContain("debian");
});

test("with a wrong setting clients and systemctl say which", async () => {
  await machine.sh("echo SKEIND_LOG_LEVEL=loud >/etc/default/skeind && systemctl restart skeind");
  const { code, stderr } = await machine.try("skein node ls");
  const reason = 'SKEIND_LOG_LEVEL: "loud" must be one of';
  expect([code, stderr]).toEqual([1, expect.stringContaining(reason)]);
  expect(await machine.sh("systemctl status --no-pager skeind")).toContain(reason);
  await machine.sh("rm /etc/default/skeind && systemctl restart skeind && skein node ls");
});

test("an upgrade restarts no container, and leaves units as the administrator wants them", async () => {
  const before = await machine.sh("docker ps --quiet --no-trunc");
  const pid = await machine.sh("systemctl show --property MainPID skeind");
  await install();
  expect(await machine.sh("systemctl show --property MainPID skeind")).not.toBe(pid);
  await machine.sh("systemctl disable skeind");
  await install();
  expect(await unitStates()).toEqual(["disabled", "disabled", "active", "active"]);
  await machine.sh("systemctl mask skeind.service skeind.socket");
  await install();
  expect(await machine.sh("dpkg --status skein")).toContain("Status: install ok installed");
  expect((await unitStates()).slice(0, 2)).toEqual(["masked", "masked"]);
  await machine.sh("systemctl unmask skeind.service skeind.socket && systemctl enable skeind");
  expect(await machine.sh("docker ps --quiet --no-trunc")).toBe(before);
});

test("while skeind is stopped, the engine restarts without waiting for it", async () => {
  const before = await driverSearches();
  await machine.sh("systemctl stop skeind.socket skeind.service && systemctl restart docker");
  expect(await driverSearches()).toEqual(before);
  expect((await machine.try("docker run --rm --network inner busybox true")).stderr).toContain("skeind is stopped");
  await machine.sh("systemctl start skeind.socket skeind.service");
  await eventually("the service to run", async () => (await machine.sh("docker ps --quiet")) !== "");
});

test("a manager without which the others are too few is not removed", async () => {
  // The second manager has a network namespace of its own, and no engine.
  await machine.sh("ip netns add second && ip link set cable netns second");
  await machine.sh("ip -n second address add 10.98.0.12/24 dev cable && ip -n second link set cable up");
  const paths = "--state-dir /var/second --socket /run/second.sock --engine-socket /none --plugin-dir /run/second";
  await machine.sh(`systemd-run --unit second ip netns exec second skeind ${paths}`);
  const token = await machine.sh("skein swarm join-token --quiet manager");
  const second = "skein --host unix:///run/second.sock";
  await eventually("the second", async () => (await machine.try(`${second} info`)).code === 0);
  await machine.sh(`${second} swarm join --token ${token} 10.98.0.11:2377`);
  const { code, stdout } = await machine.try("apt-get remove --yes skein");
  expect([code, stdout]).toEqual([100, expect.stringContaining("one of 2 managers (2 reachable)")]);
  expect(await unitStates()).toEqual(["enabled", "enabled", "active", "active"]);
  const id = await machine.sh(`${second} info --format '{{.Swarm.NodeID}}'`);
  await machine.sh(`skein node demote ${id} && systemctl stop second && skein node rm --force ${id}`);
  await machine.sh("ip -n second link set cable netns 1 && ip link set cable up && ip netns delete second");
  await machine.sh("rm -r /run/second /var/second");
});

test("the package removed, the engine is as before; installed again, the machine is the same node", async () => {
  const node = await machine.sh("skein info --format '{{.Swarm.NodeID}}'");
  expect(await engineState()).not.toBe(fresh);
  await machine.sh("apt-get remove --yes skein");
  expect(await engineState()).toBe(fresh);
  await machine.sh("systemctl restart docker && docker run --rm busybox true");
  await install();
  expect(await machine.sh("skein info --format '{{.Swarm.NodeID}}'")).toBe(node);
  await eventually("the service to run", async () => (await machine.sh("docker ps --quiet")) !== "");
});

test("removed while the engine cannot run, it does not delay the engine later", async () => {
  const before = await driverSearches();
  await machine.sh("systemctl stop docker.socket docker.service && systemctl mask --runtime docker.service");
  await machine.sh("apt-get remove --yes skein && systemctl unmask --runtime docker.service");
  await machine.sh("systemctl start docker.socket docker.service");
  expect(await driverSearches()).toEqual(before);
  expect(await machine.sh("docker network ls --format '{{.Name}}'")).toContain("inner");
  await install();
  await eventually("the service to run", async () => (await machine.sh("docker ps --quiet")) !== "");
});

test("purged, it leaves nothing behind, whatever is set or mounted", async () => {
  await machine.sh("echo SKEIND_LOG_LEVEL=loud >/etc/default/skeind && systemctl restart skeind");
  await machine.sh("apt-get remove --yes skein");
  expect(await engineState()).toBe(fresh);
  const left = "/var/lib/skein/network/netns/left";
  await machine.sh(`mkdir --parents $(dirname ${left}) && touch ${left} && unshare --net=${left} true`);
  await machine.sh("apt-get purge --yes skein");
  const remains = await machine.sh("find /etc /run /usr /var -xdev -name '*skein*' -not -path '*/skein-lab*'");
  expect(linesOf(remains)).toEqual([]);
  expect(await engineState()).toBe(fresh);
});

async function install(): Promise<void> {
  await machine.sh(`apt-get install --yes --reinstall ${file}`);
}

/** The engine's log lines that say that it waits for a plugin, which it does up to 15 seconds for each call. */
async function driverSearches(): Promise<string[]> {
  return linesOf((await machine.try("journalctl --unit docker --output cat --grep 'retrying in'")).stdout.trim());
}

/** Whether the service and its socket are enabled, and whether they are active. */
async function unitStates(): Promise<string[]> {
  const units = "skeind.service skeind.socket";
  return linesOf((await machine.try(`systemctl is-enabled ${units}; systemctl is-active ${units}`)).stdout.trim());
}

/** The containers and networks that the engine and the kernel show. */
function engineState(): Promise<string> {
  const engine = "docker ps --all --quiet; docker network ls --format '{{.Name}} {{.Driver}}'";
  const kernel = "ls /sys/class/net; ip rule; ip route; nft list tables; iptables --list-rules";
  return machine.sh(`${engine}; ${kernel}`);
}
