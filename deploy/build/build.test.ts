import { cpSync, globSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { startStub } from "../../cli/test/stub.ts";
import { run } from "../tools/command.ts";

const root = fileURLToPath(new URL("../../", import.meta.url));
const version = "9.8.7-test";
const directory = mkdtempSync(join(tmpdir(), "skein-build-"));
const built = join(directory, "moved away");

/** Builds a copy of the sources with a different version number. The build is removed afterwards. */
beforeAll(async () => {
  const sources = join(directory, "sources");
  const listed = await run(["git", "ls-files", "--cached", "--others", "--exclude-standard"], { directory: root });
  const tops = new Set(listed.stdout.split("\n").map((path) => path.split("/")[0] ?? ""));
  for (const name of tops) if (name !== "") cpSync(join(root, name), join(sources, name), { recursive: true });
  symlinkSync(join(root, "node_modules"), join(sources, "node_modules"));
  const manifest = readFileSync(join(root, "package.json"), "utf8").replace(
    /"version": "[^"]+"/,
    `"version": "${version}"`,
  );
  writeFileSync(join(sources, "package.json"), manifest);
  await run([process.execPath, join(sources, "deploy/build/main.ts")]);
  cpSync(join(sources, "dist/skein"), built, { recursive: true });
  rmSync(sources, { recursive: true });
});

afterAll(() => rmSync(directory, { recursive: true }));

/** Runs a built program with the Node.js from PATH and without any installed npm packages. */
async function runBuilt(program: string, ...args: readonly string[]): Promise<string> {
  const env = { PATH: `${dirname(process.execPath)}:/usr/bin:/bin` };
  return (await run([join(built, "bin", program), ...args], { env })).stdout;
}

test("skein and skeind print the version from package.json", async () => {
  expect(await runBuilt("skein", "--version")).toBe(`Skein version ${version}\n`);
  expect(await runBuilt("skeind", "--version")).toBe(`Skein version ${version}\n`);
});

test("the built CLI runs without sources or node_modules", async () => {
  const stub = await startStub();
  try {
    expect(await runBuilt("skein", "--host", stub.host, "network", "ls", "-q")).toContain("netfront");
    const both = ["version", "--format", "{{.Client.Version}} {{.Server.Version}}"];
    expect(await runBuilt("skein", "--host", stub.host, ...both)).toBe(`${version} 0.1.0\n`);
    writeFileSync(join(directory, "compose.yaml"), "services: { web: { image: nginx } }");
    const deploy = [
      "stack",
      "deploy",
      "--detach",
      "--resolve-image",
      "never",
      "-c",
      join(directory, "compose.yaml"),
      "shop",
    ];
    await runBuilt("skein", "--host", stub.host, ...deploy);
    expect(stub.writes().map(({ call }) => call)).toContain("POST /skein/v1/stacks/shop/deploy");
  } finally {
    await stub.stop();
  }
});

test("the built daemon finds the dashboard's files", async () => {
  const script = "require(process.argv[1]).findUiDirectory()";
  const module = join(built, "dashboard/server/static-files.cjs");
  const { stdout } = await run([process.execPath, "--print", script, module]);
  expect(stdout.trim()).toBe(`${built}/web/`);
});

test("skeind loads modules of its own build when an upgrade has replaced or removed the files", async () => {
  const installed = join(directory, "installed");
  cpSync(built, installed, { recursive: true });
  // This stub replaces the daemon's components, which would change the host's network.
  const upgradeAndLoad = `exports.startDaemon = () => {
    const fs = require("node:fs");
    fs.rmSync("manager", { recursive: true });
    fs.rmSync("daemon", { recursive: true });
    fs.mkdirSync("manager/io", { recursive: true });
    fs.writeFileSync("manager/io/manager.cjs", "exports.Manager = 'another build';");
    console.log(typeof require("../manager/io/manager.cjs").Manager);
    process.exit(0);
  };`;
  writeFileSync(join(installed, "daemon/start.cjs"), `\n${upgradeAndLoad}`, { flag: "a" });
  const command = [process.execPath, "daemon/main.cjs", "--state-dir", join(directory, "state")];
  const { stdout } = await run(command, { directory: installed, env: { NODE_PATH: join(root, "node_modules") } });
  expect(stdout).toBe("function\n");
});

test("the CLI removes the temporary files that a full disk left in its compile cache", async () => {
  const cache = join(directory, "cache");
  const runCli = () =>
    run([process.execPath, join(built, "cli/main.cjs"), "--version"], { env: { NODE_COMPILE_CACHE: cache } });
  const listCache = () => globSync(`${cache}/*/*`).sort();
  await runCli();
  const entries = listCache();
  writeFileSync(`${entries[0]}.aB3xYz`, "");
  await runCli();
  expect(listCache()).toEqual(entries);
});

test("workers and CLI subcommands load only the code that they need", () => {
  expect(listLoadedSources("daemon/start.cjs").filter((source) => source.startsWith("raft/"))).toEqual([]);
  expect(listLoadedSources("manager/io/manager.cjs")).toContain("raft/io/raft-node.ts");
  const start = listLoadedSources("cli/main.cjs");
  expect(start).toContain("cli/run.ts");
  expect(start.filter((source) => /^node_modules|^cli(ent)?\/(stack|compose)\//.test(source))).toEqual([]);
});

test("a manager loads only the npm packages that every cluster needs", () => {
  const features = globSync("manager/features/*/manager.cjs", { cwd: built });
  const files = ["daemon/main.cjs", "daemon/start.cjs", "manager/io/manager.cjs", ...features];
  const sources = files.flatMap((file) => listLoadedSources(file));
  const packages = sources.flatMap((source) => /.*node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(source)?.[1] ?? []);
  // Fastify and gRPC account for nearly all of these packages. Import any other package when it is first needed.
  expect(packages).toContain("fastify");
  expect(new Set(packages).size, [...new Set(packages)].join(" ")).toBeLessThanOrEqual(50);
});

test("`service ls` loads four files, and none of the slow built-in modules", async () => {
  const preload = join(directory, "list-modules.cjs");
  const list = "[...Object.keys(require.cache), ...process.moduleLoadList]";
  writeFileSync(preload, `process.on("exit", () => console.error(${list}.join("\\n")));`);
  const stub = await startStub();
  onTestFinished(() => stub.stop());
  const args = ["--require", preload, join(built, "cli/main.cjs"), "--host", stub.host, "service", "ls"];
  const modules = (await run([process.execPath, ...args])).stderr.split("\n");
  expect(modules.filter((name) => name.startsWith(built))).toHaveLength(4);
  expect(modules).toContain("NativeModule http");
  expect(modules.filter((name) => /^NativeModule (crypto|tls|zlib|child_process|.*undici)$/.test(name))).toEqual([]);
});

test("bundles contain only Latin-1 characters", () => {
  const files = readdirSync(built, { recursive: true, encoding: "utf8" }).filter((file) => file.endsWith(".cjs"));
  expect(files).toContain("daemon/start.cjs");
  for (const file of files) expect(readFileSync(join(built, file), "utf8")).not.toMatch(/[\u0100-\uffff]/);
});

/** Returns the source files that are included in a bundle, or in any bundle that it imports statically. */
function listLoadedSources(file: string, seen = new Set<string>()): readonly string[] {
  if (seen.has(file)) return [];
  seen.add(file);
  const text = readFileSync(join(built, file), "utf8");
  const own = [...text.matchAll(/^\/\/ (\S+\.[cm]?[jt]s)$/gm)].map(([, source = ""]) => source);
  const next = [...text.matchAll(/^(?:(?:const|let) \S+ = )?require\("(\.[^"]+)"\)/gm)].map(([, path = ""]) => path);
  return [...own, ...next.flatMap((path) => listLoadedSources(join(dirname(file), path), seen))];
}

test("the built daemon contains the proxy's Lua scripts", () => {
  const module = join(built, "ingress/io/proxy.cjs");
  expect(readFileSync(module, "utf8")).toContain("core.register_filter(");
});
