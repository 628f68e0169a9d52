import { configDefaults, defineConfig } from "vitest/config";
import { FailureReporter } from "./test/failures/reporter.ts";

export default defineConfig({
  test: {
    include: ["**/*.test.ts"],
    exclude: ["**/node_modules/**", "test/e2e/**", ".cache/**"],
    testTimeout: 30_000,
    reporters: [...configDefaults.reporters, new FailureReporter()],
  },
});
