import { globSync, readFileSync } from "node:fs";
import { messageOf } from "../../base/error.ts";
import { newerEngine } from "../../deploy/setup/newer-engine.ts";
import { needsRoot, root, type Step } from "../runner/step.ts";
import { formerCommit, formerSkeind, hasFormerCommit } from "./upgrade/former-version.ts";

/** End-to-end test files that run one after the other. No two suites share a lab, so suites can run in parallel. */
export interface Suite extends Step {
  readonly files: readonly string[];
}

const labPrefix = process.env["SKEIN_LAB"] ?? "e2e";
const topFiles = find("test/e2e/*.e2e.ts");
const ownLabFiles = topFiles.filter((file) =>
  /^const (lab = new Lab|machine = new DebianMachine)\(/m.test(readFileSync(`${root}${file}`, "utf8")),
);
const sharedLabFiles = topFiles.filter((file) => !ownLabFiles.includes(file));
const isInFirstHalf = (file: string): boolean => file < "test/e2e/13";

/**
 * The suites in the order in which they start. Short suites come last, so that the lanes finish together. `install`
 * rebuilds `dist/skein`, from which `features` serves the dashboard, so those two are far apart.
 */
export const suites: readonly Suite[] = [
  suite("cluster", "services, stacks and faults on the cluster of `npm start`", {
    config: "test/e2e/vitest.config.ts",
    files: sharedLabFiles.filter(isInFirstHalf),
    env: { SKEIN_LAB: labPrefix },
  }),
  suite("install", "the npm packages", { config: "test/e2e/own-lab.config.ts", files: find("deploy/build/*.e2e.ts") }),
  suite("network", "the data plane", {
    config: "overlay-net/io/test/vitest.config.ts",
    files: find("overlay-net/io/*.e2e.ts"),
  }),
  suite("features", "access, dashboard and networks on a second cluster", {
    config: "test/e2e/vitest.config.ts",
    files: sharedLabFiles.filter((file) => !isInFirstHalf(file)),
    env: { SKEIN_LAB: `${labPrefix}b`, SKEIN_E2E_EMPTY: "1" },
  }),
  suite("hosts", "systemd, clocks, NAT and other tests with their own lab", {
    config: "test/e2e/own-lab.config.ts",
    files: ownLabFiles,
  }),
  suite("underlay", "IPv6 and MTUs between nodes", {
    config: "test/e2e/underlay.config.ts",
    files: find("test/e2e/underlay/*.e2e.ts"),
  }),
  suite("upgrade", `upgrade from version ${formerCommit}, and downgrade`, {
    config: "test/e2e/upgrade.config.ts",
    files: find("test/e2e/upgrade/*.e2e.ts"),
    download: async () => {
      if (!(await hasFormerCommit())) throw new Error(`this clone lacks ${formerCommit}: run git fetch --unshallow`);
      await formerSkeind();
    },
  }),
  suite("worker", "the worker on a bare engine", {
    config: "test/e2e/worker.config.ts",
    files: find("worker/**/*.e2e.ts"),
  }),
  suite("newer", "Debian 13's engine", {
    config: "test/e2e/newer.config.ts",
    files: find("test/e2e/newer-engine/*.e2e.ts"),
    download: newerEngine,
  }),
];

/** Returns the suite with only the given files. */
export function withFiles(whole: Suite, files: readonly string[]): Suite {
  const command = whole.command.filter((word) => !whole.files.includes(word));
  return { ...whole, files, command: [...command, ...files] };
}

interface SuiteOptions {
  readonly config: string;
  readonly files: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** Fetches programs that are not in this repository. If that fails, the suite is skipped. */
  readonly download?: () => Promise<unknown>;
}

function suite(name: string, what: string, { config, files, env, download }: SuiteOptions): Suite {
  const tryDownload = async (): Promise<string | undefined> => {
    try {
      await download?.();
      return undefined;
    } catch (error) {
      return `download failed: ${messageOf(error)}`;
    }
  };
  return {
    name: `e2e:${name}`,
    what,
    files,
    command: ["vitest", "run", "--config", config, ...files],
    env: env ?? { SKEIN_LAB: `${labPrefix}${name.slice(0, 3)}` },
    skipReason: () => needsRoot() ?? tryDownload(),
  };
}

function find(pattern: string): readonly string[] {
  return globSync(pattern, { cwd: root }).sort();
}
