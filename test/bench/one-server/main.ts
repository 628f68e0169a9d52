import { cpSync } from "node:fs";
import { getErrorMessage } from "../../../base/error.ts";
import { cacheDirectory } from "../../../deploy/images/cache.ts";
import { requirements } from "../../../deploy/setup/requirements.ts";
import type { Steps } from "../../../deploy/tools/steps.ts";
import { formatTable } from "../../../deploy/tools/table.ts";
import { prepareShopImages } from "../../docs/shop-images.ts";
import { lab } from "../../e2e/harness/cluster.ts";
import type { Case } from "./cases.ts";
import { columns, formatResult, limitMs, type Result } from "./result.ts";
import { Server } from "./server.ts";
import { deployShops, timeFirstOrder, waitForShops } from "./shops.ts";

/* Compares the recovery of a single server with that of plain containers. docs/internals/benchmarks.md has the method. */

export const oneServerRequirements = [
  requirements.curl,
  requirements.faketime,
  requirements.haproxy,
  requirements.restic,
];

/** Prints each result as soon as it is known, and a table at the end. Returns false if a case could not be measured. */
export async function runOneServer(cases: readonly Case[], steps: Steps): Promise<boolean> {
  const server = await startServer(steps);
  const rows: (readonly string[])[] = [];
  let isComplete = true;
  for (const each of cases) {
    try {
      const cells = formatResult(await steps.step(each.name, () => measure(server, each)));
      console.log(`    ${cells.map((cell, index) => `${columns[index + 1]}: ${cell}`).join("; ")}`);
      rows.push([each.name, ...cells]);
    } catch (error) {
      console.log(`    ${getErrorMessage(error)}`);
      rows.push([each.name, "not measured"]);
      isComplete = false;
    }
  }
  const log = `${cacheDirectory}/one-server-skeind.log`;
  cpSync(lab.host("m1").skeinLog, log);
  console.log(`\n${formatTable([columns, ...rows])}\n\nThe log of skeind is in ${log}.`);
  return isComplete;
}

async function startServer(steps: Steps): Promise<Server> {
  const imageScript = await steps.step("shop images", prepareShopImages);
  const server = await steps.step("server", async () => {
    const size = { managers: 1, workers: 0, images: [] };
    await lab.up({ ...size, agents: false });
    const created = new Server(lab);
    await created.formatDisk();
    await created.cutPower();
    await created.powerOn();
    await lab.up({ ...size, agents: true });
    await created.sh(imageScript);
    return created;
  });
  await steps.step("shops", () => deployShops(server));
  return server;
}

async function measure(server: Server, { inject, recover, cleanUp }: Case): Promise<Result> {
  await waitForShops(lab, server, limitMs).catch(async (error: unknown) => {
    console.log(`    ${getErrorMessage(error)}; rebooting the server`);
    await server.cutPower();
    await server.powerOn();
    await server.startDaemons();
    await waitForShops(lab, server, limitMs);
  });
  try {
    await inject(server);
    const [plainMs, skeinMs] = await Promise.all([
      timeFirstOrder(lab, server, "plain", limitMs),
      timeFirstOrder(lab, server, "skein", limitMs),
      recover?.(server),
    ]);
    return { plainMs, skeinMs };
  } finally {
    await cleanUp?.(server);
  }
}
