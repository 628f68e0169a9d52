import { afterAll, beforeAll, expect, test } from "vitest";
import { engine, lab, root } from "../harness/cluster.ts";
import { capturePackets } from "../harness/packet-capture.ts";
import { dockerLine as on } from "../harness/shell.ts";
import { freshLab, inTask, onHost, polling, serve } from "../underlay/traffic.ts";
import { previousSkeind } from "./previous-version.ts";

/* Upgrades a cluster of the previous release that sends plaintext between public addresses. */

beforeAll(async () => {
  process.env["SKEIN_LAB_SKEIND"] = await previousSkeind();
  await freshLab({ managers: 1, workers: 1 });
  for (const host of ["w1", "m1"]) await on(host, "swarm leave --force");
  await onHost("m1", "ip address add 203.0.113.1/24 dev eth0");
  await onHost("w1", "ip address add 203.0.113.2/24 dev eth0");
  await on("m1", "swarm init --advertise-addr 203.0.113.1 --dispatcher-heartbeat 20s");
  const token = await on("m1", "swarm join-token -q worker");
  await on("w1", `swarm join --advertise-addr 203.0.113.2 --token ${token} 203.0.113.1:2377`);
  await on("m1", "network create -d overlay app");
  await serve("server", "w1", "--network", "app");
  await serve("caller", "m1", "--network", "app");
});
afterAll(() => lab.down());

async function sendRequest(): Promise<void> {
  const request = "timeout 5 wget -qO- http://server/cgi-bin/client?customer-data";
  await expect.poll(() => inTask("caller", "m1", request), polling).toMatch(/\b10\.\d+\./);
}

function listContainers(): Promise<string[]> {
  return Promise.all(["m1", "w1"].map((host) => engine(host, "ps", "-q")));
}

/** Reads the live stream up to its first keepalive, which follows the current problems. */
function listAlerts(): Promise<string> {
  const socket = lab.endpoint("m1").replace("unix://", "");
  return onHost("m1", `curl -fsN --unix-socket ${socket} http://skein/skein/v1/live | sed '/"alive"/q'`);
}

test("has an alert while the WireGuard port is closed, and then encrypts without any command", async () => {
  const containers = await listContainers();
  const rules = "chain in { type filter hook input priority 0; udp dport 4790 drop; }";
  await onHost("w1", `nft 'table inet closed { ${rules}; }'`);
  process.env["SKEIN_LAB_SKEIND"] = `${root}/bin/skeind`;
  for (const host of ["m1", "w1"]) {
    await lab.stopAgent(host);
    await lab.start(host);
  }
  await expect.poll(listAlerts, polling).toMatch(/not encrypted yet.*open 4790\/udp/s);
  expect(await capturePackets("w1", sendRequest)).toContain("customer-data");

  await onHost("w1", "nft delete table inet closed");
  await expect.poll(listAlerts, polling).toMatch(/^(?!.*not encrypted yet).*"alive"/s);
  const capture = await capturePackets("w1", sendRequest);
  expect(capture).toContain(".4790 > ");
  expect(capture).not.toMatch(/customer-data|\.4789:/);
  expect(await listContainers()).toEqual(containers);
});
