import { defineConfig } from "vitest/config";
import { summaryReporters } from "../runner/reporters.ts";
import { timeouts } from "./timeouts.ts";

/** Short cluster tests on several versions of Docker Engine. The files run one at a time in a shared lab. */
export default defineConfig({
  test: {
    root: new URL("../../", import.meta.url).pathname,
    include: ["test/e2e/newer-engine/*.e2e.ts"],
    env: { SKEIN_LAB: process.env["SKEIN_LAB"] ?? "e2enewer" },
    fileParallelism: false,
    ...timeouts,
    reporters: ["verbose", ...summaryReporters()],
  },
});
