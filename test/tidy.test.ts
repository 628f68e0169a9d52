import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, expect, test } from "vitest";

/*
 * Checks the rules in docs/internals/directories.md, as far as they can be automated. The test deliberately scans the
 * source as plain text. This needs no compiler API, and makes false matches easy to understand.
 */

const root = fileURLToPath(new URL("../", import.meta.url));

/**
 * Maps each directory to the directories that it may import from, as listed in docs/internals/directories.md. If a file
 * is inside several of these directories, the most specific entry applies.
 */
const mayImport: Record<string, readonly string[]> = Object.fromEntries(
  [...(read("docs/internals/directories.md") ?? "").matchAll(/^- \*\*`([a-z/-]+)\/`\*\*: .* Imports (.*)\.$/gm)].map(
    ([, directory = "", imports = ""]) => [
      directory,
      imports === "anything" ? ["*"] : [...imports.matchAll(/`([^`]+)`/g)].map((match) => match[1] ?? ""),
    ],
  ),
);

/**
 * Code in these directories may use the clock, random numbers, the disk, the network and child processes. All other
 * code must be pure and synchronous.
 */
const impurePaths =
  /(^|\/)io\/|^(cli|client|daemon|node(?!\/role\/)|dashboard|deploy|test|manager\/(features\/[\w-]+\/)?api|worker\/(engine|features)|raft\/test|raft\/bench)\//;
const isTest = (file: string): boolean =>
  /\.(test|e2e|long)\.ts$|(^|\/)scenario\/|contract\.ts$|(^|\/)test\//.test(file);

const files = execFileSync("git", ["ls-files", "--cached", "--others", "--exclude-standard", "*.ts", "*.tsx"], {
  cwd: root,
})
  .toString()
  .split("\n")
  .filter((file) => file !== "" && !file.includes("/gen/") && !file.endsWith(".d.ts") && file.includes("/"))
  .map((file) => ({ file, text: read(file) }))
  .filter((entry): entry is { file: string; text: string } => entry.text !== undefined);

test("scans every source directory of the project", () => {
  expect(files.length).toBeGreaterThan(100);
  const seen = new Set(files.map(({ file }) => getDirectory(file)));
  expect([...seen].sort()).toEqual(Object.keys(mayImport).sort());
});

describe("imports only from the directories that the table allows", () => {
  test.each(Object.keys(mayImport))("%s", (area) => {
    const wrong = files
      .filter(({ file }) => getDirectory(file) === area && !isTest(file))
      .map(({ file, text }) => ({ file, text: area === "model" ? withoutSchemaTypeImports(text) : text }))
      .flatMap(({ file, text }) => listImports(file, text).map((target) => ({ file, target })))
      .filter(({ target }) => !isImportAllowed(area, getDirectory(target)))
      .map(({ file, target }) => `${file} imports ${target}`);
    expect(wrong).toEqual([]);
  });
});

test.each(["manager", "worker"])("a feature in %s/features is imported only by itself and by the registry", (side) => {
  const getFeature = (file: string): string | undefined => new RegExp(`^${side}/features/[^/]+/`).exec(file)?.[0];
  const registry = `${side}/features/registry.ts`;
  const sources = files.filter(({ file }) => !isTest(file));
  expect(sources.filter(({ file }) => getFeature(file) !== undefined).length).toBeGreaterThan(40);
  const wrong = sources.flatMap(({ file, text }) =>
    listImports(file, text)
      .filter((target) =>
        target === registry
          ? getFeature(file) !== undefined
          : getFeature(target) !== undefined && getFeature(target) !== getFeature(file) && file !== registry,
      )
      .map((target) => `${file} imports ${target}`),
  );
  expect(wrong).toEqual([]);
});

/** The core files that read a feature's labels or rows from model/, grouped by the reason why they use no hook. */
const featureExceptions = [
  // The types of all reads derive from the list of tables, so that list cannot be assembled at run time.
  "manager/store/feature-tables.ts",

  // Access is denied by default. These files must cover every table and label, even if a feature forgot its hook.
  "manager/authz/rbac/redact-messages.ts",
  "manager/authz/rbac/service-effects.ts",
  "manager/authz/rbac/service-spec.ts",
  "manager/authz/rbac/visible-view.ts",

  // The autoscaler stores its result in the spec's replica count, so all code that replaces a spec must keep that
  // count. The planner's automatic rollback is such code, and the planner depends only on rows, not on the registry.
  "manager/control/service/service.ts",
  "manager/plan/apply-actions.ts",
  // Autoscaling commands skip the size limits, so the limits apply to the autoscaler's maximum in advance.
  "manager/control/size-limits.ts",

  // The serving spec keeps its own backup labels. `getServingService` in model/ applies the other half of that rule.
  "manager/control/service/held-update.ts",

  // The gate lists lost backups and standby copies, so that one list covers every write.
  "manager/control/gate/copies.ts",
  "manager/control/gate/removals.ts",

  // The planner stores advice about lost data in a task's status, and that advice depends on backups and standby copies.
  "manager/volume/recovery.ts",
  // Several features share these rules about volume data, and features cannot import each other.
  "manager/volume/slot-data.ts",
  "manager/volume/move-checks.ts",
  "manager/volume/standby-transitions.ts",
  "manager/operations/restored-copies.ts",
  "manager/operations/volume-switch.ts",
  // Only the migration knows old rows, whichever feature they belong to.
  "manager/store/migration/standby.ts",
  "manager/store/migration/rows.ts",
  "manager/store/migration/backup-target.ts",
  "manager/store/migration/backup.ts",
  "manager/store/migration/switches.ts",

  // The checks of access to another stack's data are kept together, whether that data is in a volume or in a backup.
  "manager/authz/rbac/own-data.ts",
  // A drain and its prediction must choose the same node, and that choice prefers the node with the standby copy.
  "manager/plan/drain-moves.ts",
  // The planner must hold the capacity for a failover in the same cycle that reschedules the lost node's tasks.
  "manager/plan/place/failover-capacity.ts",
];

describe("the state of a volume copy", () => {
  const listMatches = (pattern: RegExp): readonly string[] =>
    files
      .filter(
        ({ file, text }) =>
          /^(manager|model|scheduler|node)\//.test(file) && !isTest(file) && pattern.test(withoutComments(text)),
      )
      .map(({ file }) => file)
      .sort();

  test("is written only by the transitions and the migration", () => {
    expect(listMatches(/\.(put|replace|drop)\(\s*"volume"/)).toEqual(["manager/volume/transitions.ts"]);
    expect(listMatches(/\.(put|replace|drop)\(\s*"standby"/)).toEqual([
      "manager/store/migration/switches.ts",
      "manager/volume/standby-transitions.ts",
    ]);
  });
});

test("skeind lists network interfaces synchronously only while it starts or joins, because the call can block heartbeats", () => {
  const callers = files.filter(
    ({ file, text }) => !isTest(file) && /(?<!os\.)\bnetworkInterfaces\(\)/.test(withoutComments(text)),
  );
  expect(callers.map(({ file }) => file).sort()).toEqual([
    "node/host/address-source.ts",
    "node/host/address.ts",
    "overlay-net/io/host/links.ts",
  ]);
});

test("the orchestrator's code names no optional feature, except in the listed files", () => {
  const core = /^(scheduler|manager(?!\/features\/))\//;
  // A backup of the cluster state is part of the core.
  const featureNames =
    /model\/(backup|labels\/features)\/|backup(Run|Target|Schedule|Job)|restic|acme|\bstandbys?\(|\/standby|autoscal(?!eStatus")|\.follow\?|service\/follow|\balerts\(/i;
  const found = files.filter(
    ({ file, text }) => core.test(file) && !isTest(file) && featureNames.test(withoutComments(text)),
  );
  expect(found.map(({ file }) => file).sort()).toEqual(featureExceptions.toSorted());
});

test("the pure code of a manager feature imports no values from code with side effects", () => {
  // These two files only assemble a feature from its parts.
  const isEntryPoint = (file: string): boolean => /\/(feature|manager)\.ts$/.test(file);
  const pure = files.filter(
    ({ file }) =>
      file.startsWith("manager/features/") && !impurePaths.test(file) && !isTest(file) && !isEntryPoint(file),
  );
  expect(pure.length).toBeGreaterThan(30);
  const wrong = pure.flatMap(({ file, text }) =>
    listImports(file, withoutTypeImports(text))
      .filter((target) => impurePaths.test(target))
      // A command's definition includes its route.
      .filter((target) => !(file.endsWith("/commands.ts") && target.includes("/api/")))
      .map((target) => `${file} imports ${target}`),
  );
  expect(wrong).toEqual([]);
});

test("the CLI imports only types from model/, apart from model/shared/, so that it starts quickly", () => {
  const command = files.filter(({ file }) => ["cli", "client"].includes(getDirectory(file)) && !isTest(file));
  expect(command.some(({ file, text }) => listImports(file, text).some(isInModel))).toBe(true);
  const wrong = command.flatMap(({ file, text }) =>
    listImports(file, withoutTypeImports(text))
      .filter((target) => isInModel(target) && getDirectory(target) !== "model/shared")
      .map((target) => `${file} imports values of ${target}`),
  );
  expect(wrong).toEqual([]);
});

test("client/ and the code that it imports use no Node.js module, so that they run in the browser", () => {
  const loaded = listLoadedFiles(
    files.map(({ file }) => file).filter((file) => file.startsWith("client/") && !isTest(file)),
    "all",
  );
  expect(loaded.length).toBeGreaterThan(50);
  const usesNode = /["']node:|\bprocess\.\w|\bBuffer\.\w/;
  expect(loaded.filter((file) => usesNode.test(withoutComments(read(file) ?? "")))).toEqual([]);
});

test("the daemon loads no command definition at startup, so that an idle worker stays small", () => {
  const loaded = listLoadedFiles(["daemon/start.ts"], "static");
  expect(loaded).toContain("manager/api/api.ts");
  expect(loaded.filter((file) => /^manager\/.*\/commands(\.ts$|\/)/.test(file) && !file.includes("/rbac/"))).toEqual(
    [],
  );
});

test("pure code is synchronous and does not use the clock, random numbers or I/O", () => {
  const banned = [
    /\bDate\.now\(/,
    /\bnew Date\(\)/,
    /\bMath\.random\(/,
    /\bset(Timeout|Interval|Immediate)\(/,
    /\brandom(UUID|Bytes)\b/,
    /from "node:/,
    /\bprocess\./,
    /\basync\b(?! iter)/,
    /\bawait\b/,
  ];
  const pure = files.filter(
    ({ file }) => !impurePaths.test(file) && !isTest(file) && !/^proto\/|\.config\.ts$/.test(file),
  );
  expect(pure.length).toBeGreaterThan(40);
  const wrong = pure.flatMap(({ file, text }) =>
    banned
      .filter((pattern) => pattern.test(withoutComments(text)))
      .filter((pattern) => !isPureCrypto(file, pattern))
      .map((pattern) => `${file}: ${pattern.source}`),
  );
  expect(wrong).toEqual([]);
});

test("controllers use no timers other than their injected clock", () => {
  const controllers = files.filter(({ file, text }) => !isTest(file) && /\bLeaderPort\b/.test(text));
  expect(controllers.length).toBeGreaterThan(10);
  const timers = /\bset(Timeout|Interval|Immediate)\(|AbortSignal\.timeout|\bDate\.now|io\/(wait|with-timeout)\.ts/;
  const wrong = controllers.filter(({ file, text }) => file !== "manager/io/leader/leader.ts" && timers.test(text));
  expect(wrong.map(({ file }) => file)).toEqual([]);
});

test("periodic work on a manager is a controller, except in the listed files", () => {
  const found = files.filter(
    ({ file, text }) =>
      file.startsWith("manager/") && !isTest(file) && /\b(setInterval|repeat)\(/.test(text.replaceAll(".repeat(", "")),
  );
  expect(found.map(({ file }) => file).sort()).toEqual([
    "manager/features/monitoring/io/quorum-alerts.ts", // Runs on every manager, and reports that there is no leader.
    "manager/io/dispatcher/drains.ts", // A drain delays the assignments that the sessions send.
    "manager/io/dispatcher/proxy-drains.ts", // The same applies to the drains of HTTP proxies.
    "manager/io/leader/leader.ts", // Checks Raft members for full disks, which can prevent controllers from starting.
    "manager/io/leader/loop.ts", // Detects that the process was stalled, so that the stall expires no leases.
    "manager/io/logs/log-follower.ts", // Belongs to one client's request.
  ]);
});

test("raft-ts has no dependency on Skein", () => {
  const members = files.filter(({ file }) => file.startsWith("raft/"));
  expect(members.length).toBeGreaterThan(10);
  const wrong = members.filter(({ file, text }) =>
    listImports(file, text).some((target) => !target.startsWith("raft/")),
  );
  expect(wrong.map(({ file }) => file)).toEqual([]);
});

test("no file contains a to-do marker, a suppressed type error, or a focused or skipped test", () => {
  const marks = /\b(TODO|FIXME|XXX|HACK)\b|@ts-(ignore|expect-error|nocheck)|\b(test|describe|it)\.(only|skip|todo)\(/;
  const wrong = files.filter(({ file, text }) => file !== "test/tidy.test.ts" && marks.test(text));
  expect(wrong.map(({ file }) => file)).toEqual([]);
});

test("tests do not sleep", () => {
  const wrong = files
    .filter(({ file }) => isTest(file) && file !== "test/tidy.test.ts" && !file.startsWith("test/bench/"))
    .filter(({ text }) => /await (sleep|delay|wait)\(\s*\d|setTimeout\(resolve, *\d{3,}/.test(text))
    .map(({ file }) => file);
  expect(wrong).toEqual([]);
});

/**
 * Whether this is an allowed use of `node:crypto`. The certificate authority's pure code may use it, because a hash
 * depends only on its input.
 */
function isPureCrypto(file: string, pattern: RegExp): boolean {
  if (pattern.source !== 'from "node:' || !/^manager\/(ca|problems)\//.test(file)) return false;
  const used = [...(read(file) ?? "").matchAll(/from "(node:[a-z/]+)"/g)].map((match) => match[1]);
  return used.every((name) => name === "node:crypto");
}

function isImportAllowed(area: string, target: string): boolean {
  const list = [...(mayImport[area] ?? []), ...(area.startsWith("manager/") ? ["base", "model"] : [])];
  const covers = (one: string): boolean => one === target || (one.endsWith("*") && target.startsWith(one.slice(0, -1)));
  return area === target || list.some(covers) || (target === "model/shared" && isImportAllowed(area, "model"));
}

function getDirectory(file: string): string {
  const areas = Object.keys(mayImport).filter((area) => file.startsWith(`${area}/`));
  return areas.sort((left, right) => right.length - left.length)[0] ?? dirname(file);
}

function listImports(file: string, text: string): string[] {
  const found = [...text.matchAll(/(?:from|import\()\s*"(\.[^"]+)"/g)];
  const targets = found.map((match) => relative(root, join(root, dirname(file), match[1] ?? "")));
  return targets.filter((target) => target !== "package.json"); // package.json is imported only for the version.
}

/** Returns the given files and all files that they import, directly or indirectly. */
function listLoadedFiles(entryPoints: readonly string[], imports: "static" | "all"): readonly string[] {
  const loaded = new Set(entryPoints);
  // The loop also visits the files that it adds to the set.
  for (const file of loaded) {
    const text = withoutTypeImports(read(file) ?? "");
    for (const target of listImports(file, imports === "all" ? text : text.replaceAll("import(", "")))
      loaded.add(target);
  }
  return [...loaded];
}

function isInModel(target: string): boolean {
  return getDirectory(target).startsWith("model");
}

function withoutTypeImports(text: string): string {
  return text.replace(/^import type [^;]*;$/gm, "");
}

/** `model/` may infer a type from its parser. Such an import loads no code. */
function withoutSchemaTypeImports(text: string): string {
  return text.replace(/^import type [^;]*"\.\.\/parse\/[^;]*;$/gm, "");
}

function withoutComments(text: string): string {
  return text.replace(/\/\*[\s\S]*?\*\//g, "").replace(/(^|[^:"'`])\/\/.*$/gm, "$1");
}

function read(file: string): string | undefined {
  try {
    return readFileSync(join(root, file), "utf8");
  } catch {
    return undefined; // The file was deleted from the work tree, but is still in git's index.
  }
}

/** These types have an optional field whose value an old release did not record, so no migration can fill it in. */
const typesWithUnrecordedFields: readonly string[] = ["model/backup/stored-backup.ts", "model/node/node.ts"];

test("only the migrations and the listed types mention a release of Skein in a comment", () => {
  const release =
    /(?:\b(?:versions?|Skein|before|since|until|from|in|by|up to|a|the|that|if|unless|because) 0\.[1-4]|(?<![\w.])0\.[1-4] (?:or|and) (?:older|earlier))(?!\.?\d|%| ?m?s\b)/i;
  const getComments = (text: string): string =>
    (text.match(/\/\/.*|\/\*[\s\S]*?\*\//g) ?? []).join().replace(/\n\s*\*/g, "");
  const mentions = files.filter(
    ({ file, text }) => !isTest(file) && !/\/migration(\/|\.ts$)/.test(file) && release.test(getComments(text)),
  );
  expect(mentions.map(({ file }) => file).sort()).toEqual(typesWithUnrecordedFields);
});
