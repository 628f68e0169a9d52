import { defineConfig } from "vitest/config";
import { summaryReporters } from "../runner/reporters.ts";
import { timeouts } from "./timeouts.ts";

/** Tests a cluster that starts on an older version, in a separate lab. */
export default defineConfig({
  test: {
    root: new URL("../../", import.meta.url).pathname,
    include: ["test/e2e/upgrade/*.e2e.ts"],
    fileParallelism: false,
    env: { SKEIN_LAB: process.env["SKEIN_LAB"] ?? "e2eupgrade" },
    ...timeouts,
    reporters: ["verbose", ...summaryReporters()],
  },
});
