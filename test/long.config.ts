import { defineConfig } from "vitest/config";
import { summaryReporters } from "./runner/reporters.ts";

/**
 * Runs the `*.long.ts` files for `npm run test:long`. The files run one at a time, because they measure time and
 * memory, or start labs and VMs.
 */
export default defineConfig({
  test: {
    root: new URL("../", import.meta.url).pathname,
    include: ["**/*.long.ts"],
    exclude: ["**/node_modules/**", ".cache/**"],
    fileParallelism: false,
    testTimeout: 900_000,
    hookTimeout: 600_000,
    reporters: ["verbose", ...summaryReporters()],
  },
});
