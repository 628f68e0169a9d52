import { configDefaults, defineConfig } from "vitest/config";
import { summaryReporters } from "../runner/reporters.ts";
import { timeouts } from "./timeouts.ts";

/** Tests the worker on a real Docker Engine. */
export default defineConfig({
  test: {
    root: new URL("../../", import.meta.url).pathname,
    include: ["worker/**/*.e2e.ts"],
    globalSetup: ["test/e2e/worker-setup.ts"],
    fileParallelism: false,
    ...timeouts,
    reporters: [...configDefaults.reporters, ...summaryReporters()],
  },
});
