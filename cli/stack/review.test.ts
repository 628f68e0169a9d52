import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { parse } from "yaml";
import { Cluster } from "../test/cluster.ts";
import { skein } from "../test/session.ts";

/* Tests what a user can check before a deploy or rollback: its warnings, its prompt, and the export of a revision. */

let cluster: Cluster;
let directory: string;
beforeEach(async () => {
  cluster = await Cluster.start();
  directory = mkdtempSync(join(tmpdir(), "skein-review-"));
});
afterEach(async () => {
  vi.restoreAllMocks();
  await cluster.stop();
  rmSync(directory, { recursive: true });
});

const run = (line: string) => skein(line.trim().split(" "), { host: cluster.host, directory });

function deploy(file: string, flags = "") {
  writeFileSync(join(directory, "compose.yml"), file);
  return run(`stack deploy -d --resolve-image=never shop ${flags}`);
}

const database = (volume: string, tag = 1): string =>
  `{ services: { db: { image: "db:${tag}", volumes: ["${volume}:/data"], deploy: { update_config: { monitor: 1ms } } } }, volumes: { ${volume}: {} } }`;
const deployAndWait = (file: string, flags = "") => deploy(file, `--detach=false ${flags}`);
const getContainer = () => cluster.world.state.serviceByName("shop_db")?.spec.TaskTemplate.ContainerSpec;

function reply(text: string | undefined): void {
  vi.spyOn(process, "stdin", "get").mockReturnValue(
    Object.assign(Readable.from([text ?? ""]), { isTTY: text !== undefined }),
  );
}

describe("a deploy that switches the volume", () => {
  test.each([
    [undefined, "", 1, "shop_new"],
    [undefined, "--dry-run", 0, "shop_new"],
    [undefined, "--strict --yes", 1, "shop_new"],
    [undefined, "--strict --dry-run", 1, "shop_new"],
    ["n\n", "", 1, "shop_new"],
    ["y\n", "", 0, "shop_old"],
    ["", "--yes", 0, "shop_old"],
    [undefined, "--yes", 0, "shop_old"],
  ])("with the terminal input %j and the flags %j exits with %i, and leaves %s", async (input, flags, code, volume) => {
    for (const name of ["old", "new"]) await deployAndWait(database(name), "--yes");
    reply(input);
    const { exitCode, stderr } = await deploy(database("old"), flags);
    expect([exitCode, getContainer()?.Mounts?.[0]?.Source]).toEqual([code, volume]);
    expect(stderr).toMatch(/no longer mounts shop_new.*shop_old/);
    expect(stderr.includes("[y/N]")).toBe(Boolean(input));
  });
});

describe("a deploy without the .env file", () => {
  const withCommand = (argument: string): string => `{ services: { db: { image: db, command: [db, "${argument}"] } } }`;
  const variable = (text: string): string => `\${${text}}`;

  test.each([
    ["a part of an argument", withCommand(`--password=${variable("KEY")}!`)],
    ["a default", withCommand(variable("KEY:-changeme"))],
    ["an environment variable without a value", "{ services: { db: { image: db, environment: [KEY] } } }"],
    [
      "a base service",
      `{ services: { base: { image: db, user: "u${variable("KEY")}", profiles: [no] }, db: { extends: base, profiles: !reset [] } } }`,
    ],
    [
      "a config",
      `{ services: { db: { image: db, configs: [c] } }, configs: { c: { content: "a${variable("KEY")}" } } }`,
    ],
  ])("is refused once if the variable is used in %s", async (_, file) => {
    writeFileSync(join(directory, ".env"), "KEY=secret");
    expect(await deploy(file)).toMatchObject({ exitCode: 0, stderr: "" });
    for (const text of ["", "KEY="]) {
      writeFileSync(join(directory, ".env"), text);
      expect(await deploy(file)).toMatchObject({ exitCode: 1, stderr: expect.stringContaining("accept=variable:KEY") });
    }
    expect((await deploy(file, "--yes")).exitCode).toBe(0);
    expect((await deploy(file.replace("image: db", "image: db2"))).exitCode).toBe(0);
  });

  test("is refused if an env_file is newly empty or missing, but not if it loses one of its variables", async () => {
    const file = "{ services: { db: { image: db, env_file: [{ path: app.env, required: false }] } } }";
    const path = join(directory, "app.env");
    expect((await deploy(file)).exitCode).toBe(0);
    for (const text of ["KEY=secret\nOLD=1", "KEY=secret"]) {
      writeFileSync(path, text);
      expect((await deploy(file)).exitCode).toBe(0);
    }
    const refusal = { exitCode: 1, stderr: expect.stringContaining("app.env, which is newly missing or empty") };
    writeFileSync(path, "\n");
    expect(await deploy(file)).toMatchObject(refusal);
    rmSync(path);
    expect(await deploy(file)).toMatchObject(refusal);
    expect((await deploy("{ services: { db: { image: db } } }")).exitCode).toBe(0);
  });
});

test("advises a secret definition that keeps a rotation", async () => {
  const file = (secret: string): string =>
    `{ services: { db: { image: db, secrets: [pw] } }, secrets: { pw: ${secret} } }`;
  let stderr = "";
  for (const [content, flags] of [
    ["one", ""],
    ["two", ""],
    ["one", "--dry-run"],
  ] as const) {
    writeFileSync(join(directory, "pw"), content);
    ({ stderr } = await deployAndWait(file("{ file: pw }"), flags));
  }
  const advised = /defines the secret as (\{.*\})/.exec(stderr)?.[1] ?? "";
  expect(await deploy(file(advised), "--dry-run --strict")).toMatchObject({ exitCode: 0, stderr: "" });
});

test("does not report the platforms of a new image as a change of the placement", async () => {
  const digest = (digit: string) => ({ digest: `sha256:${digit.repeat(64)}` });
  cluster.resolveImages({ Descriptor: digest("a"), Platforms: [{ architecture: "amd64", os: "linux" }] });
  await deployAndWait(database("data", 1), "--resolve-image=always");
  cluster.resolveImages({ Descriptor: digest("b"), Platforms: [{ architecture: "arm64", os: "linux" }] });
  const { stdout } = await deploy(database("data", 2), "--resolve-image=always --dry-run");
  expect(stdout).toMatch(/^restart service shop_db: image db:1@\S+ → db:2@sha256:b+$/m);
});

test("truncates a long message without splitting a character", async () => {
  expect((await deploy(database("data"), `-m ${"x".repeat(998)}${"😀".repeat(9)}`)).exitCode).toBe(0);
  expect((await run("stack history --format {{.Message}} shop")).stdout).toBe(`${"x".repeat(998)}…\n`);
});

describe("stack export", () => {
  const digest = `sha256:${"a".repeat(64)}`;
  const file = (image: string): string => `
services:
  db: { image: db }
  api: { image: "${image}", depends_on: [db] }
  web: { image: "${image}", networks: [front], depends_on: [api] }
networks: { front: { internal: true } }
`;

  test("keeps the order and the digests, and deploys as unchanged", async () => {
    await deployAndWait(file(`web:1@${digest}`));
    const { stdout } = await run("stack export shop");
    expect(parse(stdout).services).toMatchObject({
      api: { depends_on: ["db"] },
      web: { image: `web:1@${digest}`, depends_on: ["api"] },
    });
    expect((await run("stack export --revision 1 shop")).stdout).toBe(stdout);
    expect((await deploy(stdout, "--dry-run --strict")).stdout).toMatch(/^(keep .*\n)+$/);
    const retagged = stdout.replaceAll("web:1@", "web:2@");
    expect(await deploy(retagged)).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining("digest overrides the new tag"),
    });
    cluster.resolveImages({ Descriptor: { digest } });
    expect(await deploy(retagged)).toMatchObject({ exitCode: 0, stderr: "" });
  });

  test("selects a revision whose services and network are gone", async () => {
    await deployAndWait(file("web:1"));
    await deployAndWait("services: { db: { image: db } }", "--prune");
    expect(parse((await run("stack export --revision 1 shop")).stdout)).toMatchObject({
      services: { web: { networks: ["front"], depends_on: ["api"] } },
      networks: { front: { internal: true } },
    });
    expect(await run("stack export --revision 9 shop")).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining("9 of stack shop"),
    });
  });
});

describe("a rollback after a deploy that has failed without a change", () => {
  const named = (file: string): string => `name: \${STACK:-shop}\n${file}`;
  beforeEach(async () => {
    for (const tag of [1, 2]) await deployAndWait(app(tag));
  });
  const app = (tag: number, volume = "data"): string =>
    database(volume, tag).replace('"db:', '"app:').replace("db:", "web:");
  const getImage = () => cluster.world.state.serviceByName("shop_web")?.spec.TaskTemplate.ContainerSpec.Image;

  test.each([
    ["a refused loss", app(3, "other"), "shop"],
    ["an invalid file", "services: [", "shop"],
    ["an invalid file that names the stack", named("services: ["), ""],
    ["a missing file", "", "-c missing.yml shop"],
  ])("keeps the good deploy after %s", async (_, file, rest) => {
    writeFileSync(join(directory, "compose.yml"), file);
    expect((await run(`stack deploy --resolve-image=never ${rest}`)).exitCode).toBe(1);
    const { exitCode, stderr } = await run("stack rollback shop");
    expect([exitCode, getImage()]).toEqual([1, "app:2"]);
    expect(stderr).toContain("skein stack rollback --to 1 shop");
    expect([(await run("stack rollback --to 1 shop")).exitCode, getImage()]).toEqual([0, "app:1"]);
  });

  test.each<[string, () => unknown]>([
    ["an unchanged deploy", () => deployAndWait(app(2))],
    ["an hour", () => (cluster.world.now += 3_600_000)],
  ])("undoes the good deploy again after %s", async (_, step) => {
    expect((await deploy("services: [")).exitCode).toBe(1);
    await step();
    expect([(await run("stack rollback shop")).exitCode, getImage()]).toEqual([0, "app:1"]);
  });

  test("ignores a failed dry run", async () => {
    expect((await deploy("services: [", "--dry-run")).exitCode).toBe(1);
    expect([(await run("stack rollback shop")).exitCode, getImage()]).toEqual([0, "app:1"]);
  });
});
