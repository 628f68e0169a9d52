import { globSync, readFileSync } from "node:fs";
import { root } from "./step.ts";

/**
 * The vitest project of a `*.test.ts` file:
 * - `sync` files leave no timer, socket or stub behind, so they share a process and load each module once.
 * - `component` files are asynchronous, and test one part against fakes.
 * - `integration` files start clusters, processes or a browser, or use the kernel.
 * - `mocked` files replace modules, which needs Vite's module runner.
 */
type Project = "sync" | "component" | "integration" | "mocked";

const integration = /^(daemon|node|deploy|raft|test|web)\/|(^|\/)io\/|docker-/;

/**
 * Returns the unit test files by project. The project is derived from each file's path and source code, so new files do
 * not need to be listed anywhere.
 */
export function unitFiles(): Record<Project, string[]> {
  const files: Record<Project, string[]> = { sync: [], component: [], integration: [], mocked: [] };
  for (const file of globSync("**/*.test.ts", { cwd: root, exclude: ["**/node_modules", "**/dist"] })) {
    files[getProject(file, readFileSync(`${root}${file}`, "utf8"))].push(file);
  }
  return files;
}

function getProject(file: string, source: string): Project {
  if (/\bvi\.(mock|doMock|resetModules)\(/.test(source)) return "mocked";
  // The simulation is asynchronous, but uses only virtual time, and keeps a core busy.
  if (file === "test/model/model.test.ts") return "sync";
  if (!/\b(async|await|resolves|rejects)\b|\bvi\.|Contract\(/.test(source)) return "sync";
  return integration.test(file) ? "integration" : "component";
}
