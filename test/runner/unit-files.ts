import { globSync, readFileSync } from "node:fs";
import { root } from "./step.ts";

/**
 * The vitest project of a `*.test.ts` file:
 * - `sync` files leave no timer, socket or stub behind, so they share a process and load each module once.
 * - `component` files are asynchronous, and test one part against fakes. They share processes too.
 * - `isolated` files are component tests that touch global state or import other test files. Each gets a process.
 * - `integration` files start clusters, processes or a browser, or use the kernel.
 * - `mocked` files replace modules, which needs Vite's module runner.
 * - `slow` files are integration tests that only `test:long` runs.
 */
type Project = "sync" | "component" | "isolated" | "integration" | "mocked" | "slow";

const integration =
  /^(daemon|node|deploy|raft|test|cli\/ssh|worker\/features\/backups)\/|(^|\/)io\/|docker-|ui\/test\/usage/;

/** These files are too slow for `npm test`, which must also finish in time on a slow CI host. */
const slowFiles: readonly string[] = [
  "daemon/garbage-collector.test.ts",
  "deploy/examples/monitoring/monitoring.test.ts",
  "manager/io/rpc/malformed-messages.test.ts",
  "overlay-net/io/host-variants.test.ts",
  "raft/io/snapshot/transfer.test.ts",
  "test/cluster/transport/slow-link.test.ts",
  "test/docs/examples.test.ts",
  "test/parser-limits/cli-parsers.test.ts",
  "test/parser-limits/parsers.test.ts",
  "worker/features/backups/restic/deleted-files.test.ts",
];

/**
 * Returns the unit test files by project. The project is derived from each file's path and source code, so new files do
 * not need to be listed anywhere.
 */
export function unitFiles(): Record<Project, string[]> {
  const files: Record<Project, string[]> = {
    sync: [],
    component: [],
    isolated: [],
    integration: [],
    mocked: [],
    slow: [],
  };
  for (const file of globSync("**/*.test.ts", { cwd: root, exclude: ["**/node_modules", "**/dist"] })) {
    files[getProject(file, readFileSync(`${root}${file}`, "utf8"))].push(file);
  }
  return files;
}

function getProject(file: string, source: string): Project {
  if (slowFiles.includes(file)) return "slow";
  if (/\bvi\.(mock|doMock|resetModules)\(/.test(source)) return "mocked";
  // The simulation is asynchronous, but uses only virtual time, and keeps a core busy.
  if (/^test\/model\/(model|faults\/faults|stacks\/stacks|storage\/copies)\.test\.ts$/.test(file)) return "sync";
  if (!/\b(async|await|resolves|rejects)\b|\bvi\.|Contract\(/.test(source)) return "sync";
  if (integration.test(file)) return "integration";
  return /\b(vi|process|globalThis)\.|\.test\.ts"/.test(source) ? "isolated" : "component";
}
