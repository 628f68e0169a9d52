import { appendFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { gzipSync } from "node:zlib";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { version } from "../../base/version.ts";
import { attempt, type Output, run } from "../tools/command.ts";
import { computeChecksums, readPublicKeys } from "./signing.ts";
import { checkTag, findReleaseNotes } from "./tag.ts";
import { generateSigningKey } from "./test/site.ts";

const key = generateSigningKey();
let directory: string;
let files: string;

beforeEach(() => {
  directory = mkdtempSync(`${tmpdir()}/skein-release-`);
  files = `${directory}/v${version}`;
  for (const path of [files, `${directory}/keys`]) mkdirSync(path);
  writeFileSync(`${directory}/keys/primary.pem`, key.publicKey);
  writeFileSync(`${files}/cli.tgz`, gzipSync(JSON.stringify([key.publicKey])));
  for (const path of [files, directory]) writeFileSync(`${path}/install.sh`, "content");
  writeFileSync(`${files}/SHA256SUMS`, computeChecksums(files));
  writeFileSync(`${directory}/gh`, `#!/bin/sh\necho "$@"; cat`, { mode: 0o755 });
});
afterEach(() => rmSync(directory, { recursive: true }));

function release(command: string, signingKey = key.privateKey): Promise<Output> {
  const argv = [
    process.execPath,
    `${import.meta.dirname}/main.ts`,
    ...command.split(" "),
    `--output=${directory}`,
    `--public-keys=${directory}/keys`,
  ];
  return attempt(argv, { env: { SKEIN_SIGNING_KEY: signingKey, PATH: `${directory}:${process.env["PATH"]}` } });
}

test("the commands in SECURITY.md verify a signed release, and reject a modified checksum file", async () => {
  expect((await release("sign")).code).toBe(0);
  const [, commands = "false"] =
    /```sh\n([^`]*openssl dgst[^`]*)```/.exec(readFileSync(new URL("../../SECURITY.md", import.meta.url), "utf8")) ??
    [];
  writeFileSync(`${files}/primary.pem`, key.publicKey);
  expect((await run(["sh", "-ec", commands], { directory: files })).stdout).toBe(
    "Verified OK\ncli.tgz: OK\ninstall.sh: OK\n",
  );
  appendFileSync(`${files}/SHA256SUMS`, "\n");
  expect((await attempt(["sh", "-ec", commands], { directory: files })).code).toBe(1);
});

test("refuses to sign with an untrusted key, without a key, or after a file has changed", async () => {
  expect((await release("sign", generateSigningKey().privateKey)).stderr).toContain("matches none of the public keys");
  for (const text of ["", key.privateKey.slice(0, 100)])
    expect((await release("sign", text)).stderr).toContain("SKEIN_SIGNING_KEY must contain");
  writeFileSync(`${files}/extra`, "");
  expect((await release("sign")).stderr).toContain("have changed since the build: extra");
});

test("refuses to sign with a key that was added after the build", async () => {
  const added = generateSigningKey();
  writeFileSync(`${directory}/keys/added.pem`, added.publicKey);
  expect((await release("sign", added.privateKey)).stderr).toContain("build the release again");
});

test("refuses to sign a stable version after the site's install.sh has changed", async () => {
  appendFileSync(`${directory}/install.sh`, "x");
  expect((await release("sign")).stderr.includes("install.sh has changed")).toBe(!version.includes("-"));
});

test("does not publish an unsigned release", async () => {
  expect(await release("publish")).toMatchObject({
    code: 1,
    stdout: "",
    stderr: expect.stringContaining("no valid signature"),
  });
});

test("checks the tag before it builds", async () => {
  expect((await release("build --tag v99.0.0")).stderr).toMatch(/the tag is v99.0.0.*--url is missing/);
});

test.each([
  [key.privateKey, "is a private key"],
  [generateSigningKey("P-384").publicKey, "is not an ECDSA P-256 key"],
])("rejects an unsuitable file among the public keys (%#)", (text, message) => {
  writeFileSync(`${directory}/keys/other.pem`, text);
  expect(() => readPublicKeys(`${directory}/keys`)).toThrow(message);
});

describe("tags", () => {
  const sources = {
    version: "1.2.0",
    changelog: "# Changelog\n\n## 1.2.0\n\nNew\n\n### Part\n\n## 1.1.0\n\nOld\n",
    url: "url",
    publicKeys: ["key"],
  };
  const unreleased = "## 1.2.0 (unreleased)\n\nNew\n";

  test("accepts a release, and a prerelease of the unreleased version", () => {
    expect(checkTag("v1.2.0", sources)).toEqual([]);
    expect(checkTag("v1.2.0-rc.1", { ...sources, version: "1.2.0-rc.1", changelog: unreleased })).toEqual([]);
    expect(findReleaseNotes(sources.changelog, "1.2.0")).toBe("New\n\n### Part\n");
  });

  test("accepts the tag of this repository's version without changes to the changelog", () => {
    const changelog = readFileSync(new URL("../../CHANGELOG.md", import.meta.url), "utf8");
    expect(checkTag(`v${version}`, { ...sources, version, changelog })).toEqual([]);
  });

  test.each([
    ["v1.2.1", {}, "package.json has version 1.2.0"],
    ["v1.1.0", { version: "1.1.0" }, "CHANGELOG.md"],
    ["v1.2.0", { changelog: unreleased }, "CHANGELOG.md"],
    ["v1.2.0-rc1", { version: "1.2.0-rc1" }, "does not have the form"],
    ["v1.2.0", { url: "" }, "--url"],
    ["v1.2.0", { publicKeys: [] }, "no public key"],
  ])("rejects %s with %j", (tag, changes, message) => {
    expect(checkTag(tag, { ...sources, ...changes })).toEqual([expect.stringContaining(message)]);
  });
});
