import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { Cluster } from "../test/cluster.ts";
import { type Outcome, skein } from "../test/session.ts";

/* Tests `secret rotate` and `config rotate` against the real API and planner. */

let cluster: Cluster;
let directory: string;
beforeEach(async () => {
  cluster = await Cluster.start();
  directory = mkdtempSync(join(tmpdir(), "skein-rotate-"));
  for (const name of ["old", "new"]) writeFileSync(join(directory, name), name);
});
afterEach(async () => {
  await cluster.stop();
  rmSync(directory, { recursive: true });
});

const attempt = (line: string): Promise<Outcome> => skein(line.split(" "), { host: cluster.host, directory });

async function run(line: string): Promise<Outcome> {
  const outcome = await attempt(line);
  expect(outcome.exitCode, outcome.stderr).toBe(0);
  return outcome;
}

const createService = (name: string, flags: string) =>
  run(`service create -d --no-resolve-image --name ${name} ${flags} nginx`);
const getContainer = (name: string) => cluster.world.state.serviceByName(name)?.spec.TaskTemplate.ContainerSpec;
const listSecrets = () => [...cluster.world.state.secrets()].map(({ spec }) => `${spec.Name}=${atob(spec.Data ?? "")}`);

function getMountedContent(service: string): string {
  const [file] = getContainer(service)?.Secrets ?? [];
  return atob((file && cluster.world.state.secret(file.SecretID)?.spec.Data) ?? "");
}

test("switches every service to the new secret, and keeps the target, owner and mode", async () => {
  await run("secret create key old");
  await run("secret create other old");
  await createService("a", "--secret key --secret other");
  await createService("b", "--secret source=key,target=/etc/key,uid=7,mode=0400");
  const { stdout } = await run("secret rotate key new");
  expect(stdout).toContain("Creating secret key.2\nUpdating service a\nUpdating service b\n");
  expect(listSecrets().sort()).toEqual(["key.2=new", "key=old", "other=old"]);
  expect(getContainer("a")?.Secrets).toMatchObject([
    { SecretName: "key.2", File: { Name: "key" } },
    { SecretName: "other" },
  ]);
  expect(getContainer("b")?.Secrets).toMatchObject([{ File: { Name: "/etc/key", UID: "7", Mode: 0o400 } }]);
  expect(getMountedContent("b")).toBe("new");
});

test("accepts the original name after the first version was removed", async () => {
  await run("secret create key old");
  await run("secret rotate key new");
  await run("secret rm key");
  await run("secret rotate key old");
  expect(listSecrets().sort()).toEqual(["key.2=new", "key.3=old"]);
});

test("keeps a config's labels and template driver, and assigns the next version number", async () => {
  await run("config create --label team=a --template-driver golang site old");
  await createService("a", "--config site");
  await run("config rotate -d site new");
  await run("config rm site");
  await run("config rotate -d site.2 old");
  expect(getContainer("a")?.Configs).toMatchObject([{ ConfigName: "site.3", File: { Name: "site" } }]);
  expect([...cluster.world.state.configs()].find(({ spec }) => spec.Name === "site.3")?.spec).toMatchObject({
    Labels: { team: "a", "skein.version-of": "site" },
    Templating: { Name: "golang" },
  });
});

test("updates an HTTP route that refers to the config", async () => {
  await run("config create page old");
  const route = "-l skein.http.host=a.test -l skein.http.port=80 -l skein.http.tls=off";
  await run("network create front");
  await createService("a", `--network front ${route} -l skein.http.maintenance=config:page`);
  await run("config rotate -d page new");
  expect(cluster.world.state.serviceByName("a")?.spec.Labels["skein.http.maintenance"]).toBe("config:page.2");
});

test("continues with the other services if one update is rejected, and completes the rotation with --resume", async () => {
  const stack = "-l com.docker.stack.namespace=shop";
  await run("secret create --label skein.stack=shop shop_key old");
  await createService("shop_a", `${stack} --secret shop_key --mount type=bind,src=/,dst=/host`);
  await createService("shop_b", `${stack} --secret shop_key`);
  cluster.callAs({ name: "ci", role: "deploy", stacks: ["shop"] });
  const { exitCode, stderr } = await attempt("secret rotate -d shop_key new");
  expect(exitCode).toBe(1);
  expect(stderr).toMatch(/failed to update service shop_a: .*--privileged/);
  expect(stderr).toContain("skein secret rotate --resume shop_key.2");
  expect(["shop_a", "shop_b"].map(getMountedContent)).toEqual(["old", "new"]);
  cluster.callAs({ name: "root", role: "admin" });
  expect((await run("secret rotate -d --resume shop_key.2")).stdout).toBe("Updating service shop_a\n");
  expect(getMountedContent("shop_a")).toBe("new");
});

test("does not create another version when run again with the same content", async () => {
  await run("secret create key old");
  await run("secret rotate key new");
  expect((await run("secret rotate key new")).stdout).toBe("No service uses a version older than key.2\n");
  expect(listSecrets()).toHaveLength(2);
});

test.each([
  ["a file", { file: "source" }, "update the source of this secret in the compose file", { file: "new" }],
  [
    "an external secret",
    { external: true, name: "shop_key" },
    'set "name: shop_key.2"',
    { external: true, name: "shop_key.2" },
  ],
])(
  "prints the correct warning about the next stack deploy when the stack uses %s",
  async (_, secret, warning, fixed) => {
    const deploy = (key: object, flags = ""): Promise<Outcome> => {
      const file = { services: { web: { image: "nginx", secrets: ["key"] } }, secrets: { key } };
      writeFileSync(join(directory, "compose.yml"), JSON.stringify(file));
      return run(`stack deploy -d --resolve-image=never -c compose.yml shop${flags}`);
    };
    writeFileSync(join(directory, "source"), "old");
    if ("external" in secret) await run("secret create shop_key old");
    await deploy(secret);
    expect((await run("secret rotate -d shop_key new")).stderr).toContain(warning);
    await deploy(fixed);
    expect(getContainer("shop_web")?.Secrets).toMatchObject([{ SecretName: "shop_key.2" }]);
    await expect(deploy(secret)).rejects.toThrow("skein.accept=secret:shop_key.2");
    await deploy(secret, " --yes");
    expect(getMountedContent("shop_web")).toBe("old");
  },
);

test("refuses the old content after its version was removed, until a deploy has the rotated content", async () => {
  const file = { services: { web: { image: "nginx", secrets: ["key"] } }, secrets: { key: { file: "source" } } };
  writeFileSync(join(directory, "compose.yml"), JSON.stringify(file));
  const deploy = (content: string): Promise<Outcome> => {
    writeFileSync(join(directory, "source"), content);
    return run("stack deploy -d --resolve-image=never shop");
  };
  await deploy("old");
  await run("secret rotate shop_key new");
  await run("secret rm shop_key");
  await expect(deploy("old")).rejects.toThrow("may be from before its rotation");
  for (const content of ["new", "third"]) await deploy(content);
  expect(getMountedContent("shop_web")).toBe("third");
});

describe.each([
  ["a stack's secret", { file: "source" }],
  ["an external secret", { external: true, name: "shop_key" }],
])("an unfinished rotation of %s", (_, key) => {
  const deploy = (tag: number, secret: object = key): Promise<Outcome> => {
    const file = { services: { web: { image: `nginx:${tag}`, secrets: ["key"] } }, secrets: { key: secret } };
    writeFileSync(join(directory, "compose.yml"), JSON.stringify(file));
    return run("stack deploy -d --resolve-image=never shop");
  };
  const deployNewContent = (): Promise<Outcome> =>
    deploy(3, "file" in key ? { file: "new" } : { ...key, name: "shop_key.2" });
  const getState = () => [getContainer("shop_web")?.Image, getMountedContent("shop_web")];
  beforeEach(async () => {
    writeFileSync(join(directory, "source"), "old");
    if ("external" in key) await run("secret create shop_key old");
    for (const tag of [1, 2]) await deploy(tag);
    cluster.pauseTasks();
    await run("secret rotate -d shop_key new");
  });

  test.each(["stack rollback -d shop", "service rollback -d --to 1 shop_web"])("survives `%s`", async (line) => {
    const { stdout, stderr } = await run(line);
    expect(getState()).toEqual(["nginx:1", "new"]);
    expect(stdout + stderr).toContain("keeps the newer secret shop_key.2");
  });

  test("survives `docker service rollback`, and returns with --yes", async () => {
    await cluster.docker(["service", "rollback", "-d", "shop_web"], directory);
    expect(getState()).toEqual(["nginx:2", "new"]);
    await run("service rollback -d --yes shop_web");
    expect(getState()).toEqual(["nginx:2", "old"]);
  });

  test("survives the rollback of a later deploy", async () => {
    await deployNewContent();
    await run("stack rollback -d shop");
    expect(getState()).toEqual(["nginx:2", "new"]);
  });

  test("does not stay after it was undone, if an unfinished deploy introduces the secret again", async () => {
    await run("service rollback -d --yes shop_web");
    await deployNewContent();
    await run("stack rollback -d shop");
    expect(getState()).toEqual(["nginx:2", "old"]);
  });
});

test("warns that the ingress settings still refer to the previous version", async () => {
  await run("secret create token old");
  await run("ingress update --dns-provider cloudflare --dns-secret token");
  expect((await run("secret rotate token new")).stderr).toContain("skein ingress update --dns-secret token.2");
});

test.each([
  ["key empty", "the new content of secret key is empty"],
  ["key", "a file is required"],
  ["--resume key new", "cannot combine --resume with a file"],
  ["missing new", "missing not found"],
  [`${"k".repeat(63)} new`, "exceeds 64 characters"],
])("rejects `secret rotate %s` and changes nothing", async (args, message) => {
  writeFileSync(join(directory, "empty"), "");
  for (const name of ["key", "k".repeat(63)]) await run(`secret create ${name} old`);
  const { exitCode, stderr } = await attempt(`secret rotate ${args}`);
  expect(stderr).toContain(message);
  expect(exitCode).not.toBe(0);
  expect(listSecrets()).toHaveLength(2);
});
