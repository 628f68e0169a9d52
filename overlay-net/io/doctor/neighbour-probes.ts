import type { ProbeResult } from "../../../model/network/doctor.ts";
import { run } from "../command.ts";

/**
 * The minimum acceptable value of gc_thresh3, the neighbour table's size limit. This value is enough for a node that
 * runs the maximum number of tasks, if each task needs neighbour entries for 30 other tasks.
 */
const minTableLimit = 8_192;
const familyNames: Readonly<Record<string, string>> = { inet: "ipv4", inet6: "ipv6" };

/**
 * An entry in the output of `ip -json -statistics ntable show`. Only the entry for the whole table has `thresh3` and
 * `table_fulls`.
 */
interface NeighbourTable {
  readonly family: string;
  readonly thresh3?: number;
  readonly table_fulls?: number;
}

/**
 * Checks the limits of the kernel's neighbour tables. Uses netlink, because /proc/sys shows these limits only in the
 * initial network namespace.
 */
export async function probeNeighbourTables(): Promise<readonly ProbeResult[]> {
  try {
    return checkNeighbourTables(await run(["ip", "-json", "-statistics", "ntable", "show"]));
  } catch (error) {
    return [
      { kind: "neighbourTable", subject: "gc_thresh3", failure: `cannot be read: ${String(error).slice(0, 200)}` },
    ];
  }
}

export function checkNeighbourTables(json: string): readonly ProbeResult[] {
  const tables = JSON.parse(json) as readonly NeighbourTable[]; // The cast reflects the JSON output format of iproute2.
  return tables.flatMap(({ family, thresh3, table_fulls: overflows = 0 }): readonly ProbeResult[] => {
    if (thresh3 === undefined || familyNames[family] === undefined) return [];
    const result = { kind: "neighbourTable", subject: `net.${familyNames[family]}.neigh.default.gc_thresh3` } as const;
    if (thresh3 >= minTableLimit) return [result];
    const effect =
      overflows > 0 ? `the table has overflowed ${overflows} times since boot` : "a full table drops packets";
    return [{ ...result, failure: `is ${thresh3} (shared by all containers), and ${effect}` }];
  });
}
