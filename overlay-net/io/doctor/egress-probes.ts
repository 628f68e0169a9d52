import { lookup } from "node:dns/promises";
import { assertPresent } from "../../../base/assert.ts";
import { abortable } from "../../../base/io/abortable.ts";
import { type IpFamily, isIpAddress, isIpv4, isIpv6 } from "../../../base/ip/address.ts";
import type { Destination, ProbeResult } from "../../../model/network/doctor.ts";
import { joinHostPort } from "../../../model/network/host-port.ts";
import { type Interfaces, listInterfaces } from "../kernel/interfaces.ts";
import { connectTo, countAddresses, runProbe } from "./probes.ts";

const lookupTimeoutMs = 10_000;

/**
 * Probes the node's nameservers, and then tests outbound connectivity from `namespace`. The test connects to the target
 * that the user specified, or to a working nameserver if there is no target. No other host is contacted. `family` is
 * the node's IP family.
 */
export async function probeEgress(
  nameservers: readonly string[],
  target: Destination | undefined,
  namespace: string,
  family: IpFamily,
): Promise<readonly ProbeResult[]> {
  const nameserverResults = await Promise.all(
    nameservers.map((subject) => runProbe({ kind: "nameserver", subject }, () => countAddresses("", subject))),
  );
  if (target !== undefined) return [...nameserverResults, await probeTarget(target, namespace, family)];
  const interfaces = await listInterfaces();
  const subject = nameserverResults.find(
    (result) => result.failure === undefined && isRemoteAddress(interfaces, result.subject),
  )?.subject;
  if (subject === undefined) return nameserverResults;
  return [
    ...nameserverResults,
    await runProbe({ kind: "taskEgress", subject }, () => countAddresses("", subject, namespace)),
  ];
}

async function probeTarget(target: Destination, namespace: string, family: IpFamily): Promise<ProbeResult> {
  const { host: name, port } = target;
  const subject = joinHostPort(name, port);
  let host = name;
  const ipv4Probe = isIpv6(name)
    ? undefined
    : runProbe({ kind: "hostEgress", subject }, async () => {
        host = await resolveAddress(name, 4);
        await connectTo({ host, port });
      });
  // Also probe IPv6, because an IPv6 node may have no IPv4 connectivity. Both probes run in parallel to stay within the
  // leader's timeout.
  const ipv6Probe =
    isIpv6(name) || (family === 6 && !isIpv4(name))
      ? runProbe({ kind: "hostEgress", subject }, async () => connectTo({ host: await resolveAddress(name, 6), port }))
      : undefined;
  const [ipv4Result, ipv6Result] = await Promise.all([ipv4Probe, ipv6Probe]);
  if (ipv4Result !== undefined && ipv4Result.failure === undefined)
    return await runProbe({ kind: "taskEgress", subject }, () => connectTo({ host, port }, namespace));
  if (ipv6Result !== undefined && ipv6Result.failure === undefined)
    return { kind: "ipv6Egress", subject, failure: ipv4Result?.failure ?? "no address" };
  return assertPresent(ipv6Result ?? ipv4Result, "a probe result for IPv4 or IPv6");
}

async function resolveAddress(name: string, family: IpFamily): Promise<string> {
  return isIpAddress(name)
    ? name
    : (await abortable(lookup(name, family), AbortSignal.timeout(lookupTimeoutMs))).address;
}

function isRemoteAddress(interfaces: Interfaces, address: string): boolean {
  const isHostAddress = Object.values(interfaces).some((rows) => rows?.some((row) => row.address === address));
  return isIpv4(address) && !address.startsWith("127.") && !isHostAddress;
}
