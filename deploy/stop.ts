import { rmSync } from "node:fs";
import { cacheDirectory } from "./images/cache.ts";
import { Lab } from "./lab/lab.ts";
import { findLeftovers, listLabs } from "./lab/leftovers.ts";
import { defaultLab } from "./lab/plan.ts";
import { createStepPrinter } from "./tools/steps.ts";

// `npm stop` removes everything that `npm start` has started. With --purge, it also removes the built images and the
// downloads.

async function stop(): Promise<void> {
  const lab = new Lab(defaultLab);
  if (findLeftovers(lab.name).length === 0) {
    console.log("Nothing is running.");
  } else {
    if (process.getuid?.() !== 0) throw new Error("The lab was started by root. Run the command again as root (sudo).");
    await createStepPrinter(process.stdout).step("lab down", async (reportProgress) => {
      await lab.down();
      reportProgress("removed all processes, mounts, namespaces, cgroups and files");
    });
  }
  if (process.argv.includes("--purge")) rmSync(cacheDirectory, { recursive: true, force: true });
  const otherLabs = listLabs();
  if (otherLabs.length > 0)
    console.log(
      `Other labs were not removed: ${otherLabs.join(", ")} (to remove a lab, run 'npm run lab -- --name NAME down')`,
    );
}

try {
  await stop();
} catch (error) {
  console.error(error instanceof Error ? error.message : String(error));
  process.exitCode = 1;
}
