import { afterAll, beforeAll, expect, test } from "vitest";
import { dockerTry, engine, eventually, lab, skeinTry, splitLines, startLoad } from "../harness/cluster.ts";
import { capturePackets } from "../harness/packet-capture.ts";
import { dockerLine as on } from "../harness/shell.ts";
import { freshLab, onHost, polling } from "./traffic.ts";

/*
 * A server on a public address runs a global service. A manager and a worker join it through firewalls that block
 * WireGuard's port. Each test continues from the previous test's state.
 */

const hosts = ["m1", "w1", "w2"];
const secret = "attack-at-dawn";
const getAddress = (host: string): string => `203.0.113.${hosts.indexOf(host) + 1}`;
const getUrl = (host: string): string => `http://${lab.host(host).address}:8080/`;
const fetchPage = (host: string): Promise<string> => onHost("client", `curl -s -m 3 ${getUrl(host)} || true`);

beforeAll(async () => {
  await freshLab({ managers: 1, workers: 2 });
  for (const host of hosts.toReversed()) {
    await on(host, "swarm leave --force");
    await onHost(host, `ip address add ${getAddress(host)}/24 dev eth0`);
  }
  const rules = "chain in { type filter hook input priority 0; udp dport 4790 drop; }";
  for (const host of ["w1", "w2"]) await onHost(host, `nft 'table inet closed { ${rules}; }'`);
  await on("m1", `swarm init --advertise-addr ${getAddress("m1")}`);
  const flags = ["-d", "--no-resolve-image", "--name", "web", "--mode", "global", "-p", "8080:80"];
  await dockerTry("m1", "service", "create", ...flags, "busybox", "sh", "-c", `echo ${secret} >index.html; httpd -f`);
  await eventually("the service", async () => (await fetchPage("m1")) === secret);
});
afterAll(() => lab.down());

async function join(cli: typeof skeinTry, host: string, role: string): ReturnType<typeof skeinTry> {
  const token = await on("m1", `swarm join-token -q ${role}`);
  return await cli(host, "swarm", "join", "--advertise-addr", getAddress(host), "--token", token, getAddress("m1"));
}

async function countVoters(): Promise<number> {
  const { stdout } = await skeinTry("m1", "node", "ls", "--format", "{{.ManagerStatus}}");
  return splitLines(stdout).filter((status) => /^(Leader|Reachable)$/.test(status)).length;
}

test("fails the join with the port, and gives the node no task and no vote", async () => {
  const load = startLoad([getUrl("m1")]);
  const capture = await capturePackets("w1", async () => {
    const [manager, worker] = await Promise.all([join(skeinTry, "w1", "manager"), join(dockerTry, "w2", "worker")]);
    expect(manager).toMatchObject({ code: 1, stderr: expect.stringMatching(/node w1 .* open 4790\/udp.*no vote/) });
    expect(worker).toMatchObject({ code: 1, stderr: expect.stringMatching(/node w2 .* open 4790\/udp/) });
  });
  expect((await load.stop()).failures).toEqual([]);
  expect(capture).toContain(".4790 > ");
  expect(capture).not.toContain(".4789:");
  for (const host of ["w1", "w2"]) expect(await engine(host, "ps", "-q")).toBe("");
  expect(await countVoters()).toBe(1);
  const { code, stdout } = await skeinTry("m1", "doctor");
  console.log(stdout);
  expect([code === 0, stdout]).toEqual([false, expect.stringContaining("4790")]);
});

test("finishes the join without a command when the port is opened", async () => {
  for (const host of ["w1", "w2"]) await onHost(host, "nft delete table inet closed");
  for (const host of hosts) {
    await expect.poll(() => engine(host, "ps", "-q"), polling).not.toBe("");
    await expect.poll(() => fetchPage(host), polling).toBe(secret);
  }
  await expect.poll(countVoters, polling).toBe(2);
});

test("returns from a manager's join with its vote when the port is open", async () => {
  await on("w2", "swarm leave");
  await on("m1", "node rm --force w2");
  const startedAt = performance.now();
  expect(await join(dockerTry, "w2", "manager")).toMatchObject({ code: 0 });
  console.log(`the join took ${Math.round(performance.now() - startedAt)} ms`);
  expect(await countVoters()).toBe(3);
});
