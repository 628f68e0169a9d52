import { lookup } from "node:dns/promises";
import { networkInterfaces } from "node:os";
import { assertPresent } from "../../../base/assert.ts";
import { abortable } from "../../../base/io/abortable.ts";
import { type IpFamily, isIpAddress, isIpv4, isIpv6 } from "../../../base/ip/address.ts";
import type { Destination, ProbeResult } from "../../../model/network/doctor.ts";
import { joinHostPort } from "../../../model/network/host-port.ts";
import { attempt, connectTo, countAddresses } from "./probes.ts";

const lookupMs = 10_000;

/**
 * Probes the node's nameservers, and tests egress from `namespace` to the user's target or else to a working
 * nameserver. No other host is contacted. `family` is the node's address family.
 */
export async function probeOutside(
  nameservers: readonly string[],
  target: Destination | undefined,
  namespace: string,
  family: IpFamily,
): Promise<readonly ProbeResult[]> {
  const asked = await Promise.all(
    nameservers.map((subject) => attempt({ kind: "nameserver", subject }, () => countAddresses("", subject))),
  );
  if (target !== undefined) return [...asked, await probeTarget(target, namespace, family)];
  const subject = asked.find((one) => one.failure === undefined && isElsewhere(one.subject))?.subject;
  if (subject === undefined) return asked;
  return [...asked, await attempt({ kind: "taskEgress", subject }, () => countAddresses("", subject, namespace))];
}

async function probeTarget(target: Destination, namespace: string, family: IpFamily): Promise<ProbeResult> {
  const { host: name, port } = target;
  const subject = joinHostPort(name, port);
  let host = name;
  const overIpv4 = isIpv6(name)
    ? undefined
    : attempt({ kind: "hostEgress", subject }, async () => {
        host = await addressOf(name, 4);
        await connectTo({ host, port });
      });
  // An IPv6 node may have no IPv4 connectivity. Both families are tried in parallel to stay within the leader's
  // timeout.
  const overIpv6 =
    isIpv6(name) || (family === 6 && !isIpv4(name))
      ? attempt({ kind: "hostEgress", subject }, async () => connectTo({ host: await addressOf(name, 6), port }))
      : undefined;
  const [four, six] = await Promise.all([overIpv4, overIpv6]);
  if (four !== undefined && four.failure === undefined)
    return await attempt({ kind: "taskEgress", subject }, () => connectTo({ host, port }, namespace));
  if (six !== undefined && six.failure === undefined)
    return { kind: "ipv6Egress", subject, failure: four?.failure ?? "no address" };
  return assertPresent(six ?? four, "a probe result for IPv4 or IPv6");
}

async function addressOf(name: string, family: IpFamily): Promise<string> {
  return isIpAddress(name) ? name : (await abortable(lookup(name, family), AbortSignal.timeout(lookupMs))).address;
}

function isElsewhere(address: string): boolean {
  const isOwn = Object.values(networkInterfaces()).some((rows) => rows?.some((row) => row.address === address));
  return isIpv4(address) && !address.startsWith("127.") && !isOwn;
}
