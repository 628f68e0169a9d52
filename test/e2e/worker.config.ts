import { configDefaults, defineConfig } from "vitest/config";
import { summaryReporters } from "../runner/reporters.ts";

/** Tests of the worker on a real engine, whose socket SKEIN_ENGINE_SOCKET names, and of the npm packages on another. */
export default defineConfig({
  test: {
    root: new URL("../../", import.meta.url).pathname,
    include: ["worker/**/*.e2e.ts", "deploy/build/*.e2e.ts"],
    fileParallelism: false,
    testTimeout: 90_000,
    hookTimeout: 90_000,
    reporters: [...configDefaults.reporters, ...summaryReporters()],
  },
});
