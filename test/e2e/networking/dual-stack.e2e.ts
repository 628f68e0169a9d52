import { afterAll, beforeAll, expect, test } from "vitest";
import {
  type Container,
  docker,
  dockerTry,
  engine,
  eventually,
  lab,
  nodeNames,
  removeAllServices,
  splitLines,
  waitForContainers,
  waitUntilHealthy,
} from "../harness/cluster.ts";
import { allowSlowRestarts } from "../harness/restarts.ts";

/*
 * Tests dual-stack networks and published ports over IPv6. The tests share the same services, and the last test removes
 * those services.
 */

const page = `#!/bin/sh\nprintf 'Content-Type: text/plain\\r\\n\\r\\n%s %s' "$(hostname)" "$REMOTE_ADDR"`;
/** A web server that returns its hostname and the client's address, and also serves a large file. */
const serve = (directory: string, flags: string): string[] => [
  "sh",
  "-c",
  `mkdir -p ${directory}/cgi-bin; cd ${directory}; printf %s "$0" >cgi-bin/index.cgi; chmod +x cgi-bin/*; head -c 300000 /dev/zero >large; exec httpd ${flags}`,
  page,
];
const args = (line: string): string[] => line.split(" ");
const run = (line: string): Promise<string> => docker("m1", ...args(line));
const create = (flags: string, listen = "80"): Promise<string> =>
  docker(
    "m1",
    ...args(`service create -d --stop-signal KILL --hostname {{.Node.Hostname}} ${flags} busybox`),
    ...serve("/www", `-f -p ${listen}`),
  );
const at = (host: string, port = 8060): string => `http://[${lab.host(host).address6}]:${port}/`;
const get = (url: string): string => `busybox timeout 3 busybox wget -qO- '${url}'`;
const times = (count: number, line: string): string =>
  `for i in $(seq ${count}); do ${line} || printf failed; echo; done`;
const distinct = (text: string): string[] => [...new Set(splitLines(text))].sort();
const client = "[fd99::250]";
const forwarding = "cat /proc/sys/net/ipv6/conf/all/forwarding";
let web: readonly Container[] = [];

async function on(host: string, line: string): Promise<string> {
  const { stdout, stderr } = await lab.exec(host, ["sh", "-c", line]);
  return `${stdout}${stderr}`.trim();
}

function inWeb(host: string, line: string): Promise<string> {
  return engine(host, "exec", web.find((item) => item.host === host)?.id ?? "", "sh", "-c", line);
}

/**
 * Waits until requests to the node are served by tasks on exactly these hosts. The tasks must also see the client's
 * real address.
 */
async function waitUntilServedBy(node: string, hosts: readonly string[]): Promise<void> {
  const responses = async (): Promise<string[]> => distinct(await on("client", times(12, `${get(at(node))} || exit`)));
  await expect.poll(responses, { message: node }).toEqual(hosts.map((host) => `${host} ${client}`));
}

/** Runs a UDP equivalent of the web server in the container's network namespace, until the container stops. */
async function serveUdp({ host, id }: Container, type: "udp4" | "udp6"): Promise<void> {
  const pid = await engine(host, "inspect", "-f", "{{.State.Pid}}", id);
  const script = `const socket = require("dgram").createSocket("${type}").bind(90);
    socket.on("message", (_, from) => socket.send("${host} [" + from.address + "]", from.port, from.address));`;
  await lab.exec(host, [
    "sh",
    "-c",
    'setsid nsenter -t $0 -n -p node -e "$1" >/dev/null 2>&1 </dev/null &',
    pid,
    script,
  ]);
}

/** Always uses the same source port, so that all packets to a node form one UDP flow. */
function queryUdp(node: string, port = 8061): Promise<string> {
  const script = `const socket = require("dgram").createSocket("udp6").bind(5555);
    socket.connect(${port}, "${lab.host(node).address6}", () => socket.send("?"));
    socket.on("message", (text) => { console.log(String(text)); process.exit(); });
    setTimeout(() => process.exit(1), 2000);`;
  return eventually(
    `a UDP response from ${node}`,
    async () => (await lab.exec("client", ["node", "-e", script])).stdout.trim() || undefined,
  );
}

beforeAll(async () => {
  await waitUntilHealthy();
  await run("network create -d overlay --attachable --ipv6 --subnet 10.44.0.0/24 --subnet fd60::/64 dual");
  await run("network create -d overlay plain");
  await run("network create -d overlay --internal --ipv6 --subnet 10.45.0.0/29 --subnet 10.46.0.0/29 small");
  await create("--name web --network dual --mode global --constraint node.role==worker -p 8060:80 -p 8061:90/udp");
  web = await waitForContainers("web", 2);
  for (const container of web) await serveUdp(container, "udp6");
});
afterAll(async () => {
  await removeAllServices();
  await run("network rm dual plain small");
});

test("serves TCP and UDP on every node's IPv6 address, and preserves the client address", async () => {
  for (const node of nodeNames) {
    await waitUntilServedBy(node, ["w1", "w2"]);
    expect(await queryUdp(node)).toMatch(/^w[12] \[fd99::250\]$/);
  }
  expect(await on("client", `${get(`${at("m1")}large`)} | wc -c`)).toBe("300000");
  expect(await on("client", get(`http://${lab.host("m1").address}:8060/`))).toContain("10.99.0.250");
});

test("lets nodes and tasks reach published ports", async () => {
  const hosts = (text: string): string[] => distinct(text.replace(/ \[.*/g, ""));
  const own = `[${lab.host("w1").address6}]`;
  for (const node of ["w1", "m1"]) {
    expect(distinct(await on("w1", times(25, get(at(node)))))).toEqual([`w1 ${own}`, `w2 ${own}`]);
    expect(hosts(await inWeb("w1", times(25, get(at(node)))))).toEqual(["w1", "w2"]);
  }
  expect(distinct(await on("w1", times(10, `${get(`${at("m1")}large`)} | wc -c | tr -d '\\n'`)))).toEqual(["300000"]);
  expect(hosts(await on("w1", times(25, get("http://[::1]:8060/"))))).toEqual(["w1", "w2"]);
});

test("serves AAAA and reverse records, and balances the virtual IP across all tasks", async () => {
  const lookUp = async (name: string): Promise<string[]> =>
    [...((await inWeb("w1", `nslookup -type=AAAA ${name}.`)).match(/fd60::\w+/g) ?? [])].sort();
  expect(await run("inspect --type service web")).toContain('"IPv6Addr": "fd60::2/64"');
  expect(await lookUp("web")).toEqual(["fd60::2"]);
  expect(await lookUp("tasks.web")).toEqual(["fd60::3", "fd60::4"]);
  for (const address of ["fd60::3", "fd60::4"])
    expect(await inWeb("w1", `nslookup ${address}`)).toMatch(/name = web\.\w+\.\w+\.dual/);
  const [own] = /fd60::\w+/.exec(await inWeb("w1", "ip -6 addr show eth0")) ?? [];
  expect(distinct(await inWeb("w1", times(25, get("http://[fd60::2]/"))))).toEqual([`w1 [${own}]`, `w2 [${own}]`]);
});

test("masquerades outbound task traffic with the node's address, and does not forward any other traffic", async () => {
  const outside = await lab.exec("client", [
    "sh",
    "-c",
    'setsid "$@" >/dev/null 2>&1 & echo $!',
    "sh",
    ...serve("/run/www6", "-f -p 8069"),
  ]);
  const ping = (address: string): Promise<string> => on("client", `busybox ping -c 1 -W 1 ${address}`);
  const [other, router] = [lab.host("m1").address6, lab.host("w1").address6];
  try {
    await expect.poll(() => inWeb("w1", get(at("client", 8069)))).toBe(`client [${router}]`);
    expect(await ping(other)).toContain("1 packets received");
    expect(await on("client", `ip route add ${other} via ${router}`)).toBe("");
    expect(await ping(other)).toContain("0 packets received");
  } finally {
    await on("client", `kill ${outside.stdout.trim()}; ip route del ${other}; ip -6 route flush cache`);
  }
});

test("assigns a standalone container the address given with `--ip6`", async () => {
  const flags = args("run --rm --network dual --ip6");
  // Use a generous timeout, because other nodes may receive the container's address only shortly after the container
  // starts.
  const fetch = ["busybox", "timeout", "20", "wget", "-qO-", "http://[fd60::3]/"];
  expect(await docker("m1", ...flags, "fd60::99", ...fetch)).toMatch(/^w[12] \[fd60::99\]$/);
  expect((await dockerTry("m1", ...flags, "fd60::1:0", ...fetch)).stderr).toContain(
    "choose an address from fd60::1 to fd60::fe",
  );
});

test("allows only internal traffic on an `--internal` network with two subnets", async () => {
  await create("--name many --network small --mode global");
  const containers = await waitForContainers("many", 5);
  const lookUp = "nslookup tasks.many. | awk '/^Address: / { print $2 }'";
  for (const { host, id } of containers) {
    const inside = (line: string): Promise<string> => engine(host, "exec", id, "sh", "-c", line);
    const reached = `for one in $(${lookUp}); do nc -w 2 $one 80 </dev/null >/dev/null && echo $one; done; :`;
    await expect.poll(async () => splitLines(await inside(reached))).toHaveLength(10);
    expect(await inside(lookUp)).toContain("10.46.0.");
    expect(await inside(`${get(at("m1"))} 2>&1; :`)).toContain("unreachable");
  }
  await run("service rm many");
});

test("publishes a host-mode port on the IPv6 address in `skein.publish-on`", async () => {
  const port = `-p mode=host,published=8064,target=80 --label skein.publish-on=${lab.host("m2").address6}`;
  await create(`--name mixed --network plain --network dual --constraint node.hostname==m2 ${port}`);
  await expect.poll(() => on("client", get(at("m2", 8064)))).toBe(`m2 ${client}`);
  expect(await on("client", get(`http://${lab.host("m2").address}:8064/`))).toContain("refused");
  await run("service rm mixed");
});

test("relays connections from IPv6 clients to IPv4-only tasks if the service enables this option", async () => {
  await create("--name old --constraint node.hostname==m3 -p 8062:80 -p 8063:90/udp", "0.0.0.0:80");
  for (const container of await waitForContainers("old", 1)) await serveUdp(container, "udp4");
  await expect.poll(() => on("client", get(`http://${lab.host("m1").address}:8062/`))).toMatch(/^m3/);
  expect(await on("client", get(at("m1", 8062)))).toContain("refused");
  await run("service update -d --label-add skein.publish-ipv6=relay old");
  for (const node of ["m1", "m3"]) {
    await expect.poll(() => on("client", get(at(node, 8062)))).toMatch(/^m3 10\.[\d.]+$/);
    expect(await queryUdp(node, 8063)).toMatch(/^m3 /);
  }
  await run("service rm old");
});

test("works with an ip6tables DROP policy, and respects the rules in DOCKER-USER", async () => {
  const rules = "ip6tables -N DOCKER-USER; ip6tables -A DOCKER-USER -s fd99::250 -j REJECT; ip6tables -P FORWARD DROP";
  try {
    await on("m2", rules);
    await expect.poll(() => on("client", get(at("m2")))).toContain("refused");
    await on("m2", "ip6tables -F DOCKER-USER");
    await waitUntilServedBy("m2", ["w1", "w2"]);
  } finally {
    await on(
      "m2",
      "ip6tables -P FORWARD ACCEPT; ip6tables -D FORWARD -j DOCKER-USER; ip6tables -F DOCKER-USER; ip6tables -X DOCKER-USER",
    );
  }
});

test("restores network configuration that another process removed", async () => {
  await on("m1", "nft delete table ip6 skein-mesh; echo 0 >/proc/sys/net/ipv6/conf/all/forwarding");
  await on("w1", "echo 1 >/proc/sys/net/ipv6/conf/all/disable_ipv6");
  try {
    await waitUntilServedBy("m1", ["w1", "w2"]);
    expect(await on("w1", "ip -6 addr show eth0")).toBe("");
  } finally {
    const address = `ip addr add ${lab.host("w1").address6}/64 dev eth0 nodad; ip route add default via fd99::1`;
    await on("w1", `echo 0 >/proc/sys/net/ipv6/conf/all/disable_ipv6; ${address}`);
  }
  await waitUntilServedBy("w1", ["w1", "w2"]);
});

test("keeps forwarding traffic while skeind is down and after it restarts", async () => {
  await allowSlowRestarts();
  await lab.killAgent("w2");
  await waitUntilServedBy("w2", ["w1", "w2"]);
  await lab.start("w2");
  await waitUntilHealthy();
  await waitUntilServedBy("w2", ["w1", "w2"]);
});

test("does not route client requests to a node while that node is unreachable", async () => {
  // Start the UDP server again, because a task may have been replaced while its skeind was down. If the server is still
  // running, the second instance exits immediately.
  for (const container of await waitForContainers("web", 2)) await serveUdp(container, "udp6");
  const [lost = ""] = (await queryUdp("m1")).split(" ");
  const left = lost === "w1" ? "w2" : "w1";
  await lab.cut(lost);
  try {
    await waitUntilServedBy("m1", [left]);
    expect(await queryUdp("m1")).toBe(`${left} ${client}`);
  } finally {
    await lab.heal(lost);
  }
  await waitUntilServedBy("m1", ["w1", "w2"]);
  await lab.kill(lost);
  await waitUntilServedBy("m1", [left]).finally(() => lab.start(lost));
  await waitUntilHealthy();
  for (const node of ["m1", lost]) await waitUntilServedBy(node, ["w1", "w2"]);
});

test("disables IPv6 forwarding and cleans up when nothing needs IPv6", async () => {
  expect(await on("m1", forwarding)).toBe("1");
  await removeAllServices();
  const remains = `${forwarding}; (nft list tables; ip -6 route; ip -6 rule; ip6tables -S) 2>&1 | grep -E 'skein-mesh|fd73|fwmark|SKEIN-FORWARD'`;
  for (const node of nodeNames) await expect.poll(() => on(node, remains)).toBe("0");
});
