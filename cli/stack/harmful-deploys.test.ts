// biome-ignore-all lint/suspicious/noTemplateCurlyInString: These are variables of compose files.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { Cluster } from "../test/cluster.ts";
import { skein } from "../test/session.ts";

/* A deploy that would do harm is refused, and its harmless neighbours are not. */

let cluster: Cluster;
let directory: string;
let environment: Record<string, string>;
beforeEach(async () => {
  cluster = await Cluster.start();
  cluster.enableProxy();
  directory = mkdtempSync(join(tmpdir(), "skein-refusal-"));
  environment = {};
});
afterEach(async () => {
  await cluster.stop();
  rmSync(directory, { recursive: true });
});

const run = (line: string) => skein(line.split(" "), { host: cluster.host, directory, environment });
const withApp = (app: object, rest: object = {}) => ({ services: { app: { image: "app:1", ...app } }, ...rest });

function deploy(file: object, words = "shop") {
  writeFileSync(join(directory, "compose.yml"), JSON.stringify(file));
  return run(`stack deploy -d --resolve-image=never ${words}`.trim());
}

async function expectDeployed(file: object, words?: string): Promise<string> {
  const { exitCode, stderr } = await deploy(file, words);
  expect(exitCode, stderr).toBe(0);
  return stderr;
}

async function expectRefused(file: object, cause: string, words?: string): Promise<void> {
  const readSpecs = (): unknown => [...cluster.world.state.services()].map(({ spec }) => spec);
  const before = readSpecs();
  expect(await deploy(file, words)).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(cause) });
  expect(readSpecs()).toEqual(before);
}

describe("a removed safeguard", () => {
  const withSettings = (settings: object, app: object = {}) =>
    withApp({ deploy: { replicas: 0 }, "x-skein": settings, ...app });

  test.each([
    ["release", { command: "migrate" }],
    ["ready", { tcp: 80 }],
    ["primary", { tcp: 80 }],
  ])("needs a confirmation for x-skein.%s", async (key, value) => {
    await expectDeployed(withSettings({ [key]: value }));
    const name = `setting:shop_app+${key}`;
    await expectRefused(withSettings({}), `skein.accept=${name}`);
    await expectDeployed(withApp({ deploy: { replicas: 0, labels: { "skein.accept": name } } }));
  });

  test("is refused for docker stack deploy too, but not for docker service update", async () => {
    const docker = (line: string) => cluster.docker(line.split(" "), directory);
    const send = (labels: object) => {
      const file = withApp({ deploy: { replicas: 0, labels } }, { version: "3.8" });
      writeFileSync(join(directory, "compose.yml"), JSON.stringify(file));
      return docker("stack deploy --resolve-image=never -c compose.yml shop");
    };
    expect(await send({ "skein.release.command": "migrate" })).toMatchObject({ exitCode: 0 });
    expect(await send({})).toMatchObject({ exitCode: 1, stderr: expect.stringContaining("setting:shop_app+release") });
    expect(await docker("service update -d --label-rm skein.release.command shop_app")).toMatchObject({ exitCode: 0 });
  });

  test("includes the last route of a stack, but not a route that is renamed or moves", async () => {
    const serving = (host: string) => ({ "x-skein": { http: { host, port: 80 } } });
    const file = (app: object, proxy: object) => ({
      services: { app: { image: "app:1", ...app }, proxy: { image: "proxy:1", ...proxy } },
    });
    await expectDeployed(file(serving("a.test"), serving("b.test")));
    await expectDeployed(file(serving("c.test"), {}));
    await expectDeployed(file({}, serving("c.test")));
    await expectRefused(file({}, {}), "skein.accept=setting:shop_proxy+http");
  });

  test("needs no confirmation if another check replaces the ready check", async () => {
    await expectDeployed(withSettings({ ready: { tcp: 80 } }));
    expect(await expectDeployed(withSettings({ ready: { command: "true" } }))).toBe("");
    expect(await expectDeployed(withSettings({}, { healthcheck: { test: "true" } }))).toBe("");
  });

  test.each(["stack rollback -d shop", "service update -d --label-rm skein.ready.tcp shop_app"])(
    "is no loss for %s",
    async (line) => {
      await expectDeployed(withSettings({}));
      await expectDeployed(withSettings({ ready: { tcp: 80 } }));
      expect(await run(line)).toMatchObject({ exitCode: 0, stderr: expect.not.stringContaining("loss") });
      expect(cluster.world.state.serviceByName("shop_app")?.spec.Labels).not.toHaveProperty(["skein.ready.tcp"]);
    },
  );
});

describe("a blank variable of a new service", () => {
  const using = (text: string) => withApp({ command: ["serve", "--requirepass", text] });

  test.each([
    ["REDIS_PASSWORD", {}],
    ["DB_PASS", { DB_PASS: "" }],
    ["JWT_SECRET", {}],
    ["NEXTAUTH_SECRET", {}],
  ])("needs a confirmation for %s in the environment %j", async (name, variables) => {
    environment = variables;
    await expectRefused(using(`\${${name}}`), `skein.accept=variable:${name}`);
  });

  test.each([
    "${SMTP_PASSWORD}",
    "${TZ}",
    "${STRIPE_SECRET}",
    "${OAUTH_SECRET}",
    "${PASSWORD_MIN_LENGTH}",
    "${DB_PASSWORD:-}",
  ])("needs no confirmation for %s", async (text) => {
    expect(await expectDeployed(using(text))).not.toContain("loss");
  });

  test("needs a confirmation only once, even for a further service or a preview", async () => {
    const { app } = using("${DB_PASSWORD}").services;
    expect(await expectDeployed({ services: { app } }, "--yes shop")).toContain("loss: ");
    for (const words of ["shop", "--preview pr1 shop"])
      expect(await expectDeployed({ services: { app, worker: app } }, words)).not.toContain("loss");
  });
});

test.each(["service rollback -d shop_app", "stack rollback -d shop"])(
  "%s keeps the current config if the older config was removed",
  async (line) => {
    writeFileSync(join(directory, "content"), "x");
    for (const tag of [1, 2]) {
      await run(`config create c${tag} content`);
      const configs = { c: { external: true, name: `c${tag}` } };
      await expectDeployed(withApp({ image: `app:${tag}`, configs: [{ source: "c", target: "/c" }] }, { configs }));
    }
    expect(await run("config rm c1")).toMatchObject({ exitCode: 0 });
    const { exitCode, stderr } = await run(line);
    expect(exitCode, stderr).toBe(0);
    expect(cluster.world.state.serviceByName("shop_app")?.spec.TaskTemplate.ContainerSpec).toMatchObject({
      Image: "app:1",
      Configs: [{ ConfigName: "c2" }],
    });
  },
);

test("keeps a secret that a deploy has pruned, so that it can be restored", async () => {
  environment = { KEY: "only copy" };
  await expectDeployed(withApp({ secrets: ["key"] }, { secrets: { key: { environment: "KEY" } } }));
  await run("stack rm shop");
  expect(await run("secret restore shop_key")).toMatchObject({ exitCode: 0 });
  await expectDeployed(withApp({}), "--prune shop");
  expect([...cluster.world.state.secrets()]).toEqual([]);
  expect(await run("secret restore shop_key")).toMatchObject({ exitCode: 0 });
});

describe("members without a check", () => {
  const members = (target: string, app: object = {}) =>
    withApp(
      { hostname: "db-{{.Task.Slot}}", volumes: [`data:${target}`], deploy: { replicas: 3 }, ...app },
      { volumes: { data: { name: "data-{{.Task.Slot}}" } } },
    );
  const database = "/var/lib/mysql";

  test("are rejected for a new database", async () => {
    await expectRefused(members(database), "without a ready check");
    const mount = `type=volume,src=db-{{.Task.Slot}},dst=${database}`;
    const line = `service create -d --no-resolve-image --replicas 3 --hostname db-{{.Task.Slot}} --mount ${mount} db`;
    expect(await run(line)).toMatchObject({ exitCode: 1, stderr: expect.stringContaining("without a ready check") });
  });

  test.each([
    ["/uploads", {}],
    [database, { healthcheck: { test: "true" } }],
    [database, { deploy: { replicas: 3, labels: { "skein.min-available": "0" } } }],
  ])("are accepted with %s and %j", async (target, app) => {
    expect(await expectDeployed(members(target, app))).not.toContain("loss");
  });

  test("can be scaled up", async () => {
    await expectDeployed(members(database, { deploy: { replicas: 1 } }));
    expect(await expectDeployed(members(database))).toContain("warning: ");
  });
});

test("accepts services that share a volume if all of them spread over the nodes", async () => {
  cluster.play("nodes w1");
  const placement = { max_replicas_per_node: 1 };
  const { app } = withApp({ volumes: ["data:/data"], deploy: { replicas: 2, placement } }).services;
  await expectDeployed({ services: { app, sentinel: { ...app, command: "watch" } }, volumes: { data: {} } });
});

test("rejects a forward-auth path that responds to every client", async () => {
  const http = { host: "shop.test", port: 80, "forward-auth": "app/healthz" };
  await expectRefused(withApp({ "x-skein": { http } }), "leaves the route public");
});

test("rejects a path in the home directory if HOME is not set", async () => {
  await expectRefused(withApp({ volumes: ["~/data:/data"] }), "because HOME is not set");
});

test("rejects a file whose name differs from COMPOSE_PROJECT_NAME, unless the command names the stack", async () => {
  environment = { COMPOSE_PROJECT_NAME: "staging" };
  await expectRefused(withApp({}, { name: "shop" }), "could be shop or staging", "");
  await expectDeployed(withApp({}, { name: "shop" }), "staging");
});

test("reads the files in COMPOSE_ENV_FILES instead of .env", async () => {
  for (const [name, text] of Object.entries({ ".env": "A=0\nB=0\nC=0", "a.env": "A=1\nB=1", "b.env": "B=2" }))
    writeFileSync(join(directory, name), text);
  environment = { COMPOSE_ENV_FILES: "a.env,b.env" };
  await expectDeployed(withApp({ command: ["${A}${B}${C:-}"] }));
  expect(cluster.world.state.serviceByName("shop_app")?.spec.TaskTemplate.ContainerSpec.Args).toEqual(["12"]);
});

test("prints a note that --strict accepts for an uploaded file without :ro", async () => {
  cluster.play("nodes w1");
  writeFileSync(join(directory, "app.conf"), "text");
  const stderr = await expectDeployed(withApp({ volumes: ["./app.conf:/app.conf"] }), "--strict shop");
  expect(stderr).toMatch(/^note: .*add :ro/);
});
