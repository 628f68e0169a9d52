import { defineConfig } from "vitest/config";
import { summaryReporters } from "../runner/reporters.ts";

/** A cluster that begins with a former version, in a lab of its own. */
export default defineConfig({
  test: {
    root: new URL("../../", import.meta.url).pathname,
    include: ["test/e2e/upgrade/*.e2e.ts"],
    env: { SKEIN_LAB: process.env["SKEIN_LAB"] ?? "e2eupgrade" },
    testTimeout: 240_000,
    hookTimeout: 240_000,
    reporters: ["verbose", ...summaryReporters()],
  },
});
