import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { buildDemoImages } from "../../deploy/images/build.ts";
import { Lab } from "../../deploy/lab/lab.ts";
import { prepareFirewalld } from "../../deploy/setup/firewalld.ts";
import { run } from "../../deploy/tools/command.ts";
import { silentSteps } from "../../deploy/tools/steps.ts";

/* A swarm whose nodes run Debian's firewalld, configured as docs/guides/networking.md describes. */

const lab = new Lab(`${process.env["SKEIN_LAB"] ?? "ovl"}fwd`);
const hosts = ["m1", "w1"];
const soon = { timeout: 60_000, interval: 300 };

async function on(host: string, script: string): Promise<string> {
  return (await run(lab.wrapCommand(host, ["sh", "-ec", script]))).stdout.trim();
}

/** Mounts the firewalld files over the host's /usr and starts a private D-Bus system bus for the host. */
const install = (files: string) => `
  mkdir -p /run/usr/upper /run/usr/work /run/dbus
  [ ! -d ${files}/lib ] || cp -a ${files}/lib /run/usr/upper/
  mount -t overlay -o lowerdir=${files}/usr:/usr,upperdir=/run/usr/upper,workdir=/run/usr/work overlay /usr
  cp -a ${files}/etc/firewalld /etc/
  sed -i s/^IPv6_rpfilter=.*/IPv6_rpfilter=no/ /etc/firewalld/firewalld.conf
  dbus-daemon --session --address=unix:path=/run/dbus/system_bus_socket --fork
  firewall-offline-cmd --add-port=2377/tcp --add-port=4789-4790/udp`;
const stop = (pidFile: string) => `pid=$(cat ${pidFile}); kill $pid; while kill -0 $pid; do sleep 0.1; done`;

async function startFirewalld(host: string): Promise<void> {
  await on(host, "firewalld --log-target file --log-file /run/firewalld.log");
  await expect.poll(() => on(host, "firewall-cmd --state"), soon).toBe("running");
}

beforeAll(async () => {
  const files = await prepareFirewalld();
  await lab.up({
    managers: 1,
    workers: 1,
    agents: true,
    images: await silentSteps.step("demo images", buildDemoImages),
  });
  const create = "docker service create -d --mode global --hostname {{.Node.Hostname}} --stop-signal KILL";
  const serve = "busybox sh -c 'mkdir /w; hostname >/w/index.html; exec httpd -f -h /w'";
  await on("m1", "docker network create -d overlay app");
  await on("m1", "docker network create -d overlay --ipv6 --opt encrypted safe");
  await on("m1", `${create} --name dual --network safe -p 8082:80 ${serve}`);
  await on("m1", `${create} --name web --network app -p 8080:80 ${serve}`);
  await on("m1", `${create} --name bare -p 8081:80 ${serve}`);
  await Promise.all(hosts.map((host) => on(host, install(files))));
  await untilAllFlows();
}, 240_000);

afterAll(() => lab.down());

/** Prints the servers that responded to twenty requests. "none" indicates a request without a response. */
const requests = (url: string) =>
  `for i in $(seq 20); do busybox timeout 2 busybox wget -qO- http://${url} || { echo none; break; }; done | sort -u | xargs`;

async function expectAllFlows(): Promise<void> {
  for (const host of hosts) {
    const inTask = (service: string, script: string) =>
      on(host, `docker exec $(docker ps -qf name=${service}) sh -c '${script}'`);
    for (const url of [`${host}:8080`, `${host}:8081`, `[${lab.host(host).address6}]:8082`])
      expect(await on("client", requests(url)), url).toBe("m1 w1");
    expect(await on(host, requests("127.0.0.1:8080"))).toBe("m1 w1");
    for (const name of ["web", "dual"]) expect(await inTask(name, requests(name)), name).toBe("m1 w1");
    for (const service of ["web", "bare"]) await inTask(service, `ping -c 1 -W 2 ${lab.host("client").address}`);
  }
}

const untilAllFlows = () => vi.waitFor(expectAllFlows, soon);

test("keeps cluster traffic flowing when firewalld starts, while the host's other ports are blocked", async () => {
  const metrics = "busybox nc -w 2 w1 9324 -e true";
  await on("client", metrics);
  await Promise.all(hosts.map(startFirewalld));
  await untilAllFlows();
  await expect(on("client", metrics)).rejects.toThrow();
});

test("keeps traffic flowing after a firewalld reload", async () => {
  await Promise.all(hosts.map((host) => on(host, "firewall-cmd --reload")));
  await untilAllFlows();
});

test("keeps an interface in the zone that the administrator chose", async () => {
  await on(
    "w1",
    "firewall-cmd --zone=public --change-interface=mesh0; firewall-cmd --zone=trusted --remove-interface=sku+",
  );
  await expect.poll(() => on("w1", "firewall-cmd --get-zone-of-interface=sku+"), soon).toBe("trusted");
  expect(await on("client", requests("m1:8080"))).toContain("none");
});

test("keeps traffic flowing when firewalld starts before the engine and skeind", async () => {
  await on("w1", stop("/run/docker.pid"));
  await lab.killAgent("w1");
  await on("w1", stop("/run/firewalld.pid"));
  await startFirewalld("w1");
  await lab.start("w1");
  await untilAllFlows();
  expect(await on("w1", "firewall-cmd --get-zone-of-interface=mesh0")).toMatch(/^(docker|trusted)$/);
});

test("removes Skein's interfaces from the firewalld zone when the node leaves the swarm", async () => {
  await on("w1", "docker swarm leave");
  await expect.poll(() => on("w1", "firewall-cmd --get-active-zones"), soon).not.toMatch(/mesh0|sk/);
});
