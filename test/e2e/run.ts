import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { messageOf } from "../../base/error.ts";
import { demoImages } from "../../deploy/images/build.ts";
import { startEngines } from "../../deploy/lab/lab.ts";
import { newerEngine } from "../../deploy/setup/newer-engine.ts";
import { setUp } from "../../deploy/setup/setup.ts";
import { printedSteps } from "../../deploy/tools/steps.ts";
import { formerCommit, formerSkeind, hasFormerCommit } from "./upgrade/former-version.ts";

/*
 * The end-to-end tests: first the parts that need only a bare engine (the contract of the container port, the worker,
 * the data path), then clusters in labs of their own, and the whole cluster. Arguments choose files of the whole
 * cluster (01-services, -t "…"); the other parts are left out then.
 */

const root = fileURLToPath(new URL("../../", import.meta.url));
const chosen = process.argv.slice(2);
const parts = {
  ...(chosen.length === 0 && {
    "the worker on a bare engine": worker,
    "the data path": dataPath,
    "a newer engine": () => withFetched("Debian 13's engine", newerEngine, "test/e2e/newer.config.ts"),
    "an upgrade": upgrade,
    "IPv6 and MTUs between nodes": () => vitest(["--config", "test/e2e/underlay.config.ts"], {}),
  }),
  "the whole cluster": cluster,
};
const failed: string[] = [];
let untried = "";
for (const [name, run] of Object.entries(parts)) if ((await run()) !== 0) failed.push(name);
// Printed last, because the output of a part that failed may be far above.
for (const name of failed) process.stdout.write(`end to end: ${name} failed\n`);
process.stdout.write(untried);
process.exit(failed.length === 0 ? 0 : 1);

async function worker(): Promise<number> {
  const steps = printedSteps(process.stdout);
  await setUp(steps);
  const images = await steps.step("demo images", demoImages);
  const lab = await startEngines("e2eengine", 1, images);
  try {
    const socket = lab.host("w1").engineSocket;
    return vitest(["--config", "test/e2e/worker.config.ts"], { SKEIN_ENGINE_SOCKET: socket });
  } finally {
    await lab.down();
  }
}

function dataPath(): number {
  return vitest(["--config", "overlay-net/io/test/vitest.config.ts"], {});
}

async function upgrade(): Promise<number> {
  const what = `version ${formerCommit}`;
  if (await hasFormerCommit()) return withFetched(what, formerSkeind, "test/e2e/upgrade.config.ts");
  untried += `end to end: nothing was tried with ${what}, which this clone lacks: git fetch --unshallow\n`;
  return 0;
}

/** Runs a suite that needs other programs than this repository's. Only CI fails if they cannot be had. */
async function withFetched(what: string, fetch: () => Promise<unknown>, config: string): Promise<number> {
  try {
    await printedSteps(process.stdout).step(what, () => fetch());
  } catch (error) {
    untried += `end to end: nothing was tried with ${what}, which cannot be fetched: ${messageOf(error)}\n`;
    return process.env["CI"] === "true" ? 1 : 0;
  }
  return vitest(["--config", config], {});
}

function cluster(): number {
  return vitest(["--config", "test/e2e/vitest.config.ts", ...chosen], {});
}

function vitest(words: readonly string[], more: Readonly<Record<string, string>>): number {
  const env = { ...process.env, ...more };
  return spawnSync("vitest", ["run", ...words], { cwd: root, stdio: "inherit", env }).status ?? 1;
}
