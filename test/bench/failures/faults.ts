import { once } from "node:events";
import { existsSync } from "node:fs";
import { wait } from "../../../base/io/wait.ts";
import { getLabPaths } from "../../../deploy/lab/plan.ts";
import { sendSignal } from "../../../deploy/lab/processes.ts";
import { run } from "../../../deploy/tools/command.ts";
import { until } from "../../../deploy/tools/until.ts";
import { type ServiceName, servicePorts } from "./paths.ts";
import type { Testbed } from "./testbed.ts";

/* No fault is ever repaired, because each scenario has a lab of its own. */

/** Drops the packets that arrive at a host and match the nftables expression. */
export async function block({ lab }: Testbed, host: string, match: string): Promise<void> {
  const chain = `chain inbound { type filter hook prerouting priority -400; iifname eth0 ${match} drop; }`;
  await run(lab.wrapCommand(host, ["nft", "-f", "-"]), { input: `table inet fault {\n${chain}\n}\n` });
}

export async function partition(testbed: Testbed, first: string, second: string): Promise<void> {
  await block(testbed, first, `ip saddr ${testbed.lab.host(second).address}`);
  await block(testbed, second, `ip saddr ${testbed.lab.host(first).address}`);
}

export function hang(testbed: Testbed, host: string, program: string): void {
  for (const pid of testbed.findPids(host, new RegExp(`^(\\S*/)?${program} `))) sendSignal(pid, "SIGSTOP");
}

/** Kills the tasks of these services on w2. */
export function crash(testbed: Testbed, ...services: readonly ServiceName[]): void {
  const pattern = new RegExp(`^redis-server .*(${services.map((name) => servicePorts[name]).join("|")})`);
  for (const pid of testbed.findPids("w2", pattern)) sendSignal(pid, "SIGKILL");
}

/** Runs a shell command instead of `runc create` on w2, and crashes `solo`, so that a start is needed. */
export async function breakStarts(testbed: Testbed, command: string): Promise<void> {
  const onHost = (script: string, input = "") => run(testbed.lab.wrapCommand("w2", ["sh", "-ec", script]), { input });
  const runc = (await onHost("command -v runc")).stdout.trim();
  const wrapper = `#!/bin/sh\ncase "$*" in *" create "*) ${command};; esac\nexec ${runc} "$@"\n`;
  // /run/bin is private to the lab host, and comes first in the engine's PATH.
  await onHost("cat >/run/bin/runc; chmod +x /run/bin/runc", wrapper);
  // Only w2 has no replica of `rr` now, so the scheduler tries that node first.
  crash(testbed, "solo", "rr");
}

export async function flap({ lab, signal }: Testbed, host: string): Promise<void> {
  for (let round = 0; round < 5; round += 1) {
    await lab.cut(host);
    await wait(6_000, signal);
    await lab.heal(host);
    await wait(8_000, signal);
  }
}

export async function loseQuorum({ lab, leader, follower }: Testbed): Promise<void> {
  await Promise.all([lab.kill(leader), lab.kill(follower)]);
}

/**
 * Blocks every flush of the leader's daemon. A frozen file system would be closer to a hung disk, but an interrupted
 * benchmark would then leave processes that cannot be killed.
 */
export async function hangLeaderDisk(testbed: Testbed): Promise<void> {
  const calls = "fsync,fdatasync";
  const flags = ["-f", "-o", "/dev/null", "-e", `trace=${calls}`, "-e", `inject=${calls}:delay_enter=600s`];
  const { stderr } = testbed.spawn(["strace", ...flags, "-p", String(testbed.findOrchestrator(testbed.leader))]);
  const message = String(await once(stderr, "data", { signal: testbed.signal }));
  if (!message.includes("attached")) throw new Error(`failed to delay the leader's flushes: ${message}`);
}

/** Adds to the round-trip time of a host's link. The delay runs in user space, because not every kernel has netem. */
export async function addLatency(testbed: Testbed, host: string, roundTripMs: number): Promise<void> {
  const { lab } = testbed;
  const { underlay, runDirectory } = getLabPaths(lab.name);
  const inUnderlay = ["nsenter", `--net=/run/netns/${underlay}`];
  const ip = (...lines: readonly string[]) =>
    run([...inUnderlay, "ip", "-batch", "-"], { input: `${lines.join("\n")}\n` });
  const hub = `${runDirectory}/delay`;
  await ip(
    "link add delayed up type bridge forward_delay 0",
    "tuntap add near mode tap",
    "tuntap add far mode tap",
    "link set near up master delayed",
    "link set far up master underlay",
  );
  testbed.spawn([...inUnderlay, "vde_switch", "--hub", "--tap", "near", "--sock", hub]);
  await until({ what: "vde_switch", timeoutMs: 20_000 }, async () => existsSync(`${hub}/ctl`));
  testbed.spawn([...inUnderlay, "wirefilter", "-v", `${hub}:tap://far`, "-d", String(roundTripMs / 2)]);
  await until({ what: "wirefilter", timeoutMs: 20_000 }, async () => {
    const { stdout } = await ip("link show near", "link show far");
    return !stdout.includes("NO-CARRIER");
  });
  await ip(`link set ${host} master delayed`);
  const { stdout } = await run(lab.wrapCommand("client", ["busybox", "ping", "-c", "2", lab.host(host).address]));
  if (!(Number(/max = ([\d.]+)/.exec(stdout)?.[1]) >= 0.95 * roundTripMs))
    throw new Error(`failed to delay the link of ${host}: ${stdout}`);
}
