import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { buildDemoImages } from "../../../deploy/images/build.ts";
import { installPackages } from "../../../deploy/setup/packages.ts";
import { run } from "../../../deploy/tools/command.ts";
import { eventually, labName, root, splitLines } from "../harness/cluster.ts";
import { DebianMachine } from "../harness/debian-machine.ts";
import { debianPackage } from "../harness/debian-package.ts";

/*
 * Tests the package with apt, dpkg and systemctl on a systemd host. Each test continues from the previous test's state.
 */

const machine = new DebianMachine(labName);
/** Skip the SysV compatibility step, because the simulated host has no SysV runlevel links. */
const enableHaproxy = "SYSTEMCTL_SKIP_SYSV=1 systemctl enable --quiet haproxy";
let file: string;
let fresh: string;

beforeAll(async () => {
  await installPackages(["systemd", "lintian"]);
  file = `/mnt/${await debianPackage()}`;
  const images = await buildDemoImages(() => undefined);
  await machine.start(`${enableHaproxy} && dpkg --install ${file}`);
  for (const { path } of images) await machine.sh(`docker load --quiet --input /mnt/${relative(root, path)}`);
  // Docker Engine 28 creates the `raw` table for the first container on a bridge network, and keeps the table.
  await machine.sh("docker run --rm busybox true");
  fresh = await engineState();
});
afterAll(() => machine.stop());

test("passes the `lintian` package checks", async () => {
  const directory = mkdtempSync(join(tmpdir(), "skein-lintian-"));
  try {
    // Give lintian its own temporary directory, because it leaves a file behind.
    const found = await run(["lintian", `${root}/${await debianPackage()}`], { env: { TMPDIR: directory } });
    expect(found.stdout).toBe("");
  } finally {
    rmSync(directory, { recursive: true });
  }
});

test("starts the node on first boot when the package is part of the host image", async () => {
  expect(await unitStates()).toEqual(["enabled", "enabled", "active", "active"]);
  await machine.sh("skein swarm init && skein network create inner");
  const service = "--name web --network inner --publish 8080:80 --stop-grace-period 1s";
  const route = "--label skein.http.host=localhost --label skein.http.port=80 --label skein.http.tls=off";
  await machine.sh(`skein service create ${service} ${route} busybox httpd -f`);
});

test("runs the proxy as its own user, and disables the unconfigured haproxy.service", async () => {
  await waitForRoute();
  expect(await machine.sh("ps -C haproxy -o user:20=")).toBe("skein-proxy\nskein-proxy");
  expect((await machine.try("systemctl is-enabled haproxy")).stdout).toBe("disabled\n");
});

test("keeps the proxy running across a restart and an upgrade of skeind", async () => {
  const before = await listProxyPids();
  await machine.sh("systemctl restart skeind && skein node ls");
  await install();
  await machine.sh("skein node ls");
  await waitForRoute();
  expect(await listProxyPids()).toEqual(before);
});

test("stops the proxy when the package is downgraded to a version that has no ingress proxy", async () => {
  await machine.sh(`systemctl stop skeind.socket skeind.service && dpkg-deb --raw-extract ${file} /tmp/older`);
  await machine.sh("sed -i /^X-Ingress=/d /tmp/older/usr/lib/systemd/system/skeind.service");
  await machine.sh("dpkg-deb -Znone --build /tmp/older && dpkg --unpack /tmp/older.deb && rm -r /tmp/older*");
  await eventually("the proxy to exit", async () => (await listProxyPids()).length === 0);
  await machine.sh(`dpkg --install ${file}`);
  await waitForRoute();
});

test("makes CLI commands wait while the only manager restarts", async () => {
  expect(await machine.sh("systemctl restart skeind && skein service ls --format '{{.Name}}'")).toBe("web");
  expect(await machine.sh("systemctl restart skeind && skein info")).toContain("debian");
});

test("reports which setting is invalid in client errors and in `systemctl status`", async () => {
  await machine.sh("echo SKEIND_LOG_LEVEL=loud >/etc/default/skeind && systemctl restart skeind");
  const { code, stderr } = await machine.try("skein node ls");
  const reason = 'SKEIND_LOG_LEVEL: "loud" must be one of';
  expect([code, stderr]).toEqual([1, expect.stringContaining(reason)]);
  expect(await machine.sh("systemctl status --no-pager skeind")).toContain(reason);
  await machine.sh("rm /etc/default/skeind && systemctl restart skeind && skein node ls");
});

test("preserves running containers and unit settings on upgrade", async () => {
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

test("lets Docker Engine restart without delay while skeind is stopped", async () => {
  const before = await listPluginWaitLogLines();
  await machine.sh("systemctl stop skeind.socket skeind.service && systemctl restart docker");
  expect(await listPluginWaitLogLines()).toEqual(before);
  expect((await machine.try("docker run --rm --network inner busybox true")).stderr).toContain("skeind is stopped");
  await machine.sh("systemctl start skeind.socket skeind.service");
  await eventually("the service to run", async () => (await machine.sh("docker ps --quiet")) !== "");
});

test("refuses to remove the package from a manager that is needed for quorum", async () => {
  // The second manager has its own network namespace and no engine.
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

test("restores the engine's original state when the package is removed", async () => {
  const node = await machine.sh("skein info --format '{{.Swarm.NodeID}}'");
  expect(await engineState()).not.toBe(fresh);
  await waitForRoute();
  await machine.sh("apt-get remove --yes skein");
  expect(await engineState()).toBe(fresh);
  expect(await listProxyPids()).toEqual([]);
  await machine.sh("systemctl restart docker && docker run --rm busybox true");
  await install();
  expect(await machine.sh("skein info --format '{{.Swarm.NodeID}}'")).toBe(node);
  await eventually("the service to run", async () => (await machine.sh("docker ps --quiet")) !== "");
});

test("does not delay the engine's next start after the package is removed", async () => {
  const before = await listPluginWaitLogLines();
  await machine.sh("systemctl stop docker.socket docker.service && systemctl mask --runtime docker.service");
  await machine.sh("apt-get remove --yes skein && systemctl unmask --runtime docker.service");
  await machine.sh("systemctl start docker.socket docker.service");
  expect(await listPluginWaitLogLines()).toEqual(before);
  expect(await machine.sh("docker network ls --format '{{.Name}}'")).toContain("inner");
  await install();
  await eventually("the service to run", async () => (await machine.sh("docker ps --quiet")) !== "");
});

test("leaves nothing behind when the package is purged, regardless of settings and mounts", async () => {
  await machine.sh("echo SKEIND_LOG_LEVEL=loud >/etc/default/skeind && systemctl restart skeind");
  await machine.sh("apt-get remove --yes skein");
  expect(await engineState()).toBe(fresh);
  const left = "/var/lib/skein/network/netns/left";
  await machine.sh(`mkdir --parents $(dirname ${left}) && touch ${left} && unshare --net=${left} true`);
  await machine.sh("apt-get purge --yes skein");
  const remains = await machine.sh("find /etc /run /usr /var -xdev -name '*skein*' -not -path '*/skein-lab*'");
  expect(splitLines(remains)).toEqual([]);
  expect(await engineState()).toBe(fresh);
});

test("does not modify an HAProxy installation that the administrator has configured", async () => {
  const frontend = "frontend own\\n bind :8081\\n http-request return status 200\\n";
  await machine.sh(`userdel skein-proxy && printf '${frontend}' >>/etc/haproxy/haproxy.cfg`);
  await machine.sh(`${enableHaproxy} --now`);
  const readState = () => machine.sh("systemctl show --property MainPID,UnitFileState,ActiveState haproxy");
  const before = await readState();
  await install();
  await machine.sh("apt-get purge --yes skein");
  expect(await readState()).toBe(before);
});

/**
 * Waits until the route reaches the task. The task has no index page, so the expected response is its web server's 404
 * page.
 */
async function waitForRoute(): Promise<void> {
  await eventually("the route", async () => (await machine.try("curl localhost")).stdout.includes("<H1>404 Not Found"));
}

async function listProxyPids(): Promise<string[]> {
  return splitLines((await machine.try("pgrep --uid skein-proxy")).stdout.trim());
}

async function install(): Promise<void> {
  await machine.sh(`apt-get install --yes --reinstall ${file}`);
}

/** Returns the engine's log lines that report waiting for a plugin. Each wait delays the engine by up to 15 seconds. */
async function listPluginWaitLogLines(): Promise<string[]> {
  return splitLines((await machine.try("journalctl --unit docker --output cat --grep 'retrying in'")).stdout.trim());
}

/** Whether the service and its socket are enabled, and whether they are active. */
async function unitStates(): Promise<string[]> {
  const units = "skeind.service skeind.socket";
  return splitLines((await machine.try(`systemctl is-enabled ${units}; systemctl is-active ${units}`)).stdout.trim());
}

/** Returns the engine's containers and networks, and the kernel's interfaces, routes and firewall rules. */
function engineState(): Promise<string> {
  const engine = "docker ps --all --quiet; docker network ls --format '{{.Name}} {{.Driver}}'";
  // The kernel marks the route of docker0 as "linkdown" only some time after the last container has exited.
  const kernel = "ls /sys/class/net; ip rule; ip route | sed 's/ linkdown//'; nft list tables; iptables --list-rules";
  return machine.sh(`${engine}; ${kernel}`);
}
