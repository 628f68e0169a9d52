import { buildDemoImages } from "../../deploy/images/build.ts";
import { attach } from "../../deploy/tools/command.ts";
import { lab, labName, root } from "./harness/cluster.ts";

/**
 * Starts the lab with `npm start`, as a new user would, and stops the lab after the last test file. With
 * SKEIN_E2E_EMPTY=1, the cluster starts without the demo stack.
 */
export async function setup(): Promise<() => Promise<void>> {
  process.env["SKEIN_LAB"] = labName; // Set SKEIN_LAB, so that all commands in the tests use this lab.
  const keep = process.env["SKEIN_E2E_KEEP"] === "1";
  if (!keep) await runScript("stop");
  if (process.env["SKEIN_E2E_EMPTY"] === "1") {
    await lab.up({ managers: 3, workers: 2, agents: true, images: await buildDemoImages(() => undefined) });
  } else await runScript("start");
  return async () => {
    if (!keep) await runScript("stop");
  };
}

async function runScript(command: string): Promise<void> {
  const code = await attach(["sh", `${root}/deploy/run`, command]);
  if (code !== 0) throw new Error(`npm ${command}: exit code ${code}`);
}
