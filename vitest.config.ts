import { configDefaults, defineConfig } from "vitest/config";
import { summaryReporters } from "./test/runner/reporters.ts";
import { unitFiles } from "./test/runner/unit-files.ts";

// Without root, nodes keep their keys in this directory. Only login sessions already have the variable.
if (process.getuid?.() !== 0) process.env["XDG_RUNTIME_DIR"] ??= `/dev/shm/skein-tests-${process.getuid?.()}`;

const files = unitFiles();
// The timeouts only end tests that hang. They are generous because files run in parallel.
const timeouts = { testTimeout: 240_000, hookTimeout: 240_000, expect: { poll: { timeout: 60_000 } } };
// Node.js imports the sources itself, as in production. Vite's module runner needs about a third more CPU time.
const native = { ...timeouts, experimental: { viteModuleRunner: false, nodeLoader: false } };
// Synchronous tests keep a core busy, so they run before the tests that depend on the real clock.
const first = { maxWorkers: 2, sequence: { groupOrder: 1 } };
// The other tests mostly wait. More than three of them overload two cores, and elections time out.
const second = { maxWorkers: 3, sequence: { groupOrder: 2 } };

export default defineConfig({
  test: {
    reporters: [...configDefaults.reporters, ...summaryReporters()],
    projects: [
      { test: { name: "sync", include: files.sync, isolate: false, ...native, ...first } },
      { test: { name: "component", include: files.component, isolate: false, ...native, ...second } },
      { test: { name: "isolated", include: files.isolated, ...native, ...second } },
      { test: { name: "integration", include: files.integration, ...native, ...second } },
      { test: { name: "mocked", include: files.mocked, ...timeouts, ...second } },
      { test: { name: "slow", include: files.slow, ...native, ...second } },
    ],
  },
});
