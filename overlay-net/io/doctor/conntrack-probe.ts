import { readFileSync } from "node:fs";
import type { ProbeResult } from "../../../model/network/doctor.ts";

const usageWarningRatio = 0.8;

/** Checks how full the host's connection tracking table is. Every connection through a published port needs an entry. */
export function probeConntrackTable(directory = "/proc/sys/net/netfilter"): ProbeResult {
  const read = (name: string): number => Number(readFileSync(`${directory}/nf_conntrack_${name}`, "utf8"));
  const [count, limit] = [read("count"), read("max")];
  const result = { kind: "conntrackTable", subject: "net.netfilter.nf_conntrack_max" } as const;
  if (limit === 0 || count < limit * usageWarningRatio) return result; // 0 means no limit.
  return { ...result, failure: `is ${limit}, and ${count} entries are in use; a full table drops new connections` };
}
