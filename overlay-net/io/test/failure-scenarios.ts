import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { until } from "../../../deploy/tools/until.ts";
import { asId } from "../../../model/shared/id.ts";
import type { AssignmentItem } from "../../../model/task/assignment.ts";
import type { Namespace } from "./namespace.ts";
import { type NamespaceCluster, virtualIp } from "./namespace-cluster.ts";

/* Failures of node 2 and of its task, with real packets. Each scenario starts with a healthy cluster. */

type Path = readonly [from: keyof NamespaceCluster["at"], host: string, port: number];
type Edit = (item: AssignmentItem) => AssignmentItem;

export const balancedPaths: readonly Path[] = [
  ["client", "10.99.1.2", 8_080],
  ["client", "fd99:1::2", 8_080],
  ["task1", virtualIp, 80],
  ["task1", "fd60::64", 80],
];
export const allPaths: readonly Path[] = [
  ...balancedPaths,
  ["node1", "127.0.0.1", 8_080],
  ["task1", "10.99.1.2", 8_080],
  // The paths of the HTTP proxy and of dnsrr.
  ["node1", "10.200.2.10", 80],
  ["task1", "10.0.1.12", 80],
  ["task1", "fd60::c", 80],
];

/** Sends a greeting, and then echoes. */
export const greetingServer = `
  net.createServer((socket) => { socket.on("error", () => {}).write(socket.localAddress + "\\n"); socket.pipe(socket) })
    .listen(80, "::", () => console.log("listening"))`;

/**
 * Delays VXLAN packets to node 1, because not every kernel has netem. It also completes the checksums of the task's
 * segments, which the sender has left to the network card.
 */
const delayLine = `
  const socket = dgram.createSocket("udp4", (packet) => {
    const tcp = packet.subarray(packet[22] >> 4 === 4 ? 42 : 62);
    const sum = tcp.reduce((total, byte, at) => total + (at % 2 ? byte : byte * 256), 0);
    if (tcp.length >= 20 && tcp.readUInt16BE(0) >= 80) tcp.writeUInt16BE(0xffff - (sum % 0xffff), 16);
    setTimeout(() => socket.send(packet, 4789, "10.99.1.2"), 2500);
  });
  socket.bind(4789, () => console.log("listening"))`;

export const failureScenarios: Readonly<Record<string, (cluster: NamespaceCluster) => Promise<void>>> = {
  "balances a repeated SYN again, without skeind": async (cluster) => {
    await cluster.killNode(1);
    await cut(cluster);
    // Without retries, half of the connections fail. With at least four attempts, one in 16 fails.
    for (const greetings of await Promise.all(balancedPaths.map((path) => connectMany(cluster, path, 60, 9))))
      assert.ok(greetings.length >= 46, `${greetings.length} of 60 connections succeeded`);
    await cluster.startNode(1);
  },

  "loses no new connection when a node dies": async (cluster) => {
    await cut(cluster);
    await assertAllConnect(cluster);
  },

  "refuses direct connections to a silent node, so that a dnsrr client tries the next address": async (cluster) => {
    // Each client skips an address only after an error, and would repeat its SYN for two minutes.
    const connectToAny = (hosts: string): Promise<string> =>
      cluster.at.task1.sh(
        `timeout 15 bash --norc -c 'for host in ${hosts}; do head -1 </dev/tcp/$host/80 && break; done' 2>/dev/null || :`,
      );
    const connectToBoth = async (): Promise<string> =>
      (await Promise.all(["10.0.1.12 10.0.1.11", "fd60::c fd60::b"].map(connectToAny))).join("").replaceAll("\n", "");
    await cut(cluster);
    assert.equal(await connectToBoth(), "::ffff:10.0.1.11fd60::b");
    await heal(cluster);
    await waitForBackend(cluster, true);
    assert.equal(await connectToBoth(), "::ffff:10.0.1.12fd60::c");
  },

  "reaches a backend with a round-trip time of 2.5 seconds": async (cluster) => {
    // With many backends, a late SYN-ACK rarely matches the conntrack entry of a later attempt.
    const task = { taskId: asId<"task">("t2"), address: "10.200.2.10", hasIpv6: true } as const;
    const backends = Array.from({ length: 100 }, (_, index) => ({ ...task, port: 100 + index }));
    await cluster.assign((item) => (item.kind === "port" ? { ...item, backends } : keepBackend("t2")(item)));
    await cluster.at.task2.sh(
      "nft 'table inet ports { chain c { type nat hook prerouting priority 0; tcp dport 100-199 redirect to 80; }; }'",
    );
    await cluster.at.router.serve([process.execPath, "-e", delayLine]);
    await cluster.at.router.sh(`nft 'table ip fault {
      chain arriving { type filter hook prerouting priority 0; iifname to2 udp dport 4789 ip daddr set 10.99.2.1; }
      chain leaving { type filter hook postrouting priority 0; udp sport 4789 ip saddr set 10.99.2.2; }; }'`);
    await assertAllConnect(cluster);
  },

  "keeps open connections across an interruption, and after their backend is removed": async (cluster) => {
    const clients = await openConnections(cluster);
    await cluster.assign();
    await cut(cluster);
    await waitForBackend(cluster, false);
    await heal(cluster);
    await waitForBackend(cluster, true);
    await cluster.assign(keepBackend("t1"));
    for (const client of clients) client.send("still open");
    await assertNextLines(clients, /^still open$/);
  },

  "resets waiting clients when their task is lost": async (cluster) => {
    const clients = await openConnections(cluster);
    await cut(cluster);
    await cluster.assign(keepBackend("t1"));
    await assertNextLines(clients, /reset by peer/);
  },

  "resets waiting clients of a replaced task on a node that still responds": async (cluster) => {
    const clients = await openConnections(cluster);
    const replaced = [{ address: "10.200.2.10" }, { address: "10.0.1.12", networkId: asId<"network">("n-app") }];
    await cluster.assign((item) =>
      item.kind === "peer" && item.slice === 2 ? { ...item, replaced } : keepBackend("t1")(item),
    );
    await assertNextLines(clients, /reset by peer/);
  },

  "resets waiting clients when their node returns without their connections": async (cluster) => {
    const clients = await openConnections(cluster);
    await cluster.assign();
    await cut(cluster);
    await waitForBackend(cluster, false);
    await cluster.at.task2.sh(
      "nft 'table inet fault { chain c { type filter hook input priority 0; tcp dport 80 reject with tcp reset; }; }'",
    );
    await heal(cluster);
    await assertNextLines(clients, /reset by peer/);
    await cluster.at.task2.sh("nft delete table inet fault");
  },

  "resets and rejects connections to a fenced task that is still running": async (cluster) => {
    const clients = await openConnections(cluster);
    const fenced = [{ address: "10.200.2.10" }, { address: "10.0.1.12", networkId: asId<"network">("n-app") }];
    await cluster.assign((item) =>
      item.kind === "peer" && item.slice === 2 ? { ...item, fenced } : keepBackend("t2")(item),
    );
    await assertNextLines(clients, /reset by peer/);
    await assertNextLines(
      allPaths.map((path) => new Client(cluster.at[path[0]], path)),
      /Connection refused/,
    );
  },

  "delivers no packet from a fenced task": async (cluster) => {
    const { task1, task2 } = cluster.at;
    const fenced = [{ address: "10.0.1.12", networkId: asId<"network">("n-app") }];
    await cluster.assign((item) => (item.kind === "peer" && item.slice === 2 ? { ...item, fenced } : item));
    await task1.sh(`nft 'table inet fault {
      chain arriving { type filter hook input priority -10; udp dport 9 counter; }
      chain delivered { type filter hook input priority 10; udp dport 9 counter; }; }'`);
    const count = async (chain: string): Promise<string | undefined> =>
      /packets (\d+)/.exec(await task1.sh(`nft list chain inet fault ${chain}`))?.[1];
    await task2.sh(`bash --norc -c 'for host in 10.0.1.11 fd60::b; do echo renew >/dev/udp/$host/9; done'`);
    await until({ what: "both packets", timeoutMs: 30_000 }, async () => (await count("arriving")) === "2");
    assert.equal(await count("delivered"), "0");
    await task1.sh("nft delete table inet fault");
  },

  "sends nothing to a task that only its own node has found to be down": async (cluster) => {
    await cluster.assign((item) => (item.kind === "task" && item.id === "t2" ? { ...item, isDown: true } : item));
    await waitForBackend(cluster, false);
    for (const path of [...balancedPaths, ["client", "10.99.2.2", 8_080], ["task2", virtualIp, 80]] as const)
      assert.match((await connectMany(cluster, path, 12, 30)).join(""), /^(::ffff:10.0.1.11|fd60::b){12}$/);
  },

  "refuses connections to a virtual IP whose only task is down": async (cluster) => {
    await cluster.assign((item) =>
      item.kind === "task" && item.id === "t2" ? { ...item, isDown: true } : keepBackend("t2")(item),
    );
    await until(
      { what: "the announcement of node 2", timeoutMs: 60_000, everyMs: 300 },
      async () => !(await cluster.at.task1.sh("nft list table ip skein")).includes("10.0.1.12"),
    );
    for (const from of ["task1", "task2"] as const)
      for (const host of [virtualIp, "fd60::64"])
        assert.match(await new Client(cluster.at[from], [from, host, 80]).readLine(), /Connection refused/);
  },

  "loses no new connection without conntrack timeout policies": async (cluster) => {
    for (const namespace of [cluster.at.node1, cluster.at.task1])
      await namespace.sh("nft flush table inet skein-retry");
    await cut(cluster);
    await assertAllConnect(cluster);
    await cluster.startNode(1);
  },
};

/** Undoes the failure of a scenario. */
export async function restore(cluster: NamespaceCluster): Promise<void> {
  await heal(cluster);
  await cluster.assign();
  await waitForBackend(cluster, true);
}

export function cut({ at }: NamespaceCluster): Promise<string> {
  return at.router.sh(
    "nft 'table ip fault { chain c { type filter hook forward priority 0; iifname to2 drop; oifname to2 drop; }; }'",
  );
}

export function heal({ at }: NamespaceCluster): Promise<string> {
  return at.router.sh("nft 'table ip fault; delete table ip fault'");
}

function keepBackend(id: string): Edit {
  const keep = <Item extends { readonly backends: readonly { readonly taskId: string }[] }>(item: Item): Item => ({
    ...item,
    backends: item.backends.filter(({ taskId }) => taskId === id),
  });
  return (item) => (item.kind === "port" || item.kind === "service" ? keep(item) : item);
}

/** Waits until all load balancers on node 1 have added or removed task 2. */
async function waitForBackend({ at }: NamespaceCluster, isUsed: boolean): Promise<void> {
  await until({ what: `task 2 to be ${isUsed ? "used" : "avoided"}`, timeoutMs: 60_000, everyMs: 300 }, async () => {
    const rules = await Promise.all([
      at.node1.sh("nft list chain ip6 skein-mesh port-tcp-8080"),
      at.task1.sh("nft list table ip skein | sed '/set unresponsive/,/}/d'"),
    ]);
    return rules.every((text) => /ac8:20a|10\.0\.1\.12/.test(text) === isUsed);
  });
}

/** Opens connections concurrently, and returns the greetings that arrive in time. */
async function connectMany(
  { at }: NamespaceCluster,
  [from, host, port]: Path,
  count: number,
  seconds: number,
): Promise<readonly string[]> {
  const loop = `for _ in {1..${count}}; do { read -r line </dev/tcp/${host}/${port} && echo "$line"; } & done; wait`;
  return (await at[from].sh(`timeout ${seconds} bash --norc -c '${loop}' || :`)).match(/.+/g) ?? [];
}

async function assertAllConnect(cluster: NamespaceCluster): Promise<void> {
  const greetings = await Promise.all(balancedPaths.map((path) => connectMany(cluster, path, 20, 40)));
  assert.deepEqual(
    greetings.map(({ length }) => length),
    [20, 20, 20, 20],
  );
}

/** Opens an idle connection to task 2 on every path. */
async function openConnections(cluster: NamespaceCluster): Promise<readonly Client[]> {
  await cluster.assign(keepBackend("t2"));
  const clients = allPaths.map((path) => new Client(cluster.at[path[0]], path));
  await assertNextLines(clients, /10\.0\.1\.12$|^fd60::c$/);
  return clients;
}

export async function assertNextLines(clients: readonly Client[], expected: RegExp): Promise<void> {
  const lines = await Promise.all(clients.map((client) => client.readLine()));
  assert.deepEqual(
    lines.flatMap((line, at) => (expected.test(line) ? [] : `${allPaths[at]?.join(" ")}: ${line}`)),
    [],
  );
}

/** A TCP client that prints the received data and its errors. It exits after a minute, or with this process. */
export class Client {
  readonly send: (line: string) => void;
  readonly #lines: AsyncIterator<string, undefined>;

  constructor(namespace: Namespace, [, host, port]: Path) {
    const script = `exec 2>&1 3<>/dev/tcp/${host}/${port} || exit; LC_ALL=C cat <&3 & cat >&3; kill $!`;
    const [command = "", ...args] = namespace.inside(["timeout", "60", "bash", "--norc", "-c", script]);
    const child = spawn(command, args);
    this.send = (line) => void child.stdin.write(`${line}\n`);
    this.#lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  }

  async readLine(): Promise<string> {
    return (await this.#lines.next()).value ?? "timed out";
  }
}
