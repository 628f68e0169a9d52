import { lookup } from "node:dns/promises";
import { networkInterfaces } from "node:os";
import { abortable } from "../../../base/io/abortable.ts";
import type { Destination, ProbeResult } from "../../../model/doctor.ts";
import { isIpv4 } from "../../../model/ip-address.ts";
import { attempt, connectTo, countAddresses } from "./probes.ts";

const lookupMs = 10_000;

/**
 * Tests the node's nameservers, and the way outside from `namespace`: to the user's target, or else to a nameserver that answers the node.
 * Nobody else is contacted.
 */
export async function probeOutside(
  nameservers: readonly string[],
  target: Destination | undefined,
  namespace: string,
): Promise<readonly ProbeResult[]> {
  const asked = await Promise.all(
    nameservers.map((subject) => attempt({ kind: "nameserver", subject }, () => countAddresses("", subject))),
  );
  if (target !== undefined) return [...asked, await probeTarget(target, namespace)];
  const subject = asked.find((one) => one.failure === undefined && isElsewhere(one.subject))?.subject;
  if (subject === undefined) return asked;
  return [...asked, await attempt({ kind: "taskEgress", subject }, () => countAddresses("", subject, namespace))];
}

async function probeTarget({ host: name, port }: Destination, namespace: string): Promise<ProbeResult> {
  const subject = `${name}:${port}`;
  let host = name;
  const own = await attempt({ kind: "hostEgress", subject }, async () => {
    host = (await abortable(lookup(name, 4), AbortSignal.timeout(lookupMs))).address;
    await connectTo({ host, port });
  });
  return own.failure === undefined
    ? await attempt({ kind: "taskEgress", subject }, () => connectTo({ host, port }, namespace))
    : own;
}

function isElsewhere(address: string): boolean {
  const isOwn = Object.values(networkInterfaces()).some((rows) => rows?.some((row) => row.address === address));
  return isIpv4(address) && !address.startsWith("127.") && !isOwn;
}
