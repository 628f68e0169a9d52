import { defineConfig } from "vitest/config";
import { summaryReporters } from "./runner/reporters.ts";

/** The `*.long.ts` files of `npm run test:long`. They measure time and memory, or start labs and VMs, so they run one at a time. */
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
