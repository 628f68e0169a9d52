import { demoImages } from "../../deploy/images/build.ts";
import { setUp } from "../../deploy/setup/setup.ts";
import { printedSteps } from "../../deploy/tools/steps.ts";
import { buildDebianPackage } from "./debian-package.ts";

/*
 * Builds the files that the end-to-end suites share, because two suites must not build them at the same time: the demo
 * images, and the Debian package with `dist/skein`.
 */

const steps = printedSteps(process.stdout);
await setUp(steps);
await steps.step("demo images", demoImages);
await steps.step("Debian package", buildDebianPackage);
