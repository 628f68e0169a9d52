import { execFile } from "node:child_process";
import { cp, mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect, test } from "vitest";
import { counterExample, packageDirectory } from "./readme.ts";

const run = promisify(execFile);
const source = ["core", "io", "proto", "package.json", "tsconfig.build.json", "README.md", "DIVERGENCE.md", "LICENSE"];
const buildDeadlineMs = 120_000;

let root: string;
let project: string;
let modules: string;

/**
 * Packs the package offline and installs it as npm would. The installation directory is chosen so that imports cannot
 * resolve to the repository's sources.
 */
beforeAll(async () => {
  root = await mkdtemp(join(tmpdir(), "raft-package-"));
  modules = dirname(dirname(createRequire(import.meta.url).resolve("typescript/package.json")));
  const copy = join(root, "copy");
  for (const name of source) await cp(join(packageDirectory, name), join(copy, name), { recursive: true });
  await symlink(modules, join(copy, "node_modules"));
  const quiet = ["--offline", "--no-update-notifier", "--cache", join(root, "cache")];
  await run("npm", ["pack", ...quiet, "--pack-destination", root], { cwd: copy });
  const [tarball = ""] = (await readdir(root)).filter((name) => name.endsWith(".tgz"));
  project = join(root, "project");
  const installed = join(project, "node_modules", "raft-ts");
  await mkdir(installed, { recursive: true });
  await run("tar", ["-xzf", join(root, tarball), "-C", installed, "--strip-components=1"]);
  for (const name of ["@grpc/grpc-js", "protobufjs", "@types/node"]) {
    const link = join(project, "node_modules", name);
    await mkdir(dirname(link), { recursive: true });
    await symlink(join(modules, name), link);
  }
  await writeFile(join(project, "package.json"), JSON.stringify({ name: "project", type: "module" }));
  await writeFile(join(project, "counter.ts"), counterExample());
  await cp(join(import.meta.dirname, "free-port.ts"), join(project, "free-port.ts"));
}, buildDeadlineMs);

afterAll(async () => {
  await rm(root, { recursive: true, force: true });
});

const main = `
import { existsSync } from "node:fs";
import { RaftCore } from "raft-ts/core";
import { RaftError, StoppedError } from "raft-ts/errors";
import { nameOfKey } from "raft-ts/keys";
import { startCounter } from "./counter.ts";
import { freePort } from "./free-port.ts";

const started: Awaited<ReturnType<typeof startCounter>>[] = [];
for (const id of [1, 2, 3]) {
  const address = "127.0.0.1:" + (await freePort());
  const directory = new URL("./data-" + id, import.meta.url).pathname;
  started.push(await startCounter({ id, address, directory, found: id === 1 }));
  const [first] = started;
  while (first?.node.status().role !== "leader") await new Promise(setImmediate);
  if (id > 1) await first.node.addMember({ id, address });
}
await started[0]?.add(40);
await started[0]?.add(2);
while (started.some(({ counter }) => counter.sum !== 42)) await new Promise(setImmediate);
for (const { node, server } of started) {
  await node.stop();
  server.forceShutdown();
}
const refusal = await started[0]?.add(1).catch((error: unknown) => error);
const known = refusal instanceof RaftError && refusal instanceof StoppedError;
const parts = [typeof RaftCore, nameOfKey(new Uint8Array(32)).length, known, existsSync("data-1")];
console.log(started.map(({ counter }) => counter.sum).join(), parts.join());
process.exit();
`;

test("runs the README's counter example from the `npm pack` output", async () => {
  expect(counterExample().split("\n").length).toBeLessThan(60);
  await writeFile(join(project, "main.ts"), main);
  const { stdout } = await run(process.execPath, ["main.ts"], { cwd: project, env: {}, timeout: buildDeadlineMs });
  expect(stdout).toBe("42,42,42 function,16,true,true\n");
});

/** The values that each entry point exported in 6b3cf54. Programs depend on them, so never remove or rename one. */
const releasedExports = {
  "raft-ts": ["addRaftService", "startRaft"],
  "raft-ts/errors": [
    "CatchUpTimeoutError",
    "ChangeInvalidError",
    "ChangePendingError",
    "DamagedError",
    "DiskError",
    "DiskFullError",
    "KeyMissingError",
    "MemberExistsError",
    "MemberUnknownError",
    "NotLeaderError",
    "OptionInvalidError",
    "OutcomeUnknownError",
    "PeerRemovedError",
    "ProposalTooLargeError",
    "QueueFullError",
    "RaftError",
    "StoppedError",
    "TransferFailedError",
  ],
  "raft-ts/keys": ["KeyRing", "fileKey", "keyBytes", "keyIdOf", "keyName", "nameOfKey", "plain", "requireKey"],
  "raft-ts/files": ["isNoSpace", "readExactly", "readWhole", "realFiles", "removeTemporaries", "writeAll"],
  "raft-ts/core": ["RaftCore"],
  "raft-ts/core/types": ["nobody"],
};

test.each(Object.entries(releasedExports))(
  "keeps every released export of %s",
  async (entryPoint, names) => {
    const script = "console.log(JSON.stringify(Object.keys(await import(process.argv[1]))))";
    const { stdout } = await run(process.execPath, ["--input-type=module", "--eval", script, entryPoint], {
      cwd: project,
      env: {},
    });
    expect(JSON.parse(stdout)).toEqual(expect.arrayContaining(names));
  },
  60_000,
);

test("type-checks the published .d.ts files in strict mode without the package's sources", async () => {
  const compilerOptions = {
    target: "es2024",
    module: "nodenext",
    types: ["node"],
    strict: true,
    exactOptionalPropertyTypes: true,
    noUncheckedIndexedAccess: true,
    verbatimModuleSyntax: true,
    allowImportingTsExtensions: true,
    noEmit: true,
  };
  await writeFile(join(project, "tsconfig.json"), JSON.stringify({ compilerOptions, include: ["*.ts"] }));
  const tsc = join(modules, ".bin", "tsc");
  const outcome = await run(tsc, ["-p", project]).then(
    () => "no errors",
    (error: { readonly stdout: string }) => error.stdout,
  );
  expect(outcome).toBe("no errors");
});

test("packs the required files and nothing else", async () => {
  const installed = join(project, "node_modules", "raft-ts");
  const files = (await readdir(installed, { recursive: true, withFileTypes: true }))
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name).slice(installed.length + 1));
  const unexpected = files.filter(
    (name) => !/^dist\/(core|io|proto\/gen)\/([a-z]+\/)?[a-z-]+(\.d\.ts|\.js)$/.test(name),
  );
  expect(unexpected.sort()).toEqual(["DIVERGENCE.md", "LICENSE", "README.md", "package.json"]);
  const text = await readFile(join(installed, "package.json"), "utf8");
  // The cast is safe because the source package.json has entries of this type.
  const { exports } = JSON.parse(text) as { exports: Record<string, Record<string, string> | string> };
  const targets = Object.values(exports).flatMap((entry) =>
    typeof entry === "string" ? [entry] : Object.values(entry),
  );
  expect(targets.filter((target) => !files.includes(target.slice(2)))).toEqual([]);
});
