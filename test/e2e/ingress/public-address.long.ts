import { readFileSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { wait } from "../../../base/io/wait.ts";
import type { MaintenanceContext } from "../../../cli/machine/members.ts";
import type { NodeApi } from "../../../cli/machine/node-api.ts";
import { waitUntilWithdrawn } from "../../../cli/machine/withdraw.ts";
import { getLabPaths } from "../../../deploy/lab/plan.ts";
import { run } from "../../../deploy/tools/command.ts";
import {
  docker,
  engine,
  eventually,
  lab,
  labName,
  leader,
  managerNames,
  measureSeconds,
  root,
  skein,
  skeinTry,
  splitLines,
} from "../harness/cluster.ts";
import { shell } from "../harness/shell.ts";
import { startSmallLab } from "../harness/small-lab.ts";
import { createSite } from "./harness.ts";
import type { ClientResult } from "./new-clients.ts";
import { type ClientProcess, startOnClient } from "./processes.ts";

/* Fails ingress nodes behind health-driven DNS and behind keepalived, and prints the interruptions. */

const nodes = [...managerNames, "w1"];
const tsigSecret = Buffer.alloc(32, "tsig").toString("base64");
const path = "/cgi-bin/wait?0";
const getAddress = (host: string): string => lab.host(host).address;
const sh = async (host: string, script: string, input = ""): Promise<string> =>
  (await run(lab.wrapCommand(host, ["sh", "-ec", script]), { input })).stdout.trim();

beforeAll(async () => {
  await startSmallLab(lab, 3);
  await docker("m1", "network", "create", "--driver", "overlay", "front");
  const labels = ["--label", "skein.http.host=shop.corp.test,single.corp.test", "--label", "skein.http.tls=off"];
  await createSite("shop", "--mode", "global", "--network", "front", "--publish", "8080:3000", ...labels);
  await waitUntilServing();
});
afterAll(() => lab.down());

async function waitUntilServing(): Promise<void> {
  await leader();
  await eventually(
    "all tasks",
    async () => (await docker("m1", "service", "ls", "--format", "{{.Replicas}}")) === "4/4",
  );
  for (const node of nodes) {
    const curl = ["curl", "-fsm", "2", "-H", "Host: shop.corp.test", `http://${getAddress(node)}${path}`];
    await eventually(`the site on ${node}`, async () => (await lab.exec("client", curl)).code === 0);
  }
}

/** Drops the host's packets during `work`. ARP keeps working, because clients would otherwise get a quick error. */
async function withDroppedPackets(host: string, work: () => Promise<void>): Promise<void> {
  const nft = (input: string): Promise<unknown> =>
    run(["nsenter", `--net=/run/netns/${getLabPaths(labName).underlay}`, "nft", "-f", "-"], { input });
  const chains = ["ingress", "egress"].map(
    (hook) => `chain ${hook} { type filter hook ${hook} device "${host}" priority 0; meta protocol != arp drop; }`,
  );
  await nft(`table netdev silent {\n${chains.join("\n")}\n}`);
  await work().finally(() => nft("delete table netdev silent"));
}

async function startClients(host: string) {
  const client = startOnClient([process.execPath, `${import.meta.dirname}/new-clients.ts`, `http://${host}${path}`]);
  onTestFinished(client.stop);
  const getResults = (): readonly ClientResult[] =>
    client
      .getOutput()
      .split("\n")
      .slice(0, -1)
      .map((line) => JSON.parse(line));
  const waitForResponses = (since = Date.now()): Promise<unknown> =>
    eventually(
      `responses from ${host}`,
      async () => getResults().filter(({ isOk, startedAt }) => isOk && startedAt > since).length >= 30,
      120_000,
    );
  await waitForResponses();
  const finish = async (since?: number): Promise<readonly ClientResult[]> => {
    await waitForResponses(since);
    await client.stop();
    return getResults();
  };
  return { finish };
}

describe("health-driven DNS", () => {
  let servers: ClientProcess;
  /** Knot writes the zone file after every change. */
  const readZone = (): string => readFileSync(`${lab.host("client").stateDirectory}/dns/zone`, "utf8");
  const isPublished = (node: string): boolean =>
    splitLines(readZone()).some((line) => line.startsWith("edge") && line.trim().endsWith(getAddress(node)));

  beforeAll(async () => {
    const { address, stateDirectory } = lab.host("client");
    const records = [
      "shop CNAME edge",
      `single A ${getAddress("w1")}`,
      "edge AAAA fd00:dead::1",
      ...managerNames.map((node) => `edge A ${getAddress(node)}`),
    ];
    servers = startOnClient([
      "sh",
      `${import.meta.dirname}/nameservers.sh`,
      `${stateDirectory}/dns`,
      address,
      tsigSecret,
      ...records,
    ]);
    await sh("client", `echo nameserver ${address} >/etc/resolv.conf`);
    await sh("m1", "skein secret create tsig -", tsigSecret);
    for (const node of nodes)
      await docker("m1", "node", "update", "--label-add", `skein.public-address=${getAddress(node)}`, node);
    const provider = `--dns-provider rfc2136 --dns-server ${address}:5353 --dns-tsig-key skein --dns-secret tsig`;
    await sh("m1", `skein ingress update ${provider} --dns-resolver ${address} --dns-name-add edge.corp.test`);
    await eventually("the record of w1", async () => isPublished("w1"), 120_000);
  });
  afterAll(() => servers.stop());

  test("reports the foreign record, and the host that resolves to one node", async () => {
    expect(await skein("m2", "ingress", "inspect")).toContain("also points at fd00:dead::1");
    expect((await skeinTry("m2", "node", "outage", "w1")).stderr).toContain(
      "Warning: single.corp.test resolves only to w1",
    );
    expect((await skeinTry("m2", "doctor")).stdout).toContain("warning: w1: single.corp.test resolves only to w1");
  });

  test("writes nothing when skeind stops briefly, the leader changes and quorum is lost", async () => {
    const [before, first] = [readZone(), await leader()];
    await lab.killAgent(first);
    const observer = managerNames.find((node) => node !== first) ?? "";
    await eventually("a probe of the down node", async () =>
      (await skeinTry(observer, "ingress", "inspect")).stdout.includes("is down, but the address responds"),
    );
    await lab.killAgent(observer);
    await Promise.all([first, observer].map((node) => lab.start(node)));
    await waitUntilServing();
    expect(readZone()).toBe(before);
  });

  test.each(["a worker", "the leader"])("serves new clients after the TTL when %s drops all packets", async (role) => {
    const node = role === "a worker" ? "w1" : await leader();
    expect(isPublished(node)).toBe(true);
    const clients = await startClients("shop.corp.test");
    await withDroppedPackets(node, async () => {
      const droppedAt = Date.now();
      const seconds = await measureSeconds(() => eventually("the withdrawal", async () => !isPublished(node)));
      // Unbound rounds the expiry up to a whole second.
      const expiresAt = Date.now() + 61_000;
      const failures = (await clients.finish(expiresAt)).filter(({ isOk }) => !isOk).map(({ startedAt }) => startedAt);
      console.log(
        `${role}: withdrawn after ${seconds} s, last of ${failures.length} failures after ${(Math.max(...failures) - droppedAt) / 1_000} s`,
      );
      expect(failures).not.toEqual([]);
      expect(failures.filter((startedAt) => startedAt > expiresAt)).toEqual([]);
    });
    await waitUntilServing();
  });

  // Lab hosts have no systemd, so this test runs the steps of `machine reboot` itself.
  test("fails no request when a node powers off after the wait of `machine reboot`", async () => {
    await eventually("the return of w1", async () => isPublished("w1"), 120_000);
    const clients = await startClients("shop.corp.test");
    const { signal } = new AbortController();
    const session = { now: Date.now, signal, log: console.log, sleep: (ms: number) => wait(ms, signal) };
    const api = {
      get: async (route) =>
        JSON.parse(await sh("m1", `curl -fs --unix-socket /run/skein/skein.sock http://localhost${route}`)),
    } as NodeApi;
    await docker("m1", "node", "update", "--availability", "drain", "w1");
    await waitUntilWithdrawn({ session, timeoutMs: 60_000 } as MaintenanceContext, api, await api.get("/nodes/w1"));
    await lab.kill("w1");
    const results = await clients.finish();
    await lab.start("w1");
    await docker("m1", "node", "update", "--availability", "active", "w1");
    console.log(`${results.length} requests during the reboot`);
    expect(results.filter(({ isOk }) => !isOk)).toEqual([]);
    expect(readZone()).toContain("fd00:dead::1");
  });
});

describe("keepalived", () => {
  let floatingIp: string;
  const findHolder = (candidates: readonly string[] = nodes): Promise<string> =>
    eventually("exactly one holder", async () => {
      const outputs = await Promise.all(candidates.map((node) => sh(node, `ip -o address show to ${floatingIp}`)));
      const holders = candidates.filter((_, index) => outputs[index] !== "");
      return holders.length === 1 && holders[0];
    });
  const startBothClients = () => Promise.all([startClients(floatingIp), startClients(`${floatingIp}:8080`)]);

  beforeAll(async () => {
    await waitUntilServing();
    floatingIp = getAddress("m1").replace(/\d+$/, "240");
    const example = readFileSync(`${root}/deploy/examples/keepalived/keepalived.conf`, "utf8");
    for (const node of nodes)
      await sh(
        node,
        "cat >/run/keepalived.conf; /usr/sbin/keepalived -f /run/keepalived.conf",
        example.replace("192.0.2.100", floatingIp),
      );
  });

  test("preserves the client's address and the holder's overlay traffic", async () => {
    const holder = await findHolder();
    const response = await sh("client", `curl -fsm 10 -H 'Host: shop.corp.test' 'http://${floatingIp}${path}'`);
    expect(response.split(" ")[2]).toBe(getAddress("client"));
    const containers = await Promise.all(
      nodes.map(async (host) => ({
        host,
        id: await engine(host, "ps", "--filter", "name=shop", "--format", "{{.Names}}"),
      })),
    );
    for (const container of containers)
      await shell(
        container,
        `cd /www/cgi-bin; printf '%s\\n' '#!/bin/sh' echo 'echo $REMOTE_ADDR' >peer; chmod +x peer`,
      );
    for (const _ of nodes)
      expect(await sh("client", `curl -fsm 10 http://${floatingIp}:8080/cgi-bin/peer`)).toContain(getAddress("client"));
    const [source] = containers.filter(({ host }) => host === holder);
    for (const { id, host } of containers)
      expect(source && (await shell(source, `timeout 10 wget -qO- 'http://${id}:3000${path}'`))).toContain(host);
  });

  test("moves the address when its holder is drained", async () => {
    const holder = await findHolder();
    const clients = await startClients(floatingIp);
    await docker("m1", "node", "update", "--availability", "drain", holder);
    await eventually("another holder", async () => (await findHolder()) !== holder);
    const results = await clients.finish();
    await docker("m1", "node", "update", "--availability", "active", holder);
    console.log(`drain: ${results.filter(({ isOk }) => !isOk).length} of ${results.length} requests failed`);
  });

  test("moves the address off a holder without a data path, although it runs the only task of a route", async () => {
    await waitUntilServing();
    const holder = await findHolder();
    const other = nodes.find((node) => node !== holder) ?? "";
    const getStatus = (address: string, host: string, target: string): Promise<string> =>
      sh("client", `curl -sm 3 -o /dev/null -w '%{http_code}' -H 'Host: ${host}' 'http://${address}${target}' || true`);
    for (const node of [holder, other]) {
      await createSite(node, "--constraint", `node.hostname==${node}`, "--label", "skein.http.tls=off");
      onTestFinished(async () => void (await docker("m1", "service", "rm", node)));
      await eventually("the route", async () => (await getStatus(floatingIp, `${node}.test`, path)) === "200");
    }
    const chains = ["input", "output"].map(
      (hook) => `chain ${hook} { type filter hook ${hook} priority -10; udp dport 4789 drop; }`,
    );
    await sh(holder, "nft -f -", `table inet cut {\n${chains.join("\n")}\n}`);
    onTestFinished(async () => void (await sh(holder, "nft delete table inet cut")));

    await eventually("another holder", async () => (await findHolder()) !== holder);
    await eventually("the route", async () => (await getStatus(floatingIp, `${other}.test`, path)) === "200");
    const getHealth = (node: string): Promise<string> => getStatus(getAddress(node), node, "/.well-known/skein/health");
    await eventually("the failed health check", async () => (await getHealth(holder)) === "503", 120_000);
    expect(await getHealth(other)).toBe("200");
  });

  test.each(["with", "without"])("moves a route and a published port %s quorum", async (quorum) => {
    await waitUntilServing();
    if (quorum === "without") for (const node of ["m1", "m2"]) await lab.killAgent(node);
    const clients = await startBothClients();
    const holder = await findHolder();
    await withDroppedPackets(holder, async () => {
      await findHolder(nodes.filter((node) => node !== holder));
      const gaps = await Promise.all(clients.map(async ({ finish }) => describeGap(await finish())));
      console.log(`${quorum} quorum, holder ${holder}: route ${gaps[0]}; published port ${gaps[1]}`);
    });
    await findHolder();
  });
});

function describeGap(results: readonly ClientResult[]): string {
  const times = results.filter(({ isOk }) => isOk).map(({ endedAt }) => endedAt);
  const gapMs = Math.max(...times.map((time, index) => time - (times[index - 1] ?? time)));
  const slowestMs = Math.max(...results.map(({ startedAt, endedAt }) => endedAt - startedAt));
  return `gap ${gapMs} ms, slowest request ${slowestMs} ms, ${results.length - times.length} of ${results.length} failed`;
}
