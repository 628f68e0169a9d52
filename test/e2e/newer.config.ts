import { defineConfig } from "vitest/config";
import { summaryReporters } from "../runner/reporters.ts";

/** A short test of a cluster on a newer engine than the machine's, in a lab of its own. */
export default defineConfig({
  test: {
    root: new URL("../../", import.meta.url).pathname,
    include: ["test/e2e/newer-engine/*.e2e.ts"],
    env: { SKEIN_LAB: process.env["SKEIN_LAB"] ?? "e2enewer" },
    testTimeout: 120_000,
    hookTimeout: 180_000,
    reporters: ["verbose", ...summaryReporters()],
  },
});
