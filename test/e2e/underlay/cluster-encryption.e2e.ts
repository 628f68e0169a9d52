import { afterAll, beforeAll, expect, test } from "vitest";
import { docker, engine, lab, skein, skeinTry, splitLines } from "../harness/cluster.ts";
import { capturePackets } from "../harness/packet-capture.ts";
import { dockerLine as on } from "../harness/shell.ts";
import { freshLab, getContainer, onHost, polling } from "./traffic.ts";

/*
 * Tests the encryption of a whole cluster with tcpdump. A server runs on w1, and is reached from a task on m1 and
 * through m1's published port. Each test continues from the previous test's state.
 */

const secret = "attack-at-dawn";

beforeAll(() => freshLab({ managers: 1, workers: 1 }));
afterAll(() => lab.down());

async function deploy(): Promise<void> {
  await on("m1", "swarm update --dispatcher-heartbeat 10s");
  await on("m1", "network create -d overlay app");
  const create = (name: string, host: string, ...rest: readonly string[]): Promise<string> => {
    const flags = ["--name", name, "--network", "app", "--constraint", `node.hostname==${host}`];
    return docker("m1", "service", "create", "-d", "--no-resolve-image", ...flags, ...rest);
  };
  const server = `yes ${secret} | head -n 500 >index.html; exec httpd -f`;
  await create("server", "w1", "-p", "8080:80", "busybox", "sh", "-c", server);
  await create("caller", "m1", "busybox", "sleep", "100000");
  await fetchBothWays();
}

/** Returns a host and a curl command for the overlay network and for the routing mesh. */
async function listRequests(): Promise<readonly (readonly [string, string])[]> {
  const pid = await engine("m1", "inspect", "-f", "{{.State.Pid}}", await getContainer("caller", "m1"));
  const format = "{{.NetworkSettings.Networks.app.IPAddress}}";
  const address = await engine("w1", "inspect", "-f", format, await getContainer("server", "w1"));
  return [
    ["m1", `nsenter -n -t ${pid} curl -s -m 10 http://${address}/`],
    ["client", `curl -s -m 10 http://${lab.host("m1").address}:8080/`],
  ];
}

async function fetchBothWays(): Promise<void> {
  for (const [host, curl] of await listRequests())
    await expect.poll(() => onHost(host, `${curl} || true`), polling).toContain(secret);
}

async function expectEncrypted(work = fetchBothWays, host = "m1"): Promise<void> {
  const capture = await capturePackets(host, work);
  expect(capture).toContain(".4790 > ");
  expect(capture).not.toContain(secret);
  expect(capture).not.toContain(".4789:");
}

/** Opens one connection after another on both paths while `work` runs. No request is retried, and none may fail. */
async function underLoad(work: () => Promise<void>): Promise<void> {
  const requests = await listRequests();
  const loops = requests.map(async ([host, curl]) => {
    await onHost(host, "touch /run/load");
    const request = `${curl} -o /dev/null -w '%{exitcode} %{http_code} %{time_total}\\n' || true`;
    return splitLines(await onHost(host, `while [ -e /run/load ]; do ${request}; done`));
  });
  try {
    await work();
  } finally {
    for (const [host] of requests) await onHost(host, "rm /run/load");
  }
  for (const results of await Promise.all(loops)) {
    const slowest = Math.max(...results.map((line) => Number(line.split(" ")[2])));
    console.log(`${results.length} requests, of which the slowest took ${slowest} s`);
    expect(results.length).toBeGreaterThan(5);
    expect(results.filter((line) => !line.startsWith("0 200 "))).toEqual([]);
  }
}

const listContainers = (): Promise<string[]> => Promise.all(["m1", "w1"].map((host) => engine(host, "ps", "-q")));

test("`--encrypt` waits for a closed port, and then encrypts existing networks without failing a connection", async () => {
  await deploy();
  const containers = await listContainers();
  const rules = "chain in { type filter hook input priority 0; udp dport 4790 drop; }";
  await onHost("w1", `nft 'table inet closed { ${rules}; }'`);
  await underLoad(async () => {
    const update = skeinTry("m1", "swarm", "update", "--encrypt");
    const status = `curl -s --unix-socket ${lab.endpoint("m1").replace("unix://", "")} http://skein/skein/v1/encryption`;
    await expect.poll(() => onHost("m1", status), polling).toContain("open 4790/udp");
    expect(await capturePackets("w1", fetchBothWays)).toContain(secret);
    expect((await skeinTry("m1", "doctor")).stdout).toContain("not encrypted yet");
    await onHost("w1", "nft delete table inet closed");
    await update;
    expect(await skein("m1", "swarm", "update", "--encrypt")).toContain("all overlay networks are encrypted");
  });
  await expectEncrypted();
  expect(await listContainers()).toEqual(containers);
});

test("`--encrypt=false` returns to plaintext without failing a connection", async () => {
  await underLoad(async () => {
    expect(await skein("m1", "swarm", "update", "--encrypt=false")).toContain("is unencrypted");
  });
  expect(await capturePackets("w1", fetchBothWays)).toContain(secret);
});

test("encrypts a cluster that is joined manually over public addresses", async () => {
  for (const host of ["w1", "m1"]) await on(host, "swarm leave --force");
  await onHost("m1", "ip address add 203.0.113.1/24 dev eth0");
  await onHost("w1", "ip address add 203.0.113.2/24 dev eth0");
  await expectEncrypted(async () => {
    await on("m1", "swarm init --advertise-addr 203.0.113.1");
    const token = await on("m1", "swarm join-token -q worker");
    await on("w1", `swarm join --advertise-addr 203.0.113.2 --token ${token} 203.0.113.1:2377`);
    await deploy();
  });
});

test("autolock takes a manager's WireGuard key off its disk, and traffic resumes after a reboot and the unlock", async () => {
  const listKeys = (): Promise<string> => onHost("m1", `ls ${lab.host("m1").stateDirectory}/skein/network/keys`);
  await on("m1", "swarm update --autolock=true");
  const unlockKey = await on("m1", "swarm unlock-key -q");
  await expect.poll(listKeys, polling).toBe("");
  await lab.kill("m1");
  await expectEncrypted(async () => {
    await lab.start("m1");
    await onHost("m1", "ip address replace 203.0.113.1/24 dev eth0");
    await onHost("m1", `echo ${unlockKey} | docker -H ${lab.endpoint("m1")} swarm unlock`);
    await fetchBothWays();
  }, "w1");
  expect(await listKeys()).toBe("");
  await on("m1", "swarm update --autolock=false");
  await expect.poll(listKeys, polling).toBe("key.json\nsecret");
});

test("a node that reboots without a leader still encrypts", async () => {
  const requests = await listRequests();
  await lab.killAgent("m1");
  await lab.kill("w1");
  await expectEncrypted(async () => {
    await lab.start("w1");
    await onHost("w1", "ip address replace 203.0.113.2/24 dev eth0");
    for (const [host, curl] of requests)
      await expect.poll(() => onHost(host, `${curl} || true`), polling).toContain(secret);
  });
});

test("a public node that joins a private cluster forwards no request until WireGuard's port is open", async () => {
  await freshLab({ managers: 1, workers: 2 });
  await on("w2", "swarm leave --force");
  await on("m1", "node rm --force w2");
  await deploy();
  await onHost("w2", "ip address add 203.0.113.3/32 dev eth0");
  for (const host of ["m1", "w1"]) await onHost(host, "ip route add 203.0.113.3 dev eth0");
  await onHost(
    "w2",
    "nft 'table inet closed { chain in { type filter hook input priority 0; udp dport 4790 drop; }; }'",
  );
  const curl = `curl -s -m 3 http://${lab.host("w2").address}:8080/ || true`;
  const work = async (): Promise<void> => {
    const token = await on("m1", "swarm join-token -q worker");
    const flags = ["--advertise-addr", "203.0.113.3", "--token", token];
    const join = skeinTry("w2", "swarm", "join", ...flags, `${lab.host("m1").address}:2377`);
    const status = `curl -s --unix-socket ${lab.endpoint("m1").replace("unix://", "")} http://skein/skein/v1/encryption`;
    await expect.poll(() => onHost("m1", status), polling).toContain("node w2 does not reach");
    expect(await onHost("client", curl)).toBe("");
    await fetchBothWays();
    await onHost("w2", "nft delete table inet closed");
    await expect.poll(() => onHost("client", curl), polling).toContain(secret);
    await join; // The outcome depends on how long the port was closed. closed-port.long.ts checks it.
  };
  expect(await capturePackets("w2", work)).not.toContain(secret);
});
