import { defineConfig } from "vitest/config";
import { summaryReporters } from "../runner/reporters.ts";

/** Clusters on unusual underlay networks, each in a separate lab. */
export default defineConfig({
  test: {
    root: new URL("../../", import.meta.url).pathname,
    include: ["test/e2e/underlay/*.e2e.ts"],
    env: { SKEIN_LAB: process.env["SKEIN_LAB"] ?? "e2eunderlay" },
    fileParallelism: false,
    testTimeout: 180_000,
    hookTimeout: 240_000,
    reporters: ["verbose", ...summaryReporters()],
  },
});
