import { globSync, readFileSync } from "node:fs";
import { root } from "./step.ts";

/**
 * The vitest project of a `*.test.ts` file. Loading the sources costs more than most tests, so files share processes
 * unless they cannot.
 * - `sync` files test pure code.
 * - `simulation` files replay many random histories or variants on a virtual clock, and keep a core busy.
 * - `component` files are asynchronous, and test one part against fakes.
 * - `workflow` files are the slower component tests: whole commands, and images on the real disk.
 * - `integration` files start clusters, processes or a browser, or use the kernel.
 * - `isolated` and `isolated-integration` files depend on the state of their process, so each gets its own process.
 * - `mocked` files replace modules, which needs Vite's module runner.
 * - `slow` files are integration tests that only `test:long` runs.
 */
const projects = [
  "sync",
  "simulation",
  "component",
  "workflow",
  "isolated",
  "integration",
  "isolated-integration",
  "mocked",
  "slow",
] as const;

export type Project = (typeof projects)[number];

const simulation =
  /^(test\/model|raft\/test\/sim)\/|\/(scenario\/variants|manager-validation|kill-matrix|held-update)\.test\.ts$/;
const workflow = /^(cli|worker\/features)\//;
const integration =
  /^(daemon|node|deploy|raft|test\/(?!runner\/)[^/]+|cli\/ssh|worker\/features\/(backups|moves|standby))\/|(^|\/)io\/|docker-|builder-tunnel|ui\/test\/usage/;

const asynchronousCode = /\b(async|await|resolves|rejects)\b|\bvi\.|Contract\(/;

/**
 * Vitest restores spies after each file. It cannot undo these changes and measurements: a module can keep a fake timer,
 * earlier files count towards the memory usage, and a test file that was already imported defines no tests.
 */
const processState = new RegExp(
  [
    /\bvi\.(useFakeTimers|stubEnv|stubGlobal)\(/,
    /\bprocess\.(env\[[^\]]+\] (\?\?)?= |on\(|exit\b|seteuid|memoryUsage|getActiveResourcesInfo|moduleLoadList)/,
    /\bglobalThis\b|"node:v8"|\.test\.ts"\)/,
  ]
    .map(({ source }) => source)
    .join("|"),
);

/** These files are too slow for the standard parts, which must also finish in time on a slow CI host. */
const slowFiles: readonly string[] = [
  "cli/test/gate-property.test.ts",
  "daemon/garbage-collector.test.ts",
  "dashboard/ui/test/usage.test.ts",
  "deploy/examples/monitoring/monitoring.test.ts",
  "ingress/io/failure-matrix.test.ts",
  "ingress/io/forward-auth.test.ts",
  "ingress/io/option-pairs.test.ts",
  "ingress/io/options.test.ts",
  "manager/features/ingress/acme/io/dns-orders.test.ts",
  "manager/features/ingress/acme/io/http-orders.test.ts",
  "manager/io/leader/leader-change.test.ts",
  "manager/io/rpc/malformed-messages.test.ts",
  "overlay-net/io/host-variants.test.ts",
  "raft/io/snapshot/manager.test.ts",
  "raft/io/snapshot/transfer.test.ts",
  "test/cluster/access/oidc/sign-in.test.ts",
  "test/cluster/api/search-logs.test.ts",
  "test/cluster/backup/stack.test.ts",
  "test/cluster/membership/random-swarm.test.ts",
  "test/cluster/membership/swarm-flags.test.ts",
  "test/cluster/recovery/generations.test.ts",
  "test/cluster/recovery/pair-failover.test.ts",
  "test/cluster/recovery/rebuild.test.ts",
  "test/cluster/recovery/wrong-clock.test.ts",
  "test/cluster/security/autolock-ca-rotation.test.ts",
  "test/cluster/security/autolock.test.ts",
  "test/cluster/security/ca-rotation.test.ts",
  "test/cluster/services/compose-takeover.test.ts",
  "test/cluster/services/emptied-volume.test.ts",
  "test/cluster/services/restore-points.test.ts",
  "test/cluster/services/restored-volume.test.ts",
  "test/cluster/services/standby-pauses.test.ts",
  "test/cluster/services/standby.test.ts",
  "test/cluster/services/volume-commands.test.ts",
  "test/cluster/services/volume-install-crash.test.ts",
  "test/cluster/services/volume-move.test.ts",
  "test/cluster/transport/large-transfers.test.ts",
  "test/cluster/transport/slow-link.test.ts",
  "test/docs/examples.test.ts",
  "test/parser-limits/cli-parsers.test.ts",
  "test/parser-limits/parsers.test.ts",
  "worker/features/backups/checks.test.ts",
  "worker/features/backups/restic/deleted-files.test.ts",
  "worker/features/standby/snapshot.test.ts",
];

/**
 * Returns the unit test files by project. The project is derived from each file's path and source code, so new files do
 * not need to be listed anywhere.
 */
export function unitFiles(): Record<Project, string[]> {
  const files = globSync("**/*.test.ts", { cwd: root, exclude: ["**/node_modules", "**/dist"] });
  const groups = Object.groupBy(files, (file) => getProject(file, readFileSync(`${root}${file}`, "utf8")));
  // The cast is safe because every project gets an entry.
  return Object.fromEntries(projects.map((project) => [project, groups[project] ?? []])) as Record<Project, string[]>;
}

function getProject(file: string, source: string): Project {
  if (slowFiles.includes(file)) return "slow";
  if (/\bvi\.(mock|doMock|resetModules)\(/.test(source)) return "mocked";
  // It starts managers, but every change to a stored type must run it.
  if (file === "test/releases/releases.test.ts") return "workflow";
  if (simulation.test(file)) return "simulation";
  if (!asynchronousCode.test(source)) return "sync";
  if (integration.test(file)) return processState.test(source) ? "isolated-integration" : "integration";
  if (processState.test(source)) return "isolated";
  return workflow.test(file) ? "workflow" : "component";
}
