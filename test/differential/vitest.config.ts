import { defineConfig } from "vitest/config";
import { summaryReporters } from "../runner/reporters.ts";

export default defineConfig({
  test: {
    root: new URL("../../", import.meta.url).pathname,
    include: ["test/differential/*.e2e.ts"],
    hookTimeout: 240_000,
    reporters: ["verbose", ...summaryReporters()],
  },
});
