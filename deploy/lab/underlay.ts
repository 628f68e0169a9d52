import { existsSync } from "node:fs";
import { attempt, run } from "../tools/command.ts";
import { getLabPaths, type HostPlan, hasIpv4, router } from "./plan.ts";

// Turn off the ICMP rate limit, so that every outbound packet gets an "unreachable" reply. Outbound connections then
// fail immediately instead of timing out. Also exempt bridged packets from the firewall, because the bridge simulates a
// plain cable.
const routerSettings = `
echo 1 >/proc/sys/net/ipv4/ip_forward
echo 0 >/proc/sys/net/ipv4/icmp_ratelimit
[ ! -e /proc/sys/net/ipv6 ] || echo 1 >/proc/sys/net/ipv6/conf/all/forwarding
for file in /proc/sys/net/bridge/bridge-nf-call-*; do [ ! -e $file ] || echo 0 >$file; done`;

/**
 * Creates the lab's underlay network namespace, which contains a bridge and the router's address. Does nothing if the
 * namespace exists.
 */
export async function ensureUnderlay(lab: string): Promise<void> {
  const { underlay } = getLabPaths(lab);
  if ((await attempt(["ip", "-n", underlay, "link", "show", "underlay"])).code === 0) return;
  await removeNetns(underlay);
  await run(["ip", "netns", "add", underlay]);
  await runInNetns(underlay, routerSettings);
  await runIpBatch(underlay, [
    "link set lo up",
    "link add underlay type bridge forward_delay 0 mcast_snooping 0",
    `address add ${router.address}/${router.prefix} dev underlay`,
    ...includeIfIpv6Supported(`address add ${router.address6}/${router.prefix6} dev underlay nodad`),
    "link set underlay up",
  ]);
}

/** Replaces the host's network namespace with a new namespace connected to the bridge. */
export async function connectToUnderlay(host: HostPlan): Promise<void> {
  const { underlay } = getLabPaths(host.lab);
  await disconnectFromUnderlay(host);
  await run(["ip", "netns", "add", host.netns]);
  await runIpBatch(underlay, [
    `link add ${host.name} type veth peer name eth0 address ${host.hardwareAddress} netns ${host.netns}`,
    `link set ${host.name} master underlay up`,
  ]);
  await runIpBatch(host.netns, [
    "link set lo up",
    "link set eth0 up",
    ...(hasIpv4(host)
      ? [`address add ${host.address}/${router.prefix} dev eth0`, `route add default via ${router.address}`]
      : []),
    ...includeIfIpv6Supported(
      `address add ${host.address6}/${router.prefix6} dev eth0 nodad`,
      `route add default via ${router.address6}`,
    ),
  ]);
}

/** Removes the host's network abruptly, like a power failure. Other hosts get neither replies nor resets. */
export async function disconnectFromUnderlay(host: HostPlan): Promise<void> {
  await attempt(["ip", "-n", getLabPaths(host.lab).underlay, "link", "delete", host.name]); // This command fails if the link does not exist. That failure can be ignored.
  await setPacketLoss(host, 0);
  await removeNetns(host.netns);
}

/** Disconnects or reconnects the host's cable at the bridge. The host sees a link without carrier. */
export async function setLinkState(host: HostPlan, state: "cut" | "healed"): Promise<void> {
  const { underlay } = getLabPaths(host.lab);
  await run(["ip", "-n", underlay, "link", "set", host.name, state === "cut" ? "down" : "up"]);
}

/** Drops `percent` of the host's packets, independently in each direction. */
export async function setPacketLoss(host: HostPlan, percent: number): Promise<void> {
  const table = `table netdev drop-${host.name}`;
  const chain = (hook: string): string => `chain ${hook} {
    type filter hook ${hook} device "${host.name}" priority 0
    numgen random mod 100 offset 1 <= ${percent} drop
  }`;
  // Adds the table first, because nft fails to delete a table that does not exist.
  const clearRules = [`add ${table}`, `delete ${table}`];
  const rules = percent === 0 ? clearRules : [...clearRules, `${table} {`, chain("ingress"), chain("egress"), "}"];
  const command = ["nsenter", `--net=/run/netns/${getLabPaths(host.lab).underlay}`, "nft", "-f", "-"];
  await (percent > 0 ? run : attempt)(command, { input: rules.join("\n") });
}

/** Reads the state of the host's simulated network cable. */
export async function readLinkState(
  host: HostPlan,
): Promise<{ cable: "absent" | "cut" | "healed"; dropPercent: number }> {
  const { underlay } = getLabPaths(host.lab);
  const link = await attempt(["ip", "-n", underlay, "-o", "link", "show", host.name]);
  if (link.code !== 0) return { cable: "absent", dropPercent: 0 };
  const table = ["nft", "list", "table", "netdev", `drop-${host.name}`];
  const rules = await attempt(["nsenter", `--net=/run/netns/${underlay}`, ...table]);
  const percent = /numgen random mod 100 offset 1 <= (\d+)/.exec(rules.stdout)?.[1] ?? "0";
  return { cable: /<[^>]*\bUP\b/.test(link.stdout) ? "healed" : "cut", dropPercent: Number(percent) };
}

/** Removes a network namespace if it exists. */
export async function removeNetns(netns: string): Promise<void> {
  if (existsSync(`/run/netns/${netns}`)) await run(["ip", "netns", "delete", netns]);
}

/** Returns the given lines if this kernel supports IPv6. Otherwise returns no lines, and the lab uses only IPv4. */
function includeIfIpv6Supported(...lines: readonly string[]): readonly string[] {
  return existsSync("/proc/sys/net/ipv6/conf/all") ? lines : [];
}

async function runIpBatch(netns: string, lines: readonly string[]): Promise<void> {
  await run(["ip", "-n", netns, "-batch", "-"], { input: `${lines.join("\n")}\n` });
}

async function runInNetns(netns: string, script: string): Promise<void> {
  await run(["nsenter", `--net=/run/netns/${netns}`, "sh", "-c", script]);
}
