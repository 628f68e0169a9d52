import { configDefaults, defineConfig } from "vitest/config";
import type { ProjectConfig } from "vitest/node";
import { summaryReporters } from "./test/runner/reporters.ts";
import { type Project, unitFiles } from "./test/runner/unit-files.ts";

// Without root, nodes keep their keys in this directory. Only login sessions already have the variable.
if (process.getuid?.() !== 0) process.env["XDG_RUNTIME_DIR"] ??= `/dev/shm/skein-tests-${process.getuid?.()}`;

// The timeouts only end tests that hang. They are generous because files run in parallel.
const timeouts = { testTimeout: 240_000, hookTimeout: 240_000, expect: { poll: { timeout: 60_000 } } };
// Node.js imports the sources itself, as in production. Vite's module runner needs about a third more CPU time.
const native = { ...timeouts, experimental: { viteModuleRunner: false, nodeLoader: false } };
const shared = { ...native, isolate: false };
// Synchronous tests keep a core busy, so they run before the tests that depend on the real clock.
const first = { maxWorkers: 2, sequence: { groupOrder: 1 } };
// The other tests mostly wait. More than four of them overload two cores, and elections time out.
const second = { maxWorkers: 4, sequence: { groupOrder: 2 } };

const settings: Record<Project, ProjectConfig> = {
  sync: { ...shared, ...first },
  simulation: { ...shared, ...first },
  component: { ...shared, ...first },
  workflow: { ...shared, ...second },
  isolated: { ...native, ...second },
  integration: { ...shared, ...second },
  "isolated-integration": { ...native, ...second },
  mocked: { ...timeouts, ...second },
  slow: { ...native, ...second },
};

export default defineConfig({
  test: {
    reporters: [...configDefaults.reporters, ...summaryReporters()],
    projects: Object.entries(unitFiles()).map(([name, include]) => ({
      test: { name, include, ...settings[name as Project] }, // The cast restores the type of the keys.
    })),
  },
});
