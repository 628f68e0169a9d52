import { chmodSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { downloadNewerEngine, findDebianMirror } from "./newer-engine.ts";

test.each([
  [["http://debian.example/debian-security/", "http://debian.example/debian/"], "http://debian.example/debian/"],
  [["https://example.com/mirror/debian"], "https://example.com/mirror/debian"],
  [
    ["mirror+file:/etc/apt/mirrors/debian-security.list", "mirror+file:/etc/apt/mirrors/debian.list"],
    "mirror+file:/etc/apt/mirrors/debian.list",
  ],
  [["http://ubuntu.example/ubuntu/", ""], undefined],
])("selects the Debian mirror from the apt sources (sources %j, mirror %s)", (addresses, mirror) => {
  expect(findDebianMirror(addresses)).toBe(mirror);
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
