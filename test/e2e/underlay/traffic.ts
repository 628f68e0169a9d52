import { expect } from "vitest";
import { buildDemoImages } from "../../../deploy/images/build.ts";
import type { UpOptions } from "../../../deploy/lab/lab.ts";
import { formatHostPort, getLabPaths } from "../../../deploy/lab/plan.ts";
import { run } from "../../../deploy/tools/command.ts";
import { silentSteps } from "../../../deploy/tools/steps.ts";
import { docker, engine, eventually, lab, splitLines } from "../harness/cluster.ts";

/*
 * Helpers for MTU tests. They create services that send multi-packet responses, and make the underlay network drop
 * large packets.
 */

const fileBytes = 200_000;
export const polling = { timeout: 90_000, interval: 250 } as const;

export async function freshLab(size: Pick<UpOptions, "managers" | "workers" | "ipv6Only">): Promise<void> {
  const images = (await silentSteps.step("demo images", buildDemoImages)).filter(({ name }) =>
    name.startsWith("busybox"),
  );
  await lab.down();
  await lab.up({ ...size, agents: true, images });
  // Disable segmentation offload. With offload, many TCP segments would cross the lab's links as a single packet.
  for (const { name } of lab.hosts) await onHost(name, "ip link set eth0 gso_max_segs 1");
}

export async function onHost(host: string, line: string): Promise<string> {
  return (await run(lab.wrapCommand(host, ["sh", "-ec", line]))).stdout.trim();
}

export async function onSwitch(...args: readonly string[]): Promise<void> {
  await run(["ip", "netns", "exec", getLabPaths(lab.name).underlay, ...args]);
}

/** Makes the lab's switch drop packets larger than `mtu` between two hosts, without sending an ICMP error. */
export async function limitPathMtu(item: string, other: string, mtu: number): Promise<void> {
  const rule = `iifname { ${item}, ${other} } oifname { ${item}, ${other} } meta length > ${mtu} drop`;
  const table = "table bridge narrow";
  await onSwitch(
    "nft",
    `add ${table}; delete ${table}; ${table} { chain c { type filter hook forward priority 0; ${rule}; }; }`,
  );
}

/**
 * Adds and deletes a route, which makes the node probe its path MTUs immediately. Otherwise the next probe could take
 * up to a minute.
 */
export async function triggerMtuProbe(host: string): Promise<void> {
  await onHost(host, "ip route add blackhole 192.0.2.1; ip route delete 192.0.2.1");
}

/** Starts a web server on the given host, with the pages /file and /cgi-bin/client. */
export async function serve(name: string, host: string, ...flags: readonly string[]): Promise<void> {
  const server = `mkdir -p /w/cgi-bin; cd /w; yes | head -c ${fileBytes} >file
    printf '#!/bin/sh\\necho; echo $REMOTE_ADDR' >cgi-bin/client; chmod +x cgi-bin/client; exec httpd -f -p 80`;
  const place = ["--name", name, "--constraint", `node.hostname==${host}`, "--no-resolve-image"];
  await docker("m1", "service", "create", "-d", ...place, ...flags, "busybox", "sh", "-c", server);
  await getContainer(name, host);
}

export function getContainer(service: string, host: string): Promise<string> {
  const filter = `label=com.docker.swarm.service.name=${service}`;
  return eventually(
    `${service} on ${host}`,
    async () => splitLines(await engine(host, "ps", "-q", "--filter", filter))[0],
  );
}

export async function inTask(service: string, host: string, line: string): Promise<string> {
  return engine(host, "exec", await getContainer(service, host), "sh", "-c", line);
}

/** Waits until the task's interfaces have these MTUs, in ascending order. */
export async function expectMtus(service: string, host: string, ...mtus: readonly number[]): Promise<void> {
  await expect
    .poll(() => inTask(service, host, "cat /sys/class/net/eth*/mtu | sort -n"), polling)
    .toBe(mtus.join("\n"));
}

/**
 * Waits until a task can download the whole file from another service. Also checks that a fragmented ping gets a reply.
 */
export async function expectServiceReachable(service: string, host: string, target: string): Promise<void> {
  const line = `ping -c 1 -W 2 -s 20000 tasks.${target} >/dev/null && timeout 5 wget -qO- http://${target}/file | wc -c`;
  await expect.poll(() => inTask(service, host, line), polling).toBe(`${fileBytes}`);
}

/** Waits until the client can download the whole file from a published port on the node. */
export async function expectPublished(host: string, port: number): Promise<void> {
  const line = `curl -gs -m 5 http://${formatHostPort(lab.host(host), port)}/file | wc -c`;
  await expect.poll(() => onHost("client", line), polling).toBe(`${fileBytes}`);
}
