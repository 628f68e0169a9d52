import { afterAll, beforeAll, expect, test } from "vitest";
import { Lab } from "../../deploy/lab/lab.ts";
import { prepareOlderNftables } from "../../deploy/setup/older-nftables.ts";
import { until } from "../../deploy/tools/until.ts";
import { waitTimeoutMs } from "../../test/e2e/timeouts.ts";
import { testsOtherVersions } from "../../test/runner/host.ts";
import { hosts, LabCluster, type Plan, type PlannedTask } from "./test/lab-cluster.ts";
import { startUdpClient, startUdpEcho } from "./test/udp.ts";

/*
 * Sends real packets between three hosts whose Docker Engines use Skein's network driver. Host w3 runs no task. In the
 * long tests, w2 has nftables 0.9.8, so it uses no kernel feature newer than Linux 5.10. Each test builds on the
 * previous tests. In the last test, a node leaves the swarm.
 */

const client = "10.99.0.250";
const hostAddresses = { w1: "10.99.0.101", w2: "10.99.0.102", w3: "10.99.0.103" } as const;
const [web, udp, near] = [8_080, 5_353, 8_081];

const page = [
  "#!/bin/sh",
  'printf "Content-Type: text/plain\\r\\n\\r\\n"',
  'echo "$(hostname) $(echo $REMOTE_ADDR | tr -d "[]" | sed s/::ffff://)"',
].join("\\n");
const serve = [
  `mkdir -p /w/cgi-bin; printf '%b' '${page}\\n' >/w/cgi-bin/who; chmod 755 /w/cgi-bin/who`,
  "exec httpd -f -p 80 -h /w",
].join("; ");
/**
 * Returns a command that sends `times` requests and prints the server name and client address of each request. The
 * command uses nc, because wget does not work in the busybox image due to missing libraries.
 */
const requestCommand = (host: string, port: number, times: number): string =>
  repeat(times, `printf 'GET /cgi-bin/who HTTP/1.0\\r\\n\\r\\n' | nc -w 3 ${host} ${port} | tail -1`);

const base: Plan = {
  networks: [
    { name: "app", internal: false },
    { name: "back", internal: true },
  ],
  services: [
    {
      name: "web",
      virtual: true,
      ports: [
        { Protocol: "tcp", PublishedPort: web, TargetPort: 80, PublishMode: "ingress" },
        { Protocol: "udp", PublishedPort: udp, TargetPort: 53, PublishMode: "ingress" },
      ],
    },
    {
      name: "rr",
      virtual: false,
      ports: [{ Protocol: "tcp", PublishedPort: near, TargetPort: 80, PublishMode: "host" }],
    },
    { name: "idle", virtual: true, ports: [] },
  ],
  tasks: [
    { name: "web1", service: "web", host: "w1", networks: ["app"], ready: true },
    { name: "web2", service: "web", host: "w2", networks: ["app", "back"], ready: true },
    { name: "rr1", service: "rr", host: "w1", networks: ["app"], ready: true },
    { name: "rr2", service: "rr", host: "w2", networks: ["app"], ready: true },
    { name: "alone", service: "alone", host: "w1", networks: ["back"], ready: true },
    { name: "idle1", service: "idle", host: "w2", networks: ["app"], ready: false },
    { name: "named", service: "named", host: "w1", networks: ["app"], ready: true, nameservers: [client] },
  ],
};

const lab = new Lab("ovlnet");
let cluster: LabCluster;

beforeAll(async () => {
  cluster = await LabCluster.open(lab.name, testsOtherVersions ? { w2: await prepareOlderNftables() } : {});
  await cluster.apply(base);
  // Start all containers at once, as a worker does, so that the Docker Engine calls the driver concurrently.
  await Promise.all(base.tasks.map((task) => cluster.startContainer(task.name, serve)));
});

afterAll(async () => {
  await lab.down();
});

test("connects containers on different hosts, including with full-size frames", async () => {
  const small = await cluster.inTask("rr1", "ping -c 3 -W 1 10.0.1.11");
  expect(small).toContain("3 packets transmitted, 3 packets received");
  expect(await cluster.inTask("rr1", "ping -c 2 -W 1 -s 1422 10.0.1.11")).toContain("2 packets received");
  expect(await cluster.inTask("rr1", "ip link show | grep -c 'mtu 1450'")).toBe("1");
});

test("balances a service name across all ready tasks and preserves the client address", async () => {
  const responses = splitLines(await cluster.inTask("rr1", requestCommand("web", 80, 30)));
  expect(tally(responses)).toEqual(["web1 10.0.1.12", "web2 10.0.1.12"]);
  expect(responses).toHaveLength(30);
});

test("lets a task reach itself through its service's virtual IP and published port", async () => {
  const viaVip = splitLines(await cluster.inTask("web1", requestCommand("web", 80, 20)));
  expect(tally(viaVip)).toEqual(["web1 10.0.1.10", "web2 10.0.1.10"]);
  const published = splitLines(await cluster.inTask("web1", requestCommand(hostAddresses.w1, web, 20)));
  expect(tally(published.map(getServer))).toEqual(["web1", "web2"]);
});

test.each(hosts)("preserves the client address on a published port (%s)", async (host) => {
  const responses = splitLines(await cluster.onHost("client", requestCommand(hostAddresses[host], web, 30)));
  expect(tally(responses)).toEqual([`web1 ${client}`, `web2 ${client}`]);
  expect(responses).toHaveLength(30);
});

test("serves published UDP ports", async () => {
  await Promise.all(["web1", "web2"].map((name) => startUdpEcho(cluster, name)));
  const udpClientScript = `
    const answers = [];
    for (let count = 0; count < 20; count += 1) {
      const socket = require("dgram").createSocket("udp4");
      socket.on("message", (text) => { answers.push(String(text)); socket.close(); });
      socket.send("hello", ${udp}, "${hostAddresses.w3}");
      setTimeout(() => socket.close(), 5000).unref();
    }
    process.on("exit", () => console.log(answers.join("\\n")));`;
  const responses = await until({ what: "UDP answers", timeoutMs: waitTimeoutMs }, async () => {
    const output = await cluster.lab.exec("client", ["node", "-e", udpClientScript]);
    const lines = splitLines(output.stdout.trim());
    return new Set(lines).size === 2 && lines.length === 20 ? lines : undefined;
  });
  expect(tally(responses)).toEqual([`web1 ${client}`, `web2 ${client}`]);
});

test("lets a node reach local and remote published ports", async () => {
  const targets = ["127.0.0.1", hostAddresses.w1, hostAddresses.w2, hostAddresses.w3];
  for (const target of targets) {
    const responses = splitLines(await cluster.onHost("w1", requestCommand(target, web, 20)));
    expect({ target, servers: tally(responses.map(getServer)) }).toEqual({ target, servers: ["web1", "web2"] });
    expect(responses).toHaveLength(20);
  }
});

test("routes a host-mode port only to the task on that node", async () => {
  expect(tally(splitLines(await cluster.onHost("client", requestCommand(hostAddresses.w1, near, 5))))).toEqual([
    `rr1 ${client}`,
  ]);
  expect(tally(splitLines(await cluster.onHost("client", requestCommand(hostAddresses.w2, near, 5))))).toEqual([
    `rr2 ${client}`,
  ]);
  expect(await cluster.onHost("client", `nc -w 3 ${hostAddresses.w3} ${near} 2>&1 </dev/null`)).toContain("refused");
});

test("resolves service names, `tasks.*` names, round-robin services, task names and reverse lookups", async () => {
  const lookup = async (name: string): Promise<string[]> =>
    parseAddresses(await cluster.inTask("rr1", `nslookup ${name} || :`));
  expect(await lookup("web")).toEqual(["10.0.1.100"]);
  expect(await lookup("WEB.app")).toEqual(["10.0.1.100"]);
  expect(await lookup("tasks.web")).toEqual(["10.0.1.10", "10.0.1.11"]);
  expect(await lookup("rr")).toEqual(["10.0.1.12", "10.0.1.13"]);
  expect(await lookup("web2")).toEqual(["10.0.1.11"]);
  expect(await lookup("idle")).toEqual(["10.0.1.102"]);
  expect(await lookup("tasks.idle")).toEqual([]);
  expect(await cluster.inTask("rr1", "nslookup 10.0.1.100")).toContain("name = web.app");
  expect(await cluster.inTask("rr1", "nslookup -type=aaaa web 2>&1 || :")).not.toMatch(/NXDOMAIN|SERVFAIL/);
  // The order of the resolver options matters. See `dnsOptions` in container-networking.ts.
  expect(await cluster.inTask("rr1", "cat /etc/resolv.conf")).toContain("timeout:5 timeout:1 attempts:5");
});

test("resolves only names on the task's own networks", async () => {
  expect(parseAddresses(await cluster.inTask("alone", "nslookup web || :"))).toEqual(["10.0.2.100"]);
  expect(tally(splitLines(await cluster.inTask("alone", requestCommand("web", 80, 5))))).toEqual(["web2 10.0.2.14"]);
  expect(await cluster.inTask("alone", "nslookup tasks.rr 2>&1 || :")).toMatch(/NXDOMAIN|SERVFAIL/);
});

test("sends a task's external DNS queries to its custom nameservers", async () => {
  // Responds to every A query with the client's source address.
  const server = `
    const socket = require("dgram").createSocket("udp4");
    socket.on("message", (query, from) => {
      const end = query.indexOf(0, 12) + 5;
      const head = Buffer.from(query.subarray(0, 12));
      head.writeUInt16BE(0x8180, 2);
      head.writeUInt16BE(1, 6);
      head.writeUInt16BE(0, 10);
      const record = Buffer.from([0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 5, 0, 4, ...from.address.split(".").map(Number)]);
      socket.send(Buffer.concat([head, query.subarray(12, end), record]), from.port, from.address);
    });
    socket.bind(53);`;
  await cluster.lab.exec("client", ["sh", "-c", 'setsid node -e "$0" >/dev/null 2>&1 </dev/null &', server]);
  const lookup = (name: string): Promise<string> => cluster.inTask("named", `nslookup -type=a ${name} || :`);
  await until({ what: "an answer from the task's own nameserver", timeoutMs: waitTimeoutMs }, async () =>
    parseAddresses(await lookup("intern.example")).includes(hostAddresses.w1),
  );
  expect(parseAddresses(await lookup("web"))).toEqual(["10.0.1.100"]);
  expect(await cluster.inTask("rr1", "nslookup -type=a intern.example 2>&1 || :")).not.toContain(hostAddresses.w1);
});

test("resolves names over TCP", async () => {
  // The fields are the length, the ID (1), the "recursion desired" flag, and one question (web.app, type A, class IN).
  const header = "\\000\\031\\000\\001\\001\\000\\000\\001\\000\\000\\000\\000\\000\\000";
  const question = "\\003web\\003app\\000\\000\\001\\000\\001";
  const bytes = "od -An -tu1 | tr -s ' \\n' ' '";
  const answer = await cluster.inTask("rr1", `printf '${header}${question}' | nc -w 2 10.200.1.1 53 | ${bytes}`);
  expect(answer).toMatch(/ 10 0 1 100 ?$/);
});

test("masquerades outbound traffic and blocks it for tasks on internal networks", async () => {
  const server = `require("net").createServer((socket) => socket.end(socket.remoteAddress)).listen(9000, "0.0.0.0")`;
  await cluster.lab.exec("client", ["sh", "-c", 'setsid node -e "$0" >/dev/null 2>&1 </dev/null &', server]);
  const seen = await until({ what: "an answer from outside", timeoutMs: waitTimeoutMs }, async () => {
    const answer = await cluster.inTask("rr1", `nc -w 2 ${client} 9000 2>&1 </dev/null || :`);
    return answer.includes("can't connect") ? undefined : answer;
  });
  expect(seen).toBe(hostAddresses.w1);
  expect(await cluster.inTask("rr1", `ping -c 1 -W 2 ${client}`)).toContain("1 packets received");
  expect(await cluster.inTask("alone", `nc -w 3 ${client} 9000 2>&1 </dev/null || :`)).toContain("refused");
  expect(await cluster.inTask("alone", `ping -c 1 -W 1 ${client} || :`)).toContain("0 packets received");
});

test("refuses connections immediately when a service has no ready tasks", async () => {
  const countResentSyns = async (): Promise<string | undefined> => {
    const [names = "", values = ""] = splitLines(await cluster.inTask("rr1", "grep ^TcpExt: /proc/net/netstat"));
    return values.split(" ")[names.split(" ").indexOf("TCPSynRetrans")];
  };
  const before = await countResentSyns();
  expect(before).toMatch(/^\d+$/);
  expect(await cluster.inTask("rr1", "nc -w 5 idle 80 2>&1 </dev/null || :")).toContain("refused");
  expect(await countResentSyns()).toBe(before);
});

test("updates every load balancer when a task becomes ready or unready", async () => {
  const tasks = base.tasks.map((task): PlannedTask => (task.name === "web1" ? { ...task, ready: false } : task));
  await cluster.apply({ ...base, tasks });
  expect(tally(splitLines(await cluster.inTask("rr1", requestCommand("web", 80, 10))).map(getServer))).toEqual([
    "web2",
  ]);
  for (const host of hosts) {
    const servers = splitLines(await cluster.onHost("client", requestCommand(hostAddresses[host], web, 10))).map(
      getServer,
    );
    expect({ host, servers: tally(servers) }).toEqual({ host, servers: ["web2"] });
  }
  await cluster.apply(base);
  // New backends are added after a short delay, so that tasks that start together are added in one batch.
  await until({ what: "both tasks to receive requests again", timeoutMs: waitTimeoutMs }, async () => {
    const servers = splitLines(await cluster.inTask("rr1", requestCommand("web", 80, 30))).map(getServer);
    return tally(servers).join() === "web1,web2";
  });
});

test("sends each client of a sticky service to the same task", async () => {
  const services = base.services.map((service) => ({ ...service, isSticky: true as const }));
  await cluster.apply({ ...base, services });
  const servers = await Promise.all(
    hosts.map((host) => cluster.onHost("client", requestCommand(hostAddresses[host], web, 10))),
  );
  expect(tally(servers.flatMap(splitLines))).toHaveLength(1);
  expect(tally(splitLines(await cluster.inTask("rr1", requestCommand("web", 80, 10))))).toHaveLength(1);
  const many = repeat(16, `curl -s -m 3 --interface 127.0.1.$i http://127.0.0.1:${web}/cgi-bin/who`);
  expect(tally(splitLines(await cluster.onHost("w1", many)).map(getServer))).toEqual(["web1", "web2"]);
  await cluster.apply(base);
});

test("moves an active UDP flow from an exited task to its replacement", async () => {
  const outside = startUdpClient(cluster, { address: hostAddresses.w3, port: udp });
  const clients = await Promise.all([
    outside,
    startUdpClient(cluster, { address: "10.0.1.100", port: 53, task: "rr1" }),
  ]);
  for (const server of ["web1", "web2", "none", "web1"]) {
    const isReady = (task: PlannedTask): boolean => task.service !== "web" || task.name === server;
    await cluster.apply({
      ...base,
      tasks: base.tasks.map((task) => ({ ...task, ready: task.ready && isReady(task) })),
    });
    await Promise.all(clients.map((client) => client.answeredBy(server)));
  }
  await Promise.all(clients.map((client) => client.stop()));
  await cluster.apply(base);
});

test("drops no requests when the node agents restart under load", async () => {
  const load = startLoad();
  // Also send requests by service name. If a DNS query is lost while the resolver is down, the client retries it. The
  // client's five attempts are further apart than usual, so that they also cover a restart on a slow host.
  const request = "printf 'GET /cgi-bin/who HTTP/1.0\\r\\n\\r\\n' | RES_OPTIONS=timeout:4 nc -w 60 web 80 | tail -1";
  const loop = `until [ -e /stop ]; do x=$(${request}); echo "got $x" >>/answers; done`;
  const named = cluster.inTask("rr1", `rm -f /stop; : >/answers; ${loop}`);
  const answered = (count: number): Promise<string[]> =>
    until({ what: `${count} answers by name`, timeoutMs: waitTimeoutMs }, async () => {
      const lines = splitLines(await cluster.inTask("rr1", "cat /answers || :"));
      return lines.length >= count && lines;
    });
  await Promise.all([answered(1), load.waitForRequests(3)]);
  for (const host of hosts) {
    if (host === "w3") expect(await cluster.agent(host).send({ kind: "stop" })).not.toHaveProperty("error");
    else await cluster.agent(host).kill();
    if (host === "w2") await cluster.onHost(host, `rm ${cluster.lab.host(host).stateDirectory}/skein/network/*.json`);
    await cluster.startAgent(host);
    await cluster.apply(base, [host]);
    await load.waitForRequests(9);
  }
  expect(tally(await load.stop())).toEqual(["0"]);
  const responses = await answered(31);
  await cluster.inTask("rr1", "touch /stop");
  await named;
  // An output line with only "got" would indicate a failed request.
  expect(tally(responses)).toEqual(["got web1 10.0.1.12", "got web2 10.0.1.12"]);
  // Containers started before the restart still receive updates.
  const tasks = base.tasks.map((task): PlannedTask => (task.name === "web2" ? { ...task, ready: false } : task));
  await cluster.apply({ ...base, tasks });
  expect(tally(splitLines(await cluster.inTask("rr1", requestCommand("web", 80, 10))).map(getServer))).toEqual([
    "web1",
  ]);
  await until({ what: "containers with lost records to be updated too", timeoutMs: waitTimeoutMs }, async () => {
    const servers = splitLines(await cluster.inTask("rr2", requestCommand("web", 80, 10))).map(getServer);
    return tally(servers).join() === "web1";
  });
  await cluster.apply(base);
});

test("restores rules that a firewall flushed", async () => {
  await cluster.onHost("w3", "nft flush ruleset");
  await until({ what: "the published port to answer again", timeoutMs: waitTimeoutMs }, async () =>
    (await cluster.onHost("client", requestCommand(hostAddresses.w3, web, 1))).startsWith("web"),
  );
});

test("restores routes that a network manager removed", async () => {
  await cluster.onHost("w2", "while ip rule del pref 5080; do :; done; ip link set mesh0 down");
  await cluster.onHost("w3", "ip link set mesh0 down");
  await until({ what: "the published port to answer again", timeoutMs: waitTimeoutMs }, async () =>
    (await cluster.onHost("client", requestCommand(hostAddresses.w3, web, 1))).startsWith("web2"),
  );
});

test("refuses connections to an exited task instead of letting them time out", async () => {
  await cluster.docker("w2", "rm", "-f", "web2");
  expect(await cluster.onHost("w2", "ls /sys/class/net")).not.toContain("skc");
  const probe = repeat(20, `curl -s -m 3 -o /dev/null -w '%{exitcode}\\n' http://${hostAddresses.w1}:${web}/`);
  const codes = tally(splitLines(await cluster.onHost("client", probe)));
  expect(codes).toEqual(["0", "7"]); // curl's exit code 7: connection refused. A timeout would be 28.
  await cluster.startContainer("web2", serve);
  expect(tally(splitLines(await cluster.onHost("client", requestCommand(hostAddresses.w1, web, 30))))).toHaveLength(2);
});

test("rebuilds the data plane from the assignments after a power loss", async () => {
  await cluster.lab.kill("w1");
  await cluster.boot("w1");
  await cluster.apply(base);
  const left = base.tasks.filter((task) => task.host === "w1");
  for (const task of left) {
    await cluster.docker("w1", "rm", "-f", task.name);
    await cluster.startContainer(task.name, serve);
  }
  expect(tally(splitLines(await cluster.inTask("rr1", requestCommand("web", 80, 30))).map(getServer))).toEqual([
    "web1",
    "web2",
  ]);
  expect(tally(splitLines(await cluster.onHost("client", requestCommand(hostAddresses.w1, web, 30))))).toEqual([
    `web1 ${client}`,
    `web2 ${client}`,
  ]);
});

test("resolves external names when the only working nameserver is slow", async () => {
  // The nameservers listen on the host's loopback interface, which tasks cannot reach.
  const servers = `
    const listen = (address, code, delayMs) => {
      const socket = require("dgram").createSocket("udp4").bind(53, address);
      socket.on("message", (query, from) => {
        const end = query.indexOf(0, 12) + 5;
        const head = Buffer.from(query.subarray(0, 12));
        head.writeUInt16BE(0x8180 | code, 2);
        head.writeUInt16BE(code === 0 ? 1 : 0, 6);
        head.writeUInt16BE(0, 10);
        const record = Buffer.from([0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 5, 0, 4, 192, 0, 2, 7]);
        const reply = Buffer.concat([head, query.subarray(12, end), ...(code === 0 ? [record] : [])]);
        setTimeout(() => socket.send(reply, from.port, from.address), delayMs);
      });
    };
    listen("127.0.0.5", 5, 0);
    listen("127.0.0.6", 0, 3000);`;
  await cluster.lab.exec("w1", ["sh", "-c", 'setsid node -e "$0" >/dev/null 2>&1 </dev/null &', servers]);
  await until({ what: "the nameservers", timeoutMs: waitTimeoutMs }, async () =>
    (await cluster.onHost("w1", "netstat -lnu")).includes("127.0.0.6:53"),
  );
  await cluster.onHost("w1", "printf 'nameserver 127.0.0.5 # refuses\\nnameserver\\t127.0.0.6\\n' >/etc/resolv.conf");
  expect(parseAddresses(await cluster.inTask("rr1", "nslookup -type=a slow.example || :"))).toEqual(["192.0.2.7"]);
});

test("rejects external DNS queries from internal networks immediately instead of forwarding them", async () => {
  // The upstream nameserver resolves every name, so a forwarded query would succeed.
  await cluster.onHost("w1", `echo nameserver ${client} >/etc/resolv.conf`);
  const lookup = (task: string, name: string) => cluster.inTask(task, `nslookup -type=a ${name} 2>&1 || :`);
  expect(parseAddresses(await lookup("rr1", "x.example"))).toEqual([hostAddresses.w1]);
  expect(parseAddresses(await lookup("alone", "web"))).toEqual(["10.0.2.100"]);
  // Expect NXDOMAIN, because any other error would make musl wait for five seconds.
  expect(await lookup("alone", "x.example")).toContain("NXDOMAIN");
});

test("removes all state when the node leaves the swarm", async () => {
  for (const task of base.tasks) await cluster.docker(task.host, "rm", "-f", task.name);
  for (const host of hosts) expect(await cluster.agent(host).send({ kind: "teardown" })).not.toHaveProperty("error");
  for (const host of hosts) {
    const checks = [
      "ip -br link | grep -E 'mesh0|sk[gcp]'",
      "ip rule | grep fwmark",
      "ip route show table all | grep -E '10\\.200|5077'",
      "nft list tables | grep skein",
      "iptables -S | grep -E 'mesh0|devgroup'",
      "mount | grep netns/n-",
      "docker network ls --filter driver=skein -q",
      "ls /run/docker/plugins",
      `ls -A ${cluster.lab.host(host).stateDirectory}/skein/network 2>/dev/null`,
    ];
    expect({ host, left: await cluster.onHost(host, checks.join("; ")) }).toEqual({ host, left: "" });
  }
});

/** Returns a shell loop that repeats a command. */
function repeat(times: number, line: string): string {
  return `i=0; while [ $i -lt ${times} ]; do i=$((i+1)); ${line}; done`;
}

function splitLines(text: string): string[] {
  return text.trim() === "" ? [] : text.trim().split("\n");
}

/** Returns the distinct lines, sorted. */
function tally(lines: readonly string[]): string[] {
  return [...new Set(lines)].sort();
}

function getServer(line: string): string {
  return line.split(" ")[0] ?? "";
}

/** Returns the addresses in nslookup's output, excluding the DNS server's address. */
function parseAddresses(output: string): string[] {
  const found = [...output.matchAll(/^Address(?: \d+)?: +(\d+\.\d+\.\d+\.\d+)$/gm)].map((match) => match[1] ?? "");
  return tally(found);
}

/** Sends requests from the client to all nodes in turn, until stopped. `stop` returns curl's exit codes. */
function startLoad() {
  const targets = Object.values(hostAddresses).join(" ");
  // The kernel accepts connections however busy the task is, so only the timeout for connecting is short.
  const script = `until [ -e /run/stop ]; do for host in ${targets}; do
    curl -s --connect-timeout 2 -m 30 -o /dev/null http://$host:${web}/cgi-bin/who; echo $? >>/run/codes
  done; done`;
  const running = cluster.onHost("client", script);
  const readCodes = async (): Promise<string[]> => splitLines(await cluster.onHost("client", "cat /run/codes"));
  return {
    async waitForRequests(count: number) {
      const goal = (await readCodes()).length + count;
      const options = { what: `${count} more requests`, timeoutMs: waitTimeoutMs };
      await until(options, async () => (await readCodes()).length >= goal);
    },
    async stop() {
      await cluster.onHost("client", "touch /run/stop");
      await running;
      return await readCodes();
    },
  };
}
