import { defineConfig } from "vitest/config";
import { summaryReporters } from "../runner/reporters.ts";
import { ownLabFiles, slowOwnLabFiles } from "./files.ts";
import { timeouts } from "./timeouts.ts";

/** Runs files that start their own lab, without the shared cluster of vitest.config.ts. suites.ts selects the files. */
export default defineConfig({
  test: {
    root: new URL("../../", import.meta.url).pathname,
    include: [...ownLabFiles, ...slowOwnLabFiles, "deploy/build/*.e2e.ts"],
    globalSetup: ["test/e2e/own-lab-setup.ts"],
    fileParallelism: false,
    ...timeouts,
    reporters: ["verbose", ...summaryReporters()],
  },
});
