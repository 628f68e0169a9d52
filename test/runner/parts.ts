import { globSync, readFileSync } from "node:fs";
import { basename } from "node:path";
import { extendedSuites, longSuites, mainSuite, newestEngineSuites } from "../e2e/suites.ts";
import { listNeeds } from "./needs.ts";
import type { Catalog, Part } from "./select.ts";
import { root } from "./step.ts";
import { type Project, unitFiles } from "./unit-files.ts";

// Vite's default loader writes to node_modules, which belongs to root if the first command was run with sudo.
const vitest = ["vitest", "run", "--configLoader=native"];

const types = defineCheck("types", "TypeScript, strict, without the tests", ["tsc", "-p", "tsconfig.source.json"]);
const lint = defineCheck("lint", "format and lint", ["biome", "check", "--error-on-warnings", "."]);
const staticChecks = [
  defineCheck("promises", "no floating promises", ["oxlint", "--type-aware", "--deny-warnings"]),
  types,
  defineCheck("dead-code", "no unused code", ["knip", "--no-progress"]),
  defineCheck("page-types", "TypeScript of the dashboard", ["tsc", "-p", "dashboard/ui/tsconfig.json"]),
  lint,
  defineCheck("generated", "generated code matches its sources", ["node", "test/generated.ts"]),
];

const filesByProject = unitFiles();
const unitQuick = defineUnit("unit:quick", "pure code, scenarios, the API, code conventions", ["sync", "component"]);
const unitWorkflows = defineUnit("unit:workflows", "the CLI, the image store, and tests with fake timers", [
  "workflow",
  "isolated",
]);
const unitSimulation = defineUnit("unit:simulation", "random histories of Raft and the planner, scenario variants", [
  "simulation",
]);
const unitIntegration: Part = {
  ...defineUnit("unit:integration", "clusters in one process, Raft over loopback, the kernel, a browser", [
    "integration",
    "isolated-integration",
    "mocked",
  ]),
  stage: "serial",
};
const unitSlow: Part = {
  ...defineUnit("unit:slow", "the manual's examples, takeovers, standby copies, recovery, route options, ACME", [
    "slow",
  ]),
  stage: "serial",
};

const main = [...staticChecks, unitQuick, unitWorkflows, mainSuite];
const extended = [unitSimulation, unitIntegration, ...extendedSuites];
const suites = [mainSuite, ...extendedSuites];

/** Soak tests run at a small size by default, and at full size here (see `soakSize`). */
const soakParts = [
  defineSoak("mutants", "every injected Raft bug is detected", ["raft/test/mutant/mutant.test.ts"]),
  defineSoak("simulation", "500 seeds of the Raft simulation", ["raft/test/sim/simulation.test.ts"]),
  defineSoak("kill", "Raft processes are killed under load", ["raft/test/kill/kill.test.ts"]),
  defineSoak(
    "model",
    "2,000 random histories of the planner, 5,000 with data and permissions, and 4,000 with node faults",
    [
      "test/model/model.test.ts",
      "test/model/faults/faults.test.ts",
      "test/model/members/members.test.ts",
      "test/model/storage/copies.test.ts",
      "test/model/stacks/stacks.test.ts",
      "test/model/previews/previews.test.ts",
      "test/model/generations/generations.test.ts",
      "test/model/local-restart.test.ts",
      "test/model/corrupt-rows.test.ts",
      "manager/plan/release/held-update.test.ts",
    ],
  ),
  defineSoak("swarms", "random faults in clusters, with loss of quorum", [
    "test/cluster/membership/random-swarm.test.ts",
  ]),
  defineSoak("fuzz", "random worker messages, and all long inputs for parsers", [
    "manager/io/dispatcher/worker-fuzz.test.ts",
    "test/parser-limits/parsers.test.ts",
    "test/parser-limits/cli-parsers.test.ts",
  ]),
];

const otherVersions: Part = {
  name: "other-versions",
  what: "Debian 11's nftables and Debian unstable's Pebble",
  stage: "serial",
  command: vitest,
  files: ["overlay-net/io/mesh/zones.test.ts", "manager/features/ingress/acme/io/http-orders.test.ts"],
  needs: ["Debian mirror"],
  env: { OTHER_VERSIONS: "1" },
};

const longFiles = globSync("**/*.long.ts", { cwd: root, exclude: ["**/node_modules", "dist"] }).sort();

export const catalog: Catalog = {
  main,
  extended,
  long: [unitSlow, ...soakParts, otherVersions, ...longFiles.map(defineLongFile), ...longSuites, ...newestEngineSuites],
  groups: new Map([
    ["setup", []],
    ["quick", [types, lint, unitQuick]],
    ["extended", extended],
    ["unit", [unitQuick, unitWorkflows, unitSimulation, unitIntegration]],
    ["e2e", suites],
    ["newest", newestEngineSuites],
  ]),
};

function defineCheck(name: string, what: string, command: readonly string[]): Part {
  return { name, what, stage: "static", command, files: [], needs: [] };
}

function defineUnit(name: string, what: string, projects: readonly Project[]): Part {
  const command = [...vitest, ...projects.map((project) => `--project=${project}`)];
  return {
    name,
    what,
    stage: "unit",
    command,
    files: projects.flatMap((project) => filesByProject[project]),
    needs: [],
  };
}

function defineSoak(name: string, what: string, files: readonly string[]): Part {
  return { name, what, stage: "serial", command: vitest, files, needs: [], env: { SOAK: "full" } };
}

/** The purpose is the first sentence of the file's comment if that starts with a verb, or else the first test title. */
function defineLongFile(file: string): Part {
  const source = readFileSync(`${root}${file}`, "utf8").replaceAll("\n *", "");
  const purpose = /^\/\* ([A-Z]\w+s .*?)\.[ /]/m.exec(source) ?? /\b(?:test|describe)\w*\(\s*"(.+?)",/.exec(source);
  return {
    name: basename(file, ".long.ts"),
    what: purpose?.[1] ?? file,
    stage: "serial",
    command: [...vitest, "--config", "test/long.config.ts"],
    files: [file],
    needs: listNeeds(file),
  };
}
