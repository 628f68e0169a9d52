import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { parse } from "yaml";
import { skein } from "../test/session.ts";
import { type Stub, startStub } from "../test/stub.ts";

let stub: Stub;
let directory: string;
beforeEach(async () => {
  stub = await startStub();
  directory = mkdtempSync(join(tmpdir(), "skein-stack-"));
});
afterEach(async () => {
  rmSync(directory, { recursive: true, force: true });
  await stub.stop();
});

function write(files: Readonly<Record<string, string>>): void {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), text);
  }
}

const run = (...args: readonly string[]) => skein(["stack", ...args], { host: stub.host, directory });
const deploy = (...args: readonly string[]) => run("deploy", "-d", "--resolve-image", "never", ...args);

const specs = () => [...stub.state.services.values()].map((service) => service["Spec"]);

/** Runs `stack config`, which must succeed, and parses its output. */
async function readStackConfig(...args: readonly string[]): Promise<unknown> {
  const { exitCode, stdout, stderr } = await run("config", ...args);
  expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: "" });
  return parse(stdout);
}

const web = "services: { web: { image: nginx } }\n";

describe("without -c", () => {
  test("reads compose.yaml and its override file from the current directory", async () => {
    write({
      "compose.yaml": web,
      "docker-compose.yml": "services: { old: { image: old } }",
      "compose.override.yaml": "services: { web: { hostname: over } }",
    });
    expect(await readStackConfig()).toMatchObject({ services: { web: { image: "nginx", hostname: "over" } } });
  });

  test("ignores the override file when a file is specified", async () => {
    write({ "compose.yaml": web, "compose.override.yaml": "services: { web: { hostname: over } }" });
    expect(await readStackConfig("-c", "compose.yaml")).toHaveProperty("services", { web: { image: "nginx" } });
  });

  test("prefers the files in COMPOSE_FILE", async () => {
    write({ "compose.yaml": web, "a.yaml": web, "b.yaml": "services: { web: { hostname: b } }" });
    write({ ".env": "COMPOSE_FILE=a.yaml:b.yaml" });
    expect(await readStackConfig()).toHaveProperty("services", { web: { image: "nginx", hostname: "b" } });
    expect(await readStackConfig("-c", "a.yaml")).toHaveProperty("services", { web: { image: "nginx" } });
  });

  test("lists the default file names when no file exists", async () => {
    const { exitCode, stderr } = await run("config");
    expect(exitCode).toBe(125);
    expect(stderr).toContain("expected compose.yaml, compose.yml, docker-compose.yaml or docker-compose.yml");
  });
});

describe("stack name", () => {
  test("comes from the file unless it is given on the command line", async () => {
    write({ "compose.yaml": `name: shop\n${web}` });
    expect(await deploy()).toMatchObject({ exitCode: 0, stderr: "" });
    expect(specs()).toMatchObject([{ Name: "shop_web" }]);
    expect(await deploy("other")).toMatchObject({ exitCode: 0, stderr: "" });
    expect(specs()).toMatchObject([{ Name: "shop_web" }, { Name: "other_web" }]);
  });

  test("is never derived from the directory", async () => {
    write({ "compose.yaml": web });
    const { exitCode, stderr } = await deploy();
    expect(exitCode).toBe(1);
    expect(stderr).toContain('"skein stack deploy NAME", or add a top-level name: NAME to the Compose file');
    expect(stub.requests).toEqual([]);
  });
});

describe("profiles", () => {
  const withShell = "services: { web: { image: nginx }, shell: { image: busybox, profiles: [debug] } }";

  test("come from --profile, or else from COMPOSE_PROFILES", async () => {
    write({ "compose.yaml": withShell, ".env": "COMPOSE_PROFILES=test, debug" });
    expect(await readStackConfig()).toMatchObject({ services: { shell: { image: "busybox" } } });
    expect(await readStackConfig("--profile", "test")).toHaveProperty("services", { web: { image: "nginx" } });
  });

  test("does not prune services in inactive profiles", async () => {
    write({ "compose.yaml": withShell, "old.yaml": "services: { old: { image: nginx } }" });
    await deploy("-c", "old.yaml", "shop");
    await deploy("--profile", "debug", "shop");
    expect(specs()).toMatchObject([{ Name: "shop_old" }, { Name: "shop_web" }, { Name: "shop_shell" }]);
    await deploy("--prune", "shop");
    const body = { Prune: true, Services: [{ Spec: { Name: "shop_web" } }], Keep: { Services: ["shop_shell"] } };
    expect(stub.writes().at(-1)).toMatchObject({ body });
  });

  test("fails when every service is in an inactive profile", async () => {
    write({ "compose.yaml": "services: { shell: { image: busybox, profiles: [debug] } }" });
    expect(await deploy("shop")).toMatchObject({ exitCode: 1, stdout: "" });
  });
});

describe("secrets and configs", () => {
  const text = `
    services: { web: { image: nginx, group_add: [mail, 7], dns_opt: [use-vc] } }
    secrets: { token: { environment: TOKEN } }
    configs: { inline: { content: "user=$USER_NAME" }, variable: { environment: USER_NAME } }`;

  test("can come from environment variables or inline content", async () => {
    write({ "compose.yaml": text, "my.env": "TOKEN=hush\nUSER_NAME=me", ".env": "USER_NAME=nobody" });
    expect(await deploy("--env-file", "my.env", "shop")).toMatchObject({ exitCode: 0, stderr: "" });
    const base64 = (value: string) => Buffer.from(value).toString("base64");
    expect(stub.writes().at(-1)?.body).toMatchObject({
      Secrets: [{ Name: "shop_token", Data: base64("hush") }],
      Configs: [
        { Name: "shop_inline", Data: base64("user=me") },
        { Name: "shop_variable", Data: base64("me") },
      ],
    });
    expect(specs()).toMatchObject([
      { TaskTemplate: { ContainerSpec: { Groups: ["mail", "7"], DNSConfig: { Options: ["use-vc"] } } } },
    ]);
  });

  test("have their value hidden by `stack config` when it comes from an environment variable", async () => {
    write({ "compose.yaml": text, ".env": "TOKEN=hush\nUSER_NAME=me" });
    expect(await readStackConfig()).toMatchObject({
      secrets: { token: { environment: "TOKEN" } },
      configs: { inline: { content: "user=me" } },
    });
    expect((await run("config")).stdout).not.toContain("hush");
  });

  test("make the deploy fail early when their environment variable is unset", async () => {
    write({ "compose.yaml": text, ".env": "USER_NAME=me" });
    const { exitCode, stderr } = await deploy("shop");
    expect(exitCode).toBe(1);
    expect(stderr).toContain("compose.yaml:3:16 secrets.token: environment variable TOKEN is not set");
    expect(stub.writes()).toEqual([{ call: "POST /skein/v1/stacks/shop/failed-deploy" }]);
  });
});

test("ignores a directory named .env", async () => {
  write({ "compose.yaml": web, ".env/bin/python": "" });
  expect(await readStackConfig()).toMatchObject({ services: { web: { image: "nginx" } } });
});
