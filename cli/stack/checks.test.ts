import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { Cluster } from "../test/cluster.ts";
import { skein } from "../test/session.ts";

/* Tests the checks that run before a deploy changes anything. */

let cluster: Cluster;
let directory: string;
beforeEach(async () => {
  cluster = await Cluster.start();
  cluster.enableProxy();
  directory = mkdtempSync(join(tmpdir(), "skein-deploy-"));
});
afterEach(async () => {
  await cluster.stop();
  rmSync(directory, { recursive: true });
});

function deploy(stack: string, file: object, ...flags: string[]) {
  writeFileSync(join(directory, "compose.yml"), JSON.stringify(file));
  return skein(["stack", "deploy", "-d", "--resolve-image=never", ...flags, stack], { host: cluster.host, directory });
}

function readState(): string {
  const { state } = cluster.world;
  return JSON.stringify([...state.services(), ...state.networks(), ...state.secrets(), ...state.configs()]);
}

const withWeb = (web: object = {}) => ({ services: { web: { image: "web:1", ...web } } });
const withVolume = (data: object, mode = "rw") => ({
  ...withWeb({ volumes: [`data:/data:${mode}`] }),
  volumes: { data },
});
const withConfig = (content: string) => ({
  ...withWeb({ configs: ["site"] }),
  configs: { site: { name: "site", content } },
});

describe("a volume with a fixed name", () => {
  test("is rejected for a second stack that would write to it", async () => {
    expect((await deploy("prod", withVolume({ name: "data" }))).stderr).toBe("");
    const before = readState();
    for (const flags of [["--dry-run"], []]) {
      const stderr = expect.stringMatching(/volume data is also used by stack prod: .*"external: true"/);
      expect(await deploy("stage", withVolume({ name: "data" }), ...flags)).toMatchObject({ exitCode: 1, stderr });
    }
    expect(readState()).toBe(before);
  });

  test("gets only a warning in a stack that reads it, or that already uses it", async () => {
    await deploy("prod", withVolume({ name: "data" }));
    const outcome = { exitCode: 0, stderr: expect.stringMatching(/^warning: volume data is also used by stack/) };
    expect(await deploy("stage", withVolume({ name: "data" }, "ro"))).toMatchObject(outcome);
    expect(await deploy("prod", withVolume({ name: "data" }))).toMatchObject(outcome);
  });

  test("gets no warning in either stack when the second stack declares it as external", async () => {
    await deploy("prod", withVolume({ name: "data" }));
    for (const line of ["store m1", "holds m1 data"]) cluster.play(line);
    expect((await deploy("stage", withVolume({ external: true }))).stderr).not.toContain("also used by stack");
    expect((await deploy("prod", withVolume({ name: "data" }))).stderr).not.toContain("also used by stack");
  });

  test("is rejected when the first stack has declared it as external", async () => {
    for (const line of ["store m1", "holds m1 data"]) cluster.play(line);
    await deploy("prod", withVolume({ external: true }));
    expect((await deploy("stage", withVolume({ name: "data" }))).stderr).toContain("also used by stack prod");
  });
});

test.each([
  ["live", "site"],
  ["test", "stage_site"],
])("does not change another stack's config when the content is %j", async (content, name) => {
  const { state } = cluster.world;
  await deploy("prod", withConfig("live"));
  const before = [...state.configs()];
  const stderr = expect.stringContaining("config site belongs to stack prod");
  expect(await deploy("stage", withConfig(content), "--prune")).toMatchObject({ exitCode: 0, stderr });
  expect([...state.configs()].filter(({ spec }) => spec.Name.startsWith("site"))).toEqual(before);
  expect(state.serviceByName("stage_web")?.spec.TaskTemplate.ContainerSpec.Configs).toMatchObject([
    { ConfigName: name },
  ]);
  expect((await deploy("prod", withConfig("live"), "--dry-run")).stdout).toMatch(/^(keep .*\n)+$/);
});

describe("--strict", () => {
  test.each([
    ["the file", withWeb({ tmpfs: "/a:x" })],
    ["a shared volume", withVolume({ name: "data" }, "ro")],
    ["another stack's config", withConfig("live")],
  ])("changes nothing after a warning about %s", async (_, file) => {
    await deploy("prod", file);
    const before = readState();
    for (const flags of [[], ["--dry-run"]]) {
      const stderr = expect.stringMatching(/.\nnothing was deployed, because --strict is set/);
      expect(await deploy("stage", file, "--strict", ...flags)).toMatchObject({ exitCode: 1, stderr });
    }
    expect(readState()).toBe(before);
  });

  test("deploys a file that has only harmless keys", async () => {
    expect((await deploy("shop", withWeb({ expose: [80] }), "--strict")).exitCode).toBe(0);
    expect(cluster.world.state.serviceByName("shop_web")).toBeDefined();
  });
});

describe("a deploy that removes a route", () => {
  const route = (...host: string[]) => ({ http: { host, port: 80, tls: "off" } });
  const settings = route("a.test", "b.test");
  beforeEach(async () => {
    await deploy("shop", withWeb({ "x-skein": settings }));
  });

  test("names its host", async () => {
    const file = withWeb({ "x-skein": route("a.test") });
    expect((await deploy("shop", file, "--dry-run")).stdout).toMatch(/service shop_web: .*removes route b.test\n/);
    expect((await deploy("shop", file)).stderr.match(/Removing .*/gm)).toEqual([
      "Removing route b.test from service shop_web",
    ]);
  });

  test.each([
    withWeb({ deploy: { "x-skein": settings } }),
    withWeb({ "x-skien": settings }),
    { ...withWeb(), "x-skein": settings },
  ])("fails if the file has a stray x-skein key (%#)", async (file) => {
    const before = readState();
    const stderr = expect.stringContaining("write x-skein directly under the service");
    for (const flags of [[], ["--dry-run"]])
      expect(await deploy("shop", file, ...flags)).toMatchObject({ exitCode: 1, stderr });
    expect(readState()).toBe(before);
  });
});

test("keeps an image's platforms and the rollback target when an unchanged deploy resolves no image", async () => {
  cluster.resolveImages({ Descriptor: { digest: `sha256:${"a".repeat(64)}` }, Platforms: [{ os: "linux" }] });
  await deploy("shop", withWeb(), "--resolve-image=always");
  const before = readState();
  expect(before).toContain('"Platforms":[{');
  expect((await deploy("shop", withWeb(), "--dry-run")).stdout).toMatch(/^keep +service/);
  await deploy("shop", withWeb());
  expect(readState()).toBe(before);
});
