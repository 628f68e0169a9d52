import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { afterAll, beforeAll, expect, test } from "vitest";
import { asId } from "../../../model/shared/id.ts";
import { deriveMac } from "../../../model/shared/ipv4.ts";
import type { DesiredDataPlane, DesiredNetwork } from "../../desired-state.ts";
import { minContainersForRouting } from "../../links/subnet-routes.ts";
import { AttachmentStore } from "../driver/attachment-store.ts";
import { NetworkStack } from "../kernel/network-stack.ts";
import { Overlay } from "./overlay.ts";
import { SubnetRoutes } from "./subnet-routes.ts";

/* Six network namespaces simulate containers on the bridge of an overlay with two subnets. */

const prefix = `skein-routes-${process.pid}`;
const addresses = ["10.0.1.10", "10.0.1.11", "10.0.1.12", "10.0.1.200", "10.0.2.10", "10.0.2.200"];
const names = ["overlay", ...addresses].map((name) => `${prefix}-${name}`);
const sh = (name: string, line: string): string =>
  execFileSync("ip", ["netns", "exec", `${prefix}-${name}`, "sh", "-ec", line], { encoding: "utf8" });
const directory = mkdtempSync(`${tmpdir()}/${prefix}`);
const store = new AttachmentStore(directory);
const network = asId<"network">("blue");
const unused = (): Promise<never> => Promise.reject(new Error("not needed for routing"));
const overlay = new Overlay("/run/netns", `${prefix}-overlay`, {
  host: new NetworkStack(),
  listen: unused,
  wireguard: unused,
});
const errors: unknown[] = [];
const routes = new SubnetRoutes({
  store,
  getOverlay: () => overlay,
  log: (_, error) => void errors.push(error),
});

beforeAll(async () => {
  for (const name of names) execFileSync("ip", ["netns", "add", name]);
  sh("overlay", "ip link set lo up; ip link add br0 up type bridge");
  await store.setNetwork("engine-id", {
    kind: "overlay",
    network,
    vni: 4_097,
    gateway: "10.0.1.1/24",
    moreGateways: ["10.0.2.1/24"],
  });
  for (const [at, address] of addresses.entries()) {
    const peer = `eth0 address ${deriveMac(address)} netns ${prefix}-${address}`;
    sh("overlay", `ip link add port${at} up master br0 type veth peer name ${peer}`);
    const other = address.startsWith("10.0.1.") ? "10.0.2.0/24" : "10.0.1.0/24";
    sh(
      address,
      `ip link set lo up; ip link set eth0 up; ip address add ${address}/24 dev eth0; ip route add ${other} dev eth0`,
    );
    store.setEndpoint(`e${at}`, { network: "engine-id", address, sandbox: `/run/netns/${prefix}-${address}` });
  }
});
afterAll(async () => {
  await overlay.close();
  for (const name of names) execFileSync("ip", ["netns", "del", name]);
  rmSync(directory, { recursive: true });
});

function withContainers(count: number): Pick<DesiredDataPlane, "networks"> {
  const remotes = Array.from({ length: count - addresses.length }, () => ({ address: "", dataPathAddress: "" }));
  const desired: DesiredNetwork = { id: network, name: "blue", vni: 4_097, mtu: 1_450, remotes, services: [] };
  return { networks: new Map([[network, desired]]) };
}

/**
 * Opens a connection from each container to every other container, and then counts the ARP entries in all namespaces.
 * The connections are refused, but a refusal already proves that packets travel in both directions.
 */
function countEntriesAfterCalls(): number {
  const all = ["overlay", ...addresses];
  // During the first pass, a namespace that still has entries can send an ARP probe to a namespace that has none.
  for (const name of [...all, ...all]) sh(name, "ip -4 neigh flush all");
  const calls = `for to in ${addresses.join(" ")}; do timeout 10 bash --norc -c ": </dev/tcp/$to/9" 2>&1 | grep -q refused; done`;
  for (const address of addresses) sh(address, calls);
  return all.flatMap((name) => sh(name, "ip -4 neigh").split("\n").filter(Boolean)).length;
}

test("needs only two ARP entries per container on a large network", async () => {
  await routes.apply(withContainers(minContainersForRouting - 1));
  expect(countEntriesAfterCalls()).toBe(6 * 5);
  await routes.apply(withContainers(minContainersForRouting));
  expect(errors).toEqual([]);
  expect(countEntriesAfterCalls()).toBe(6 * 2);
  expect(sh("overlay", "cat /proc/sys/net/netfilter/nf_conntrack_count").trim()).toBe("0");
  expect(sh("10.0.1.10", "ip route get 10.0.1.1")).not.toContain("via");
});
