import { afterAll, beforeAll, expect, test } from "vitest";
import { script } from "../../script.ts";
import { run } from "../command.ts";
import { ChangeWatch } from "./change-watch.ts";
import { NetworkStack } from "./network-stack.ts";

const isRoot = process.getuid?.() === 0;
const name = `skein-watch-${process.pid}`;
const namespace = `/run/netns/${name}`;
const none = { network: false, rules: false, anyRules: false };
const ruled = { network: false, rules: true, anyRules: true };
const routed = { network: true, rules: false, anyRules: false };
let host: NetworkStack;
let watch: ChangeWatch;

beforeAll(async () => {
  if (!isRoot) return;
  await run(["ip", "netns", "add", name]);
  await run(["ip", "-n", name, "link", "set", "lo", "up"]);
  host = new NetworkStack(namespace);
  watch = new ChangeWatch(host, namespace);
});

afterAll(async () => {
  if (!isRoot) return;
  watch.close();
  await host.close();
  await run(["ip", "netns", "delete", name]);
});

/** Runs a shell command in the namespace and returns the detected changes. */
async function after(line: string): Promise<unknown> {
  await run(["nsenter", `--net=${namespace}`, "sh", "-ec", line]);
  return watch.changes();
}

test.runIf(isRoot)("reports changes by other processes once and ignores Skein's own changes", async () => {
  expect(await watch.changes()).toEqual(ruled);
  expect(await watch.changes()).toEqual(none);
  await host.nft(script`add table ip skein; add chain ip skein own`);
  const peer = { link: "inner", mtu: 1_450, namespace };
  await host.change([
    { do: "addVeth", link: "skg1", mac: "02:00:00:00:00:01", mtu: 1_450, group: 77, peer },
    { do: "up", link: "skg1" },
    { do: "replaceRoute", to: "10.200.1.2/32", link: "skg1" },
    { do: "deleteRoute", to: "10.200.1.2/32", link: "skg1" },
  ]);
  expect(await watch.changes()).toEqual({ ...none, anyRules: true });
  expect(await watch.changes()).toEqual(none);

  expect(await after("nft flush ruleset")).toEqual(ruled);
  expect(await after("iptables-nft -P FORWARD DROP")).toEqual(ruled);
  expect(await after("ip route add 10.9.0.0/24 dev skg1")).toEqual(routed);
  expect(await after("ip route delete 10.9.0.0/24")).toEqual(routed);
  expect(await after("ip rule add pref 99 lookup 99")).toEqual(routed);
  expect(await after("ip address add 10.9.0.1/24 dev skg1")).toEqual(routed);
  expect(await after("echo 1 >/proc/sys/net/ipv4/ip_forward; echo 0 >/proc/sys/net/ipv4/ip_forward")).toEqual(routed);
  expect(await after("ip address add fd00:9::1/64 dev skg1 nodad")).toEqual(none);
  expect(await after("ip address delete fd00:9::1/64 dev skg1")).toEqual(routed);
  expect(await after("ip route add fd00:9::/64 dev skg1")).toEqual(routed);
  expect(await after("ip -6 rule add pref 99 lookup 99")).toEqual(routed);
  expect(await after("cd /proc/sys/net/ipv6/conf/all; echo 1 >forwarding; echo 0 >forwarding")).toEqual(routed);
  expect(await after("ip link set skg1 down")).toEqual(routed);
  expect(await after("ip link delete skg1")).toEqual(routed);
  expect(await watch.changes()).toEqual(none);
});

test.runIf(isRoot)("ignores container interfaces being added and removed", async () => {
  await watch.changes();
  const line = "ip link add v1 type veth peer name v2; ip link set v1 up; ip link set v2 up; ip link delete v1";
  expect(await after(line)).toEqual(none);
});

test.runIf(isRoot)("watches iptables-legacy tables when they are in use", async () => {
  await watch.changes();
  expect(await after("cat /proc/net/ip_tables_names")).toEqual(none);
  expect(await after("iptables-legacy -P FORWARD DROP")).toEqual(ruled);
  expect(await after("iptables-legacy -P FORWARD ACCEPT")).toEqual(ruled);
  expect(await after("iptables-legacy -A INPUT -s 192.0.2.1 -j DROP")).toEqual(ruled);
  expect(await after("iptables-legacy -R INPUT 1 -s 192.0.2.2 -j DROP")).toEqual(ruled);
  // Traffic changes the counters only.
  expect(await after("bash --norc -c 'echo x >/dev/udp/127.0.0.1/9'")).toEqual(none);
});
