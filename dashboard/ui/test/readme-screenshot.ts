import { cpSync } from "node:fs";
import { run } from "../../../deploy/tools/command.ts";

/* Regenerates the screenshots of the dashboard guide. Run `node dashboard/ui/test/readme-screenshot.ts` in the repository's root. */

const views = {
  overview: "shop-overview",
  "stack-history": "deploy-stack-history",
  failover: "standby-failover-dialog",
};

await run([process.execPath, `${import.meta.dirname}/screenshots.ts`, "--only", Object.values(views).join(",")]);
for (const [name, view] of Object.entries(views))
  cpSync(`dist/screenshots/${view}-wide-light.png`, `docs/images/${name}.png`);
