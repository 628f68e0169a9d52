import {
  appendFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { attempt, type Output, run } from "../tools/command.ts";
import { cliPlatforms, packCliArchive } from "./cli-archive.ts";
import { formatInstallScript } from "./install-script.ts";
import { computeChecksums } from "./signing.ts";
import { ReleaseSite } from "./test/site.ts";

/* Runs install.sh with a PATH that has only basic tools. Scripts replace Node.js, uname, id and the package managers. */

const basicTools = "cat chmod dirname grep gzip ln mkdir mktemp mv readlink rm tail tar".split(" ");
let directory: string;
let site: ReleaseSite;
let script: string;

beforeEach(async () => {
  directory = mkdtempSync(`${tmpdir()}/skein install '`);
  for (const name of ["tools", "home", "tmp", "build", "node/bin"])
    mkdirSync(`${directory}/${name}`, { recursive: true });
  site = new ReleaseSite(`${directory}/site`);
  await site.start();
  await provide(...basicTools, "curl", "sha256sum");
  pretend({ system: "Linux", machine: "x86_64", user: 1000 });
  script = await publish("1.0.0");
});
afterEach(() => {
  site.stop();
  rmSync(directory, { recursive: true });
});

async function provide(...names: readonly string[]): Promise<void> {
  const { stdout } = await run(["sh", "-ec", 'for name; do command -v "$name"; done', "sh", ...names]);
  for (const [index, path] of stdout.trim().split("\n").entries())
    symlinkSync(path, `${directory}/tools/${names[index]}`);
}

function fake(name: string, body: string): void {
  writeFileSync(`${directory}/tools/${name}`, `#!/bin/sh\n${body}\n`, { mode: 0o755 });
}

function pretend({ system = "Linux", machine = "x86_64", user = 1000 }): void {
  fake("uname", `case $1 in -s) echo ${system} ;; -m) echo ${machine} ;; esac`);
  fake("id", `echo ${user}`);
}

/** Publishes a release whose CLI prints its version and platform, and returns its install.sh. */
async function publish(version: string, exitCode = 0): Promise<string> {
  const files = `${directory}/site/v${version}`;
  mkdirSync(files, { recursive: true });
  writeFileSync(`${directory}/node/LICENSE`, "");
  for (const platform of Object.keys(cliPlatforms)) {
    writeFileSync(`${directory}/node/bin/node`, `#!/bin/sh\necho ${version} ${platform}\nexit ${exitCode}\n`);
    writeFileSync(
      `${files}/skein-cli_${version}_${platform}.tar.gz`,
      await packCliArchive(`${directory}/build`, `${directory}/node`, new Date(1e12)),
    );
  }
  for (const name of [`skein_${version}_amd64.deb`, `skein-${version}-1.x86_64.rpm`])
    writeFileSync(`${files}/${name}`, name);
  return formatInstallScript({
    version,
    url: `${site.url}/releases/latest/download`,
    checksums: computeChecksums(files),
  });
}

function runIsolated(argv: readonly string[], input = "", variables: readonly string[] = []): Promise<Output> {
  const environment = [`PATH=${directory}/tools`, `HOME=${directory}/home`, `TMPDIR=${directory}/tmp`, ...variables];
  return attempt(["env", "-i", ...environment, ...argv], { input });
}

function install(text = script, ...args: readonly string[]): Promise<Output> {
  return runIsolated(["/bin/sh", "-s", "--", ...args], text);
}

async function runCli(): Promise<string> {
  return (await runIsolated([`${directory}/home/.local/bin/skein`])).stdout.trim();
}

function listInstallations(): readonly string[] {
  return readdirSync(`${directory}/home/.local/lib/skein-cli`).map((name) => name.slice(0, 5));
}

test.each(["/bin/sh", "/bin/bash"])(
  "installs and upgrades the CLI under %s, and keeps one previous version",
  async (shell) => {
    const first = await runIsolated([shell], script);
    expect([first.code, first.stderr, await runCli()]).toEqual([0, "", "1.0.0 linux-amd64"]);
    expect(first.stdout).toContain(`export PATH="${directory}/home/.local/bin:$PATH"`);
    for (const version of ["1.0.0", "1.1.0", "1.2.0"]) await runIsolated([shell], await publish(version));
    expect([await runCli(), listInstallations()]).toEqual(["1.2.0 linux-amd64", ["1.1.0", "1.2.0"]]);
  },
);

test("installs the macOS archive with shasum, also under Rosetta", async () => {
  rmSync(`${directory}/tools/sha256sum`);
  await provide("shasum");
  pretend({ system: "Darwin", machine: "x86_64" });
  expect((await install()).stderr).toContain("no CLI archive for Darwin on x86_64");
  fake("sysctl", "echo 1");
  await install();
  expect(await runCli()).toBe("1.0.0 darwin-arm64");
});

test("downloads from the mirror in SKEIN_RELEASE_URL", async () => {
  await runIsolated(["/bin/sh"], script, [`SKEIN_RELEASE_URL=${site.url}/`]);
  expect(site.requests).toEqual(["/v1.0.0/skein-cli_1.0.0_linux-amd64.tar.gz"]);
});

test.each<[string, (archive: string) => unknown, string]>([
  ["a modified archive", (archive) => appendFileSync(archive, "x"), "does not match its checksum"],
  [
    "another version's archive",
    (archive) => writeFileSync(archive, readFileSync(archive.replaceAll("2.0.0", "1.0.0"))),
    "does not match",
  ],
  [
    "another platform's archive",
    (archive) => writeFileSync(archive, readFileSync(archive.replace("amd64", "arm64"))),
    "does not match",
  ],
  ["a truncated download", () => site.truncate(".tar.gz"), "failed to download"],
])("keeps the installed CLI after %s", async (_, damage, message) => {
  await install();
  const next = await publish("2.0.0");
  damage(`${directory}/site/v2.0.0/skein-cli_2.0.0_linux-amd64.tar.gz`);
  expect(await install(next)).toMatchObject({ code: 1, stderr: expect.stringContaining(message) });
  expect([await runCli(), listInstallations()]).toEqual(["1.0.0 linux-amd64", ["1.0.0"]]);
});

test("keeps the installed CLI when the new Node.js cannot run", async () => {
  await install();
  expect((await install(await publish("2.0.0", 127))).stderr).toContain("needs glibc");
  expect([await runCli(), listInstallations()]).toEqual(["1.0.0 linux-amd64", ["1.0.0"]]);
});

test("does not replace a skein from another source", async () => {
  mkdirSync(`${directory}/home/bin`);
  writeFileSync(`${directory}/home/bin/skein`, "other");
  expect((await install(script, "--prefix", `${directory}/home`)).stderr).toContain("was not installed by this script");
  expect(readFileSync(`${directory}/home/bin/skein`, "utf8")).toBe("other");
});

test("upgrades through another spelling of the prefix", async () => {
  await install();
  await install(await publish("1.1.0"), "--prefix=~/./.local/");
  expect([await runCli(), listInstallations()]).toEqual(["1.1.0 linux-amd64", ["1.0.0", "1.1.0"]]);
});

test("warns when the CLI hides the CLI of a server package", async () => {
  const path = [`PATH=${directory}/home/.local/bin:${directory}/tools`];
  expect((await runIsolated(["/bin/sh"], script, path)).stdout).not.toContain("hides");
  fake("skeind", ":");
  expect((await runIsolated(["/bin/sh"], script, path)).stdout).toContain("hides the server package's CLI");
});

test("does nothing when the script itself is truncated", async () => {
  const end = script.trimEnd().length;
  const lengths = [
    ...Array.from({ length: 20 }, (_, index) => end - 1 - index),
    ...[...script.matchAll(/^}\n/gm)].map(({ index }) => index + 2),
  ];
  for (const length of lengths) await install(script.slice(0, length));
  expect([site.requests, readdirSync(`${directory}/home`)]).toEqual([[], []]);
});

describe("--server", () => {
  const readLog = (): string =>
    existsSync(`${directory}/home/log`) ? readFileSync(`${directory}/home/log`, "utf8") : "";
  const logLastFile = 'for file; do :; done; cat "$file" >>"$HOME/log"';

  beforeEach(() => {
    pretend({ user: 0 });
    for (const name of ["systemctl", "skein"]) fake(name, ":");
  });

  test.each([
    ["apt-get", "skein_1.0.0_amd64.deb"],
    ["dnf", "skein-1.0.0-1.x86_64.rpm"],
  ])("passes only a verified package to %s", async (manager, name) => {
    fake(manager, logLastFile);
    expect([(await install(script, "--server")).code, readLog()]).toEqual([0, name]);
    appendFileSync(`${directory}/site/v1.0.0/${name}`, "x");
    expect([(await install(script, "--server")).code, readLog()]).toEqual([1, name]);
    expect(readdirSync(`${directory}/tmp`)).toEqual([]);
  });

  test("updates the package lists when the installation fails, and reports a second failure", async () => {
    fake("apt-get", 'echo "$1" >>"$HOME/log"; [ "$1" = update ] || { echo "E: broken"; exit 100; }');
    expect(await install(script, "--server")).toMatchObject({ code: 1, stderr: "install.sh: apt failed: E: broken\n" });
    expect(readLog()).toBe("install\nupdate\ninstall\n");
  });

  test.each(["ok unpacked", "ok half-configured", "reinstreq half-installed"])(
    "completes an installation with the dpkg status %s",
    async (status) => {
      fake("skeind", "echo Skein version 1.0.0");
      fake("dpkg-query", `echo Status: install ${status}`);
      for (const name of ["dpkg", "apt-get"]) fake(name, 'echo "$1" >>"$HOME/log"');
      expect([(await install(script, "--server")).code, readLog()]).toEqual([0, "--configure\ninstall\n"]);
    },
  );

  test("completes an installation that the RPM database does not list", async () => {
    fake("skeind", "echo Skein version 1.0.0");
    fake("dnf", logLastFile);
    fake("rpm", '[ -e "$HOME/log" ]');
    await install(script, "--server");
    expect([(await install(script, "--server")).code, readLog()]).toEqual([0, "skein-1.0.0-1.x86_64.rpm"]);
  });

  test("accepts the same version, but neither upgrades a node nor runs without root", async () => {
    fake("apt-get", logLastFile);
    fake("dpkg-query", "echo Status: install ok installed");
    expect((await install(script, "--server")).stderr).toContain("`skeind --version` fails");
    fake("skeind", "echo Skein version 1.0.0");
    expect((await install(script, "--server")).code).toBe(0);
    expect((await install(await publish("1.1.0"), "--server")).stderr).toContain("skein machine upgrade");
    pretend({ user: 1000 });
    expect((await install(script, "--server")).stderr).toContain("needs root");
    expect(readLog()).toBe("");
  });
});
