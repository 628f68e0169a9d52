import { cpSync, rmSync } from "node:fs";
import { getErrorMessage } from "../../../base/error.ts";
import { cacheDirectory } from "../../../deploy/images/cache.ts";
import { requirements } from "../../../deploy/setup/requirements.ts";
import type { Steps } from "../../../deploy/tools/steps.ts";
import { formatTable } from "../../../deploy/tools/table.ts";
import { Shop, servers } from "../../e2e/databases/patroni/shop.ts";
import { labName } from "../../e2e/harness/cluster.ts";
import type { Case, DiskShop } from "./cases.ts";
import { DiskLab } from "./disk-lab.ts";
import { findPauses, formatPauses, formatRecovery } from "./writes.ts";

/* Measures the shop's replicated database under faults and planned changes. docs/internals/benchmarks.md has the method. */

export const databaseRequirements = [
  requirements.faketime,
  requirements.haproxy,
  requirements.postgresql,
  requirements.restic,
];

const columns = ["case", "SQL pauses", "HTTPS pauses", "steady after", "lost orders"];
const writers = ["https", ...servers];
/** The time after a recovery in which a second pause would still be counted. */
const aftermathMs = 3_000;

/** Prints each result as soon as it is known, and a table at the end. Returns false if a case failed or lost an order. */
export async function runDatabase(cases: readonly Case[], steps: Steps): Promise<boolean> {
  const lab = new DiskLab(labName);
  const shop = new Shop(lab);
  await steps.step("servers", () => shop.prepare());
  const logs = `${cacheDirectory}/database-logs`;
  try {
    await steps.step("shop", () => shop.deploy());
    await shop.startHttpsWriter();
    return await measureAll(shop, cases, steps);
  } finally {
    shop.stopHttpsWriter();
    rmSync(logs, { recursive: true, force: true });
    cpSync(`${shop.directory}/logs`, logs, { recursive: true });
    for (const host of servers) cpSync(lab.host(host).skeinLog, `${logs}/skeind-${host}.log`);
    console.log(`The logs of the writers and of skeind are in ${logs}.`);
  }
}

async function measureAll(shop: DiskShop, cases: readonly Case[], steps: Steps): Promise<boolean> {
  const rows: (readonly string[])[] = [];
  for (const each of cases) {
    const cells = await steps
      .step(each.name, () => measure(shop, each))
      .catch((error: unknown) => [`failed: ${getErrorMessage(error)}`]);
    console.log(`    ${cells.join("; ")}`);
    rows.push([each.name, ...cells]);
    // The later cases need a complete set.
    if (cells.length === 1) break;
  }
  console.log(`\n${formatTable([columns, ...rows])}\n`);
  return rows.every((row) => row.at(-1)?.startsWith("0 of "));
}

async function measure(shop: DiskShop, { prepare, inject, repair }: Case): Promise<readonly string[]> {
  await shop.waitUntilComplete();
  await shop.waitForWrites(writers, Date.now());
  const primary = await shop.findServer("leader");
  await prepare?.(shop, primary);
  const from = Date.now();
  const affected = await inject(shop, primary);
  const repairedAt = Date.now();
  await repair?.(shop, affected);
  await shop.waitUntilComplete();
  await shop.waitForWrites(writers, Date.now() + aftermathMs);
  const to = Date.now();
  const describe = (names: readonly string[]): string =>
    formatPauses(names.map((name) => findPauses(shop.readWrites(name), from, to)));
  const { total, lost } = await shop.findLostOrders();
  const survivors = servers.filter((name) => !affected.includes(name));
  const recovery = formatRecovery(
    ["https", ...survivors].map((name) => shop.readWrites(name)),
    from,
    repairedAt,
  );
  return [describe(survivors), describe(["https"]), recovery, `${lost.length} of ${total}`];
}
