import { hash } from "node:crypto";
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { run } from "../tools/command.ts";
import { downloadNewerEngine, findDebianMirror, formatAptSettings } from "./newer-engine.ts";

describe.runIf(existsSync("/usr/bin/apt-get"))("with the real apt", () => {
  /** Replaces apt's sources with local repositories, each given as [path, origin, label]. */
  async function useSources(...repositories) {
    const directory = mkdtempSync(join(tmpdir(), "skein-apt-"));
    onTestFinished(() => {
      vi.unstubAllEnvs();
      rmSync(directory, { recursive: true });
    });
    const packages = "Package: example\nVersion: 1\nArchitecture: all\n";
    const checksums = `SHA256:\n ${hash("sha256", packages)} ${packages.length} Packages\n`;
    for (const path of ["lists/partial", "cache", "parts"]) mkdirSync(`${directory}/${path}`, { recursive: true });
    for (const [path, origin, label] of repositories) {
      mkdirSync(`${directory}/${path}`);
      writeFileSync(`${directory}/${path}/Packages`, packages);
      writeFileSync(`${directory}/${path}/Release`, `Origin: ${origin}\nLabel: ${label}\n${checksums}`);
      writeFileSync(`${directory}/sources.list`, `deb [trusted=yes] copy:${directory}/${path} ./\n`, { flag: "a" });
    }
    writeFileSync(`${directory}/apt.conf`, `${formatAptSettings(directory)}Dir::Etc::parts "${directory}/parts";\n`);
    vi.stubEnv("APT_CONFIG", `${directory}/apt.conf`);
    await run(["apt-get", "update"]);
  }
  const docker = ["debian", "Docker", "Docker CE"];

  test("finds the Debian mirror after Docker's repository and the security repository", async () => {
    await useSources(docker, ["security", "Debian", "Debian-Security"], ["mirror", "Debian", "Debian"]);
    expect(await findDebianMirror()).toMatch(/\/mirror\/$/);
  });

  test("finds no Debian mirror on Ubuntu", async () => {
    await useSources(docker, ["ubuntu", "Ubuntu", "Ubuntu"]);
    await expect(findDebianMirror()).rejects.toThrow("use a Debian host");
  });
});

test("reports apt's error and leaves no files when the download fails", async () => {
  const directory = mkdtempSync(join(tmpdir(), "skein-apt-"));
  const cache = mkdtempSync(join(tmpdir(), "skein-cache-"));
  const script = `#!/bin/sh
case "$*" in indextargets*) echo http://debian.example/debian/ ;; *) echo "E: no network" >&2; exit 100 ;; esac
`;
  writeFileSync(join(directory, "apt-get"), script);
  chmodSync(join(directory, "apt-get"), 0o755);
  vi.stubEnv("PATH", `${directory}:${process.env["PATH"]}`);
  try {
    await expect(downloadNewerEngine(cache)).rejects.toThrow(/apt-get update .*Debian trixie.*: E: no network/);
    expect(readdirSync(cache)).toEqual([]);
  } finally {
    vi.unstubAllEnvs();
    for (const path of [directory, cache]) rmSync(path, { recursive: true });
  }
});
