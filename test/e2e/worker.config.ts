import { configDefaults, defineConfig } from "vitest/config";
import { summaryReporters } from "../runner/reporters.ts";

/** Tests the worker on a real Docker Engine. */
export default defineConfig({
  test: {
    root: new URL("../../", import.meta.url).pathname,
    include: ["worker/**/*.e2e.ts"],
    globalSetup: ["test/e2e/worker-setup.ts"],
    fileParallelism: false,
    testTimeout: 90_000,
    hookTimeout: 90_000,
    reporters: [...configDefaults.reporters, ...summaryReporters()],
  },
});
