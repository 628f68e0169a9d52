import { defineConfig } from "vitest/config";
import { timeouts } from "../e2e/timeouts.ts";
import { summaryReporters } from "../runner/reporters.ts";

export default defineConfig({
  test: {
    root: new URL("../../", import.meta.url).pathname,
    include: ["test/differential/*.e2e.ts"],
    ...timeouts,
    reporters: ["verbose", ...summaryReporters()],
  },
});
