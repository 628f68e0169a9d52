import { configDefaults, defineConfig } from "vitest/config";
import { summaryReporters } from "./test/runner/reporters.ts";

export default defineConfig({
  test: {
    include: ["**/*.test.ts"],
    exclude: ["**/node_modules/**", "test/e2e/**", ".cache/**"],
    testTimeout: 30_000,
    reporters: [...configDefaults.reporters, ...summaryReporters()],
  },
});
