import { afterAll, beforeAll, expect, test } from "vitest";
import { hasNetworkNamespaces } from "../../../test/runner/host.ts";
import { script } from "../../nft/script.ts";
import { run } from "../command.ts";
import { ChangeWatch } from "./change-watch.ts";
import { NetworkStack } from "./network-stack.ts";

const name = `skein-watch-${process.pid}`;
const namespace = `/run/netns/${name}`;
const none = { network: false, rules: false, anyRules: false };
const ruleChange = { network: false, rules: true, anyRules: true };
const routeChange = { network: true, rules: false, anyRules: false };
let host: NetworkStack;
let watch: ChangeWatch;

beforeAll(async () => {
  if (!hasNetworkNamespaces) return;
  await run(["ip", "netns", "add", name]);
  await run(["ip", "-n", name, "link", "set", "lo", "up"]);
  host = new NetworkStack(namespace);
  watch = new ChangeWatch(host, namespace);
});

afterAll(async () => {
  if (!hasNetworkNamespaces) return;
  watch.close();
  await host.close();
  await run(["ip", "netns", "delete", name]);
});

/** Runs a shell command in the namespace and returns the detected changes. */
async function changesAfter(line: string): Promise<unknown> {
  await run(["nsenter", `--net=${namespace}`, "sh", "-ec", line]);
  return watch.pollChanges();
}

test.runIf(hasNetworkNamespaces)("reports only changes made by other processes", async () => {
  expect(await watch.pollChanges()).toEqual(ruleChange);
  expect(await watch.pollChanges()).toEqual(none);
  await host.nft(script`add table ip skein; add chain ip skein own`);
  const peer = { link: "inner", mtu: 1_450, namespace };
  await host.change([
    { do: "addVeth", link: "skg1", mac: "02:00:00:00:00:01", mtu: 1_450, group: 77, peer },
    { do: "up", link: "skg1" },
    { do: "replaceRoute", to: "10.200.1.2/32", link: "skg1" },
    { do: "deleteRoute", to: "10.200.1.2/32", link: "skg1" },
  ]);
  expect(await watch.pollChanges()).toEqual({ ...none, anyRules: true });
  expect(await watch.pollChanges()).toEqual(none);

  expect(await changesAfter("nft flush ruleset")).toEqual(ruleChange);
  expect(await changesAfter("iptables-nft -P FORWARD DROP")).toEqual(ruleChange);
  expect(await changesAfter("ip route add 10.9.0.0/24 dev skg1")).toEqual(routeChange);
  expect(await changesAfter("ip route delete 10.9.0.0/24")).toEqual(routeChange);
  expect(await changesAfter("ip rule add pref 99 lookup 99")).toEqual(routeChange);
  expect(await changesAfter("ip address add 10.9.0.1/24 dev skg1")).toEqual(routeChange);
  expect(await changesAfter("echo 1 >/proc/sys/net/ipv4/ip_forward; echo 0 >/proc/sys/net/ipv4/ip_forward")).toEqual(
    routeChange,
  );
  expect(await changesAfter("ip address add fd00:9::1/64 dev skg1 nodad")).toEqual(none);
  expect(await changesAfter("ip address delete fd00:9::1/64 dev skg1")).toEqual(routeChange);
  expect(await changesAfter("ip route add fd00:9::/64 dev skg1")).toEqual(routeChange);
  expect(await changesAfter("ip -6 rule add pref 99 lookup 99")).toEqual(routeChange);
  expect(await changesAfter("cd /proc/sys/net/ipv6/conf/all; echo 1 >forwarding; echo 0 >forwarding")).toEqual(
    routeChange,
  );
  expect(await changesAfter("ip link set skg1 down")).toEqual(routeChange);
  expect(await changesAfter("ip link delete skg1")).toEqual(routeChange);
  expect(await watch.pollChanges()).toEqual(none);
});

test.runIf(hasNetworkNamespaces)("ignores the creation and removal of container interfaces", async () => {
  await watch.pollChanges();
  const line = "ip link add v1 type veth peer name v2; ip link set v1 up; ip link set v2 up; ip link delete v1";
  expect(await changesAfter(line)).toEqual(none);
});

test.runIf(hasNetworkNamespaces)("watches iptables-legacy tables when they are in use", async () => {
  await watch.pollChanges();
  expect(await changesAfter("cat /proc/net/ip_tables_names")).toEqual(none);
  expect(await changesAfter("iptables-legacy -P FORWARD DROP")).toEqual(ruleChange);
  expect(await changesAfter("iptables-legacy -P FORWARD ACCEPT")).toEqual(ruleChange);
  expect(await changesAfter("iptables-legacy -A INPUT -s 192.0.2.1 -j DROP")).toEqual(ruleChange);
  expect(await changesAfter("iptables-legacy -R INPUT 1 -s 192.0.2.2 -j DROP")).toEqual(ruleChange);
  // Traffic only updates the rule counters. A counter update must not be reported as a rule change.
  expect(await changesAfter("bash --norc -c 'echo x >/dev/udp/127.0.0.1/9'")).toEqual(none);
});
