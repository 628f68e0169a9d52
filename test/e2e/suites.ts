import { globSync } from "node:fs";
import { getErrorMessage } from "../../base/error.ts";
import {
  containerdEngineDirectory,
  downloadContainerdEngine,
  downloadNewerEngine,
} from "../../deploy/setup/newer-engine.ts";
import { labNeeds, type Need } from "../runner/needs.ts";
import type { Part } from "../runner/select.ts";
import { type Outcome, root, runSteps, type Step } from "../runner/step.ts";
import {
  clusterFiles,
  featureFiles,
  mainFiles,
  operationsFiles,
  ownLabFiles,
  packageFiles,
  slowOwnLabFiles,
  variationFiles,
} from "./files.ts";
import { hasPreviousCommit, previousCommit, previousSkeind } from "./upgrade/previous-version.ts";

/* A suite is a list of end-to-end test files that run in sequence. Suites share no lab, so they can run in parallel. */

const labPrefix = process.env["SKEIN_LAB"] ?? "e2e";
const networkFiles = find("overlay-net/io/*.e2e.ts");
/** The firewall tests are slow and cover code that rarely changes, so `test:long` runs them. */
const isFirewallTest = (file: string): boolean => /\/firewalld?\.e2e\.ts$/.test(file);

const mainUpgradeFile = "test/e2e/upgrade/upgrade.e2e.ts";

/** The only suite of `npm test`. */
export const mainSuite: Part = suite("main", "a stack, lost nodes, HTTPS and an update on the cluster of `npm start`", {
  config: "test/e2e/vitest.config.ts",
  files: mainFiles,
  env: { SKEIN_LAB: labPrefix },
});

/**
 * The other suites that CI runs, in the order in which they start. Short suites come last, so that the parallel lanes
 * finish at about the same time.
 */
export const extendedSuites: readonly Part[] = [
  suite("cluster", "services, partitions, loss of quorum and stored state", {
    config: "test/e2e/vitest.config.ts",
    files: clusterFiles,
    env: { SKEIN_LAB: `${labPrefix}a`, SKEIN_E2E_EMPTY: "1" },
  }),
  suite("features", "access, networks and volumes on a second cluster", {
    config: "test/e2e/vitest.config.ts",
    files: featureFiles,
    env: { SKEIN_LAB: `${labPrefix}b`, SKEIN_E2E_EMPTY: "1" },
  }),
  suite("upgrade", `upgrade from version ${previousCommit}, and rollback`, {
    config: "test/e2e/upgrade.config.ts",
    files: [mainUpgradeFile],
    download: downloadPreviousVersion,
  }),
  suite("hosts", "a restore of the cluster in its own lab", {
    config: "test/e2e/own-lab.config.ts",
    files: ownLabFiles,
  }),
  suite("worker", "the worker on a bare engine", {
    config: "test/e2e/worker.config.ts",
    files: find("worker/**/*.e2e.ts"),
  }),
  suite("network", "the data plane", {
    config: "overlay-net/io/test/vitest.config.ts",
    files: networkFiles.filter((file) => !isFirewallTest(file)),
  }),
];

/**
 * The suites of `npm run test:long`. The `install` suite rebuilds `dist/skein`, so it runs after all suites that may
 * read that directory.
 */
export const longSuites: readonly Part[] = [
  suite("systemd", "the Debian package under systemd, wrong clocks, NAT, skein doctor", {
    config: "test/e2e/own-lab.config.ts",
    files: slowOwnLabFiles,
  }),
  suite("operations", "registries, autoscaling, checks, the remote API, a host with the package", {
    config: "test/e2e/vitest.config.ts",
    files: operationsFiles,
    env: { SKEIN_LAB: `${labPrefix}c`, SKEIN_E2E_EMPTY: "1" },
  }),
  suite("variations", "update orders, IPv6, DNS limits, encryption, CA rotation, the dashboard", {
    config: "test/e2e/vitest.config.ts",
    files: variationFiles,
    env: { SKEIN_LAB: `${labPrefix}d`, SKEIN_E2E_EMPTY: "1" },
  }),
  suite("encryption", `the automatic encryption after an upgrade from ${previousCommit}`, {
    config: "test/e2e/upgrade.config.ts",
    files: find("test/e2e/upgrade/*.e2e.ts").filter((file) => file !== mainUpgradeFile),
    download: downloadPreviousVersion,
  }),
  suite("differential", "generated commands on Skein and on Docker Swarm", {
    config: "test/differential/vitest.config.ts",
    files: find("test/differential/*.e2e.ts"),
  }),
  suite("firewalls", "the data plane with iptables, firewalld and nftables 0.9.8", {
    config: "overlay-net/io/test/vitest.config.ts",
    files: [...networkFiles.filter(isFirewallTest), "overlay-net/io/data-plane.e2e.ts"],
    env: { SKEIN_LAB: `${labPrefix}fir`, OTHER_VERSIONS: "1" },
    needs: ["Debian mirror"],
  }),
  suite("underlay", "IPv6 and MTUs between nodes", {
    config: "test/e2e/underlay.config.ts",
    files: find("test/e2e/underlay/*.e2e.ts"),
  }),
  suite("newer", "clusters on newer engines, with both image stores", {
    config: "test/e2e/newer.config.ts",
    files: find("test/e2e/newer-engine/*.e2e.ts"),
    needs: ["Debian mirror"],
    download: () => downloadNewerEngine().then(downloadContainerdEngine),
  }),
  suite("install", "the npm packages", { config: "test/e2e/own-lab.config.ts", files: find("deploy/build/*.e2e.ts") }),
];

const allSuites = [mainSuite, ...extendedSuites, ...longSuites];
checkAssignments(allSuites);

/** This suite already selects its own engines. */
const ownEngineSuite = "e2e:newer";

/**
 * All other suites again, on Debian unstable's engine with the containerd image store. `npm run test:long` runs them.
 * SKEIN_LAB_ENGINE selects another engine.
 */
export const newestEngineSuites: readonly Part[] = allSuites
  .filter(({ name }) => name !== ownEngineSuite)
  .map((original) => ({
    ...original,
    stage: "newest labs",
    needs: [...labNeeds, "Debian mirror"],
    name: original.name.replace("e2e:", "newest:"),
    what: `${original.what}, on the newest engine`,
    env: { SKEIN_LAB_ENGINE: process.env["SKEIN_LAB_ENGINE"] ?? containerdEngineDirectory, ...original.env },
    skipReason: async () => (await original.skipReason?.()) ?? tryDownload(downloadContainerdEngine),
  }));

/**
 * The number of suites that run in parallel. More than two concurrent labs overload two CPU cores. LANES=1 runs the
 * suites sequentially.
 */
const lanes = process.env["LANES"] === "1" ? 1 : 2;

/** Builds the files that the suites share, and runs the suites. */
export async function runSuites(chosen: readonly Part[]): Promise<readonly Outcome[]> {
  // A suite that cannot run on this host has no files left, and only reports the reason.
  if (chosen.every(({ files }) => files.length === 0)) return await runSteps(chosen);
  const needsPackage = chosen.some(({ files }) => files.some((file) => packageFiles.includes(file)));
  const prepare: Step = {
    name: "e2e:prepare",
    what: needsPackage ? "demo images and the Debian package" : "demo images and the build",
    command: ["node", "test/e2e/prepare.ts", ...(needsPackage ? ["package"] : [])],
  };
  const shared = { SKEIN_E2E_PREPARED: "1", SKEIN_LAB_PRIORITY: "1" };
  const steps = chosen.map((item) => ({ ...item, env: { ...item.env, ...shared } }));
  return [...(await runSteps([prepare])), ...(await runSteps(steps, lanes))];
}

interface SuiteOptions {
  readonly config: string;
  readonly files: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** Needs in addition to those of a lab. */
  readonly needs?: readonly Need[];
  /** Downloads the external binaries that the suite needs. If the download fails, the suite is skipped. */
  readonly download?: () => Promise<unknown>;
}

function suite(name: string, what: string, { config, files, env, download, needs = [] }: SuiteOptions): Part {
  return {
    name: `e2e:${name}`,
    what,
    files,
    command: ["vitest", "run", "--config", config],
    stage: "labs",
    needs: [...labNeeds, ...needs],
    env: env ?? { SKEIN_LAB: `${labPrefix}${name.slice(0, 3)}` },
    skipReason: () => tryDownload(download),
  };
}

async function downloadPreviousVersion(): Promise<void> {
  if (!(await hasPreviousCommit())) throw new Error(`this clone lacks ${previousCommit}: run git fetch --unshallow`);
  await previousSkeind();
}

/** Returns the reason why the download failed, or undefined if it succeeded. */
async function tryDownload(download: SuiteOptions["download"]): Promise<string | undefined> {
  try {
    await download?.();
    return undefined;
  } catch (error) {
    return `download failed: ${getErrorMessage(error)}`;
  }
}

/** Throws if an end-to-end file would never run, or if a suite lists a file that does not exist. */
function checkAssignments(all: readonly Part[]): void {
  const existing = new Set(globSync("**/*.e2e.ts", { cwd: root, exclude: ["**/node_modules", "**/dist"] }));
  const assigned = new Set(all.flatMap(({ files }) => files));
  const problems = [
    ...[...existing].filter((file) => !assigned.has(file)).map((file) => `${file} is in no suite`),
    ...[...assigned].filter((file) => !existing.has(file)).map((file) => `${file} does not exist`),
  ];
  if (problems.length > 0) throw new Error(`${problems.join("; ")}: update test/e2e/files.ts or test/e2e/suites.ts`);
}

function find(pattern: string): readonly string[] {
  return globSync(pattern, { cwd: root }).sort();
}
