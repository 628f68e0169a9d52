import { buildDemoImages } from "../../deploy/images/build.ts";
import { setUp } from "../../deploy/setup/setup.ts";
import { run } from "../../deploy/tools/command.ts";
import { createStepPrinter } from "../../deploy/tools/steps.ts";
import { buildDebianPackage } from "./harness/debian-package.ts";

/*
 * Builds the shared inputs of the end-to-end suites in advance, so that two suites never build them concurrently. These
 * inputs are the demo images and `dist/skein`. With the argument `package`, this script also builds the Debian package.
 */

const steps = createStepPrinter(process.stdout);
await setUp(steps);
await steps.step("demo images", buildDemoImages);
if (process.argv.includes("package")) await steps.step("Debian package", buildDebianPackage);
else await steps.step("build", () => run(["node", "deploy/build/main.ts"]));
