import { buildDemoImages } from "../../deploy/images/build.ts";
import { setUp } from "../../deploy/setup/setup.ts";
import { run } from "../../deploy/tools/command.ts";
import { createStepPrinter } from "../../deploy/tools/steps.ts";
import { buildDebianPackage } from "./harness/debian-package.ts";

/*
 * Builds the files that the end-to-end suites share, so that two suites never build them concurrently: the demo images,
 * `dist/skein` and, with the argument `package`, the Debian package.
 */

const steps = createStepPrinter(process.stdout);
await setUp(steps);
await steps.step("demo images", buildDemoImages);
if (process.argv.includes("package")) await steps.step("Debian package", buildDebianPackage);
else await steps.step("build", () => run(["node", "deploy/build/main.ts"]));
