import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, expect, test } from "vitest";
import { buildDemoImages } from "../images/build.ts";
import { Lab } from "../lab/lab.ts";
import { run } from "../tools/command.ts";
import { until } from "../tools/until.ts";

/*
 * Installs the npm packages outside the checkout, both from a tarball and from a git URL. Then runs a Skein node from
 * the installed package.
 */

const root = fileURLToPath(new URL("../../", import.meta.url)).replace(/\/$/, "");
const directory = mkdtempSync(join(tmpdir(), "skein-install-"));
const { version } = JSON.parse(readFileSync(`${root}/package.json`, "utf8")) as { version: string }; // The cast follows npm's package.json format.
/** Excludes the checkout's binaries from the PATH, so that npm runs with the host's Node.js. */
const path = (process.env["PATH"] ?? "").split(":").filter((entry) => !entry.startsWith(root));
const env = { PATH: path.join(":") };
const lab = new Lab("e2einstall");
/** Projects in which the packages are installed. */
let skein: TestProject;
let raft: TestProject;

interface TestProject {
  readonly ofTarball: string;
  readonly ofGit: string;
}

// Installs in parallel, because most of the time is spent waiting.
beforeAll(async () => {
  const installing = Promise.all([installTarballAndGit("skein", root), installTarballAndGit("raft", `${root}/raft`)]);
  await lab.up({ managers: 0, workers: 1, agents: false, images: await buildDemoImages(() => {}) });
  [skein, raft] = await installing;
}, 300_000);
afterAll(async () => {
  await lab.down();
  rmSync(directory, { recursive: true });
});

test("Skein works when installed from a tarball or a git URL", async () => {
  for (const project of [skein.ofTarball, skein.ofGit]) {
    expect(readdirSync(`${project}/node_modules`).filter((name) => !name.startsWith("."))).toEqual([
      "@koromix",
      `node-linux-${process.arch}`,
      "skein",
    ]);
  }
  const { skeinSocket, engineSocket, stateDirectory, address } = lab.host("w1");
  const places = ["--state-dir", `${stateDirectory}/skein`, "--socket", skeinSocket, "--engine-socket", engineSocket];
  const start = 'log=$1; shift; setsid "$@" </dev/null >>"$log" 2>&1 &';
  const args = [`${skein.ofTarball}/node_modules/.bin/skeind`, ...places];
  await lab.exec("w1", ["sh", "-c", start, "sh", `${stateDirectory}/skeind.log`, ...args]);
  await until({ what: "skeind to listen", timeoutMs: 60_000 }, () => Promise.resolve(existsSync(skeinSocket)));

  const response = async (...more: readonly string[]): Promise<string> =>
    (await run([`${skein.ofGit}/node_modules/.bin/skein`, "--host", `unix://${skeinSocket}`, ...more], { env })).stdout;
  await response("swarm", "init", "--advertise-addr", address);
  const compose = `${directory}/compose.yaml`;
  writeFileSync(compose, "services: { web: { image: busybox, command: sleep 1000000, deploy: { replicas: 2 } } }");
  await response("stack", "deploy", "--resolve-image", "never", "-c", compose, "shop");
  expect(await response("service", "ls", "--format", "{{.Name}} {{.Replicas}}")).toBe("shop_web 2/2\n");
  expect((await response("version")).match(/^ Version: +\S+$/gm)).toEqual([
    ` Version:           ${version}`,
    ` Version:           ${version}`,
  ]);
  expect(await response("node", "ls", "--format", "{{.SkeinVersion}}")).toBe(`${version}\n`);
  await response("stack", "rm", "shop");
});

test("raft-ts can be installed without Skein", async () => {
  const program = 'import { startRaft } from "raft-ts";\nconsole.log(typeof startRaft);\n';
  for (const project of [raft.ofTarball, raft.ofGit]) {
    writeFileSync(`${project}/main.mjs`, program);
    expect((await run([process.execPath, `${project}/main.mjs`])).stdout).toBe("function\n");
    expect(existsSync(`${project}/node_modules/raft-ts/dist/io/raft-node.d.ts`)).toBe(true);
    expect(existsSync(`${project}/node_modules/typescript`)).toBe(false);
  }
});

async function installTarballAndGit(name: string, source: string): Promise<TestProject> {
  const [ofTarball, ofGit] = await Promise.all([
    packTarball(source).then((tarball) => installInProject(`${name}-of-tarball`, tarball)),
    createGitRepository(name, source).then((url) => installInProject(`${name}-of-git`, url)),
  ]);
  return { ofTarball, ofGit };
}

async function packTarball(source: string): Promise<string> {
  const { stdout } = await run(["npm", "pack", "--silent", "--pack-destination", directory], {
    env,
    directory: source,
  });
  return join(directory, stdout.trim().split("\n").at(-1) ?? "");
}

/** Returns a git URL for the files in the working tree, including uncommitted files. */
async function createGitRepository(name: string, source: string): Promise<string> {
  const copy = join(directory, `${name}.git`);
  const listed = await run(["git", "ls-files", "--cached", "--others", "--exclude-standard"], { directory: source });
  const files = listed.stdout.split("\n").filter((file) => file !== "" && existsSync(join(source, file)));
  for (const file of files) cpSync(join(source, file), join(copy, file));
  const git = ["git", "-C", copy, "-c", "user.name=test", "-c", "user.email=test@localhost"];
  for (const args of [
    ["init", "--quiet"],
    ["add", "--all"],
    ["commit", "--quiet", "--message", "all"],
  ]) {
    await run([...git, ...args]);
  }
  return `git+file://${copy}`;
}

/** Creates a project and installs the package in it with `npm install`. */
async function installInProject(name: string, source: string): Promise<string> {
  const project = join(directory, name);
  mkdirSync(project);
  writeFileSync(`${project}/package.json`, JSON.stringify({ name, version: "1.0.0" }));
  await run(["npm", "install", "--no-audit", "--no-fund", source], { env, directory: project });
  return project;
}
