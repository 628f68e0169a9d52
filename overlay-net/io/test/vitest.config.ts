import { configDefaults, defineConfig } from "vitest/config";
import { timeouts } from "../../../test/e2e/timeouts.ts";
import { summaryReporters } from "../../../test/runner/reporters.ts";

/** Data plane tests with real engines. Run as root: `npx vitest run --config overlay-net/io/test/vitest.config.ts`. */
export default defineConfig({
  test: {
    root: new URL("../../../", import.meta.url).pathname,
    include: ["overlay-net/io/*.e2e.ts"],
    fileParallelism: false,
    ...timeouts,
    reporters: [...configDefaults.reporters, ...summaryReporters()],
  },
});
