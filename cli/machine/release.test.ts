import { hash } from "node:crypto";
import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { getDebFileName, toPackageVersion } from "../../base/release.ts";
import { version } from "../../base/version.ts";
import { packDeb } from "../../deploy/package/deb.ts";
import { FileTree } from "../../deploy/package/file-tree.ts";
import { computeChecksums, signRelease } from "../../deploy/release/signing.ts";
import { generateSigningKey, ReleaseSite } from "../../deploy/release/test/site.ts";
import { applyJoin } from "./join.ts";
import { planJoin } from "./join-plan.ts";
import { type PackageSource, selectPackageSource } from "./package-source.ts";
import { FakeFleet } from "./test/fake-fleet.ts";
import { upgradeCluster } from "./upgrade.ts";

const [primaryKey, spareKey, unknownKey] = [generateSigningKey(), generateSigningKey(), generateSigningKey()];
const deb = getDebFileName(version, "amd64");
/** Versions that can share a cluster with the CLI's version. */
const [older, newer] = [version.replace(/(-.*)?$/, "-alpha.0"), version.replace(/\d+(-.*)?$/, "99")];
let directory: string;
let site: ReleaseSite;
let fleet: FakeFleet;

beforeEach(async () => {
  directory = mkdtempSync(`${tmpdir()}/skein-release-`);
  site = new ReleaseSite(`${directory}/site`);
  await site.start();
  fleet = new FakeFleet("m1 m2 m3 a b");
  await publish(version);
});
afterEach(() => {
  site.stop();
  rmSync(directory, { recursive: true });
});

function getPath(name: string, release = version): string {
  return `${directory}/site/v${release}/${name}`;
}

async function publish(release: string): Promise<void> {
  mkdirSync(getPath("", release), { recursive: true });
  for (const architecture of ["amd64", "arm64"]) {
    const control = new FileTree();
    control.write("control", `Package: skein\nVersion: ${toPackageVersion(release)}\nArchitecture: ${architecture}\n`);
    control.write("md5sums", `${release} ${architecture}`);
    writeFileSync(
      getPath(getDebFileName(release, architecture), release),
      await packDeb(control, new FileTree(), new Date(0)),
    );
  }
  sign(primaryKey, release);
}

function sign({ privateKey, publicKey }: typeof primaryKey, release = version): void {
  writeFileSync(getPath("SHA256SUMS", release), computeChecksums(getPath("", release)));
  signRelease(getPath("", release), privateKey, [publicKey]);
}

interface Options {
  readonly version?: string;
  readonly package?: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
  readonly url?: string;
  readonly publicKeys?: readonly string[];
}

function select({
  environment,
  url = site.url,
  publicKeys = [primaryKey.publicKey, spareKey.publicKey],
  ...flags
}: Options): PackageSource {
  const context = { directory, environment: { HOME: directory, ...environment } };
  return selectPackageSource(context, fleet.session, { package: [], ...flags }, { url, publicKeys });
}

async function join(command: "init" | "add", options: Options = {}): Promise<void> {
  const plan = await planJoin({
    hosts: ["a", "b"].map((host) => fleet.createHost({ host })),
    cluster: command === "add" ? fleet.maintenance().api : undefined,
    managerCount: command === "add" ? 0 : 1,
    packages: select(options),
    ...{ subnet: undefined, encrypt: undefined, problems: [] },
  });
  await applyJoin(fleet.session, plan, {});
}

async function upgrade(options: Options = {}): Promise<void> {
  const backup = { directory: mkdtempSync(`${directory}/backup-`), recipient: undefined };
  await upgradeCluster({
    ...fleet.maintenance(),
    source: select(options),
    addresses: [],
    skip: [],
    allowQuorumLoss: false,
    backup,
  });
}

function runCluster(release: string): void {
  for (const name of ["m1", "m2", "m3"]) fleet.server(name).facts = { version: toPackageVersion(release) };
}

/** Returns the versions that the commands have installed. */
function listInstalledVersions(): readonly string[] {
  return [...new Set(fleet.output.flatMap((line) => /installing Skein (\S+)/.exec(line)?.[1] ?? []))];
}

describe.each([
  ["init", () => join("init")],
  ["add", () => join("add")],
  ["upgrade", () => upgrade()],
])("machine %s", (_, command) => {
  const publishOlderFiles = async (): Promise<void> => {
    await publish(older);
    cpSync(getPath("", older), getPath(""), { recursive: true });
    cpSync(getPath(getDebFileName(older, "amd64")), getPath(deb));
  };

  test.each<[string, () => unknown, string]>([
    ["a modified package", () => appendFileSync(getPath(deb), "x"), "does not match its signed checksum"],
    [
      "a modified checksum file",
      () => {
        appendFileSync(getPath(deb), "x");
        writeFileSync(getPath("SHA256SUMS"), computeChecksums(getPath("")));
      },
      "SHA256SUMS was modified",
    ],
    ["an unknown key", () => sign(unknownKey), "a key that this CLI does not trust"],
    ["an empty signature", () => writeFileSync(getPath("SHA256SUMS.sig"), ""), "SHA256SUMS was modified"],
    ["a missing signature", () => rmSync(getPath("SHA256SUMS.sig")), "SHA256SUMS.sig: HTTP 404"],
    ["another version's signed files", publishOlderFiles, "belongs to another release"],
    [
      "a signed package of another version",
      () => publishOlderFiles().then(() => sign(primaryKey)),
      `contains version ${older}`,
    ],
    ["a truncated download", () => site.truncate(".deb"), "closed before the end of the file"],
    ["an oversized checksum file", () => appendFileSync(getPath("SHA256SUMS"), Buffer.alloc(70_000)), "larger than"],
  ])("rejects %s before it changes a server or the cache", async (_, damage, message) => {
    runCluster(version);
    await damage();
    await expect(command()).rejects.toThrow(message);
    expect([fleet.events, fleet.lease, existsSync(`${directory}/.cache`)]).toEqual([[], undefined, false]);
  });
});

test("suggests --package when the download fails, but not when the verification fails", async () => {
  await expect(upgrade({ url: `${site.url}/missing` })).rejects.toThrow("--package");
  appendFileSync(getPath(deb), "x");
  const message = await upgrade().catch(String);
  expect(message).toContain("Do not install these files");
  expect(message).not.toContain("--package");
});

test("rejects a --package whose data is damaged or differs from its md5sums, before it changes a server", async () => {
  const pack = (content: string): Promise<Buffer> => {
    const [control, data] = [new FileTree(), new FileTree()];
    control.write("control", `Package: skein\nVersion: ${toPackageVersion(version)}\nArchitecture: amd64\n`);
    control.write("md5sums", `${hash("md5", "original")}  usr/bin/skeind\n`);
    data.write("usr/bin/skeind", content);
    return packDeb(control, data, new Date(0));
  };
  const install = (content: Buffer): Promise<void> => {
    writeFileSync(`${directory}/local.deb`, content);
    return upgrade({ package: ["local.deb"] });
  };
  const damaged = await pack("original");
  damaged.write("XXXX", damaged.length - 30);
  await expect(install(damaged)).rejects.toThrow("data.tar is damaged");
  await expect(install(await pack("edited"))).rejects.toThrow("usr/bin/skeind does not match its entry in md5sums");
  expect(fleet.events).toEqual([]);
  await install(await pack("original"));
  expect(listInstalledVersions()).toEqual([version]);
});

test("downloads only the architectures of the hosts, and uses the cache afterwards", async () => {
  await upgrade();
  expect(site.requests).toEqual(["SHA256SUMS", "SHA256SUMS.sig", deb].map((name) => `/v${version}/${name}`));
  fleet.server("b").facts = { architecture: "arm64" };
  await join("init");
  expect(site.requests.slice(3).filter((path) => path.endsWith(".deb"))).toEqual([
    `/v${version}/${getDebFileName(version, "arm64")}`,
  ]);
  expect(fleet.server("a").build).not.toBe(fleet.server("b").build);
});

test.each([deb, "SHA256SUMS", "SHA256SUMS.sig"])("never uses a cache with a damaged %s", async (name) => {
  await upgrade();
  const cached = `${directory}/.cache/skein/packages/v${version}/${name}`;
  const content = readFileSync(cached);
  writeFileSync(cached, Buffer.concat([content.subarray(0, 20), Buffer.from("damage"), content.subarray(26)]));
  fleet.events.length = 0;
  await expect(join("init", { url: `${site.url}/missing` })).rejects.toThrow("HTTP 404");
  expect(fleet.events).toEqual([]);
  await join("init");
  expect(fleet.output.join("\n")).toContain("Ignoring the damaged cache");
  expect(readFileSync(cached)).toEqual(content);
});

test("accepts the second key, and follows the redirects of GitHub releases", async () => {
  sign(spareKey);
  await join("init", { url: `${site.url}/releases/latest/download` });
  expect(listInstalledVersions()).toEqual([version]);
});

test("prefers SKEIN_RELEASE_URL, and never prints its password", async () => {
  const mirror = `${site.url.replace("//", "//joe:secret@")}/mirror/`;
  const message = await join("init", { environment: { SKEIN_RELEASE_URL: mirror } }).catch(String);
  expect(message).toContain(`${site.url}/mirror/v${version}/SHA256SUMS: HTTP 404`);
  expect(message).not.toContain("secret");
});

test("adds hosts with the version of the cluster's leader", async () => {
  await publish(older);
  runCluster(older);
  fleet.server("m2").facts = { version };
  await join("add");
  expect(listInstalledVersions()).toEqual([older]);
});

test("asks for --package when the cluster reports no version", async () => {
  runCluster("");
  await expect(join("add")).rejects.toThrow("does not run a released version");
});

test("downgrades only with --version", async () => {
  runCluster(newer);
  await expect(upgrade()).rejects.toThrow(`m1: the node runs ${newer}, which is newer than this CLI`);
  await upgrade({ version });
  expect(listInstalledVersions()).toEqual([version]);
});

test("upgrades a prerelease to its release", async () => {
  runCluster(older);
  await upgrade();
  expect(listInstalledVersions()).toEqual([version]);
});

describe("with a package in the current directory", () => {
  beforeEach(async () => {
    await publish(older);
    cpSync(getPath(getDebFileName(older, "amd64"), older), `${directory}/skein_local.deb`);
  });

  test.each<Options>([
    { package: ["skein_local.deb"] },
    { environment: { SKEIN_PACKAGE: "." } },
    { url: "", publicKeys: [] },
  ])("makes no request with %j", async (options) => {
    await join("init", options);
    expect([listInstalledVersions(), site.requests]).toEqual([[older], []]);
  });

  test("a released CLI ignores the package", async () => {
    await join("init");
    expect(listInstalledVersions()).toEqual([version]);
  });
});

test.each<[Options, string]>([
  [{ version: "../latest" }, 'invalid --version "../latest"'],
  [{ version, package: ["dist"] }, "conflicting options"],
  [{ version, url: "" }, "has no release URL"],
  [{ environment: { SKEIN_RELEASE_URL: "mirror" } }, "invalid SKEIN_RELEASE_URL"],
  [{ environment: { SKEIN_RELEASE_URL: "http://127.0.0.1" }, url: "", publicKeys: [] }, "has no keys"],
])("rejects the options %j", (options, message) => {
  expect(() => select(options)).toThrow(message);
});
