import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { parse } from "yaml";
import { skein } from "../test/session.ts";
import { type Stub, startStub } from "../test/stub.ts";
import type { Row } from "../test/stub-state.ts";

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
    expect(specs()).toMatchObject([{ Name: "shop_web" }, { Name: "shop_shell" }]);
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
    const sent = stub.writes().map(({ call, body }) => ({ call, body }));
    const base64 = (value: string) => Buffer.from(value).toString("base64");
    expect(sent).toMatchObject([
      { call: "POST /networks/create" },
      { call: "POST /secrets/create", body: { Name: "shop_token", Data: base64("hush") } },
      { call: "POST /configs/create", body: { Name: "shop_inline", Data: base64("user=me") } },
      { call: "POST /configs/create", body: { Name: "shop_variable", Data: base64("me") } },
      { call: "POST /services/create" },
    ]);
    expect(specs()).toMatchObject([
      { TaskTemplate: { ContainerSpec: { Groups: ["mail", "7"], DNSConfig: { Options: ["use-vc"] } } } },
    ]);
  });

  test("get a new version when their content changes", async () => {
    write({ "compose.yaml": "services: { web: { image: a, configs: [app] } }\nconfigs: { app: { file: app.conf } }" });
    const deployed = async (content: string) => {
      write({ "app.conf": content });
      expect(await deploy("shop")).toMatchObject({ exitCode: 0, stderr: "" });
      const listed = await skein(["config", "ls", "--format", "{{.Name}}"], { host: stub.host, directory });
      const [, used] = /"ConfigName":"([^"]+)"/.exec(JSON.stringify(specs())) ?? [];
      return [used, listed.stdout.split("\n").filter((name) => name.startsWith("shop_"))];
    };
    expect(await deployed("one")).toEqual(["shop_app", ["shop_app"]]);
    expect(await deployed("one")).toEqual(["shop_app", ["shop_app"]]);
    expect(await deployed("two")).toEqual(["shop_app.2", ["shop_app", "shop_app.2"]]);
    expect(await deployed("two")).toEqual(["shop_app.2", ["shop_app", "shop_app.2"]]);
    expect(await deployed("three")).toEqual(["shop_app.3", ["shop_app.2", "shop_app.3"]]);
    expect(await deployed("four")).toEqual(["shop_app.4", ["shop_app.3", "shop_app.4"]]);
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
    expect(stub.requests).toEqual([]);
  });
});

test("ignores a directory named .env", async () => {
  write({ "compose.yaml": web, ".env/bin/python": "" });
  expect(await readStackConfig()).toMatchObject({ services: { web: { image: "nginx" } } });
});

describe("a service that changes during the deploy", () => {
  const running = (image: string) =>
    `services: { web: { image: "${image}", deploy: { labels: { skein.autoscale: 2..10 } } } }`;

  /** Deploys nginx:2 over nginx:1, and changes `part` of the spec just before the update arrives. */
  const deployDuringChange = async (part: Row) => {
    write({ "compose.yaml": running("nginx:1") });
    await deploy("shop");
    write({ "compose.yaml": running("nginx:2") });
    const [row] = stub.state.services.values();
    // The cast is safe, because a stored service always has a spec.
    const Spec = { ...(row?.["Spec"] as Row), ...part };
    stub.state.beforeUpdate = () =>
      stub.state.services.set(String(row?.["ID"]), { ...row, Version: { Index: 8 }, Spec });
    return deploy("shop");
  };

  test.each([
    ["an update has finished or a scheduled run is due", {}],
    ["it was autoscaled", { Mode: { Replicated: { Replicas: 5 } } }],
  ])("is still updated when %s", async (_, part) => {
    expect(await deployDuringChange(part)).toMatchObject({ exitCode: 0, stderr: "" });
    expect(specs()).toMatchObject([{ TaskTemplate: { ContainerSpec: { Image: "nginx:2" } }, ...part }]);
  });

  test("is left unchanged when another client has modified it", async () => {
    const { exitCode, stderr } = await deployDuringChange({ Labels: {} });
    expect(exitCode).toBe(1);
    expect(stderr).toContain("service shop_web was modified concurrently by another client or a rollback");
    expect(specs()).toMatchObject([{ TaskTemplate: { ContainerSpec: { Image: "nginx:1" } } }]);
  });
});

describe("depends_on", () => {
  const text = `services:
  web: { image: nginx, depends_on: { api: { condition: service_healthy } } }
  api: { image: api, depends_on: [db] }
  db: { image: postgres }`;
  const created = () => specs().map((spec) => (spec as { Name: string }).Name);

  test("creates each service after its dependencies are running", async () => {
    write({ "compose.yaml": text });
    const { exitCode, stdout } = await run("deploy", "--resolve-image", "never", "shop");
    expect(exitCode).toBe(0);
    expect(created()).toEqual(["shop_db", "shop_api", "shop_web"]);
    const output = stdout.split("\n").filter((line) => /^Creating service|1\/1 running/.test(line));
    expect(output.slice(0, 5)).toEqual([
      "Creating service shop_db",
      "shop_db: 1/1 running",
      "Creating service shop_api",
      "shop_api: 1/1 running",
      "Creating service shop_web",
    ]);
  });

  test("creates all services without waiting when --detach is used with an older manager", async () => {
    write({ "compose.yaml": text });
    expect(await deploy("shop")).toMatchObject({ exitCode: 0 });
    expect(created()).toEqual(["shop_db", "shop_api", "shop_web"]);
  });
});
