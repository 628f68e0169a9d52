import { writeFileSync } from "node:fs";
import { get, type IncomingMessage } from "node:http";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { realClock, realRandom } from "../../../base/io/real.ts";
import { version } from "../../../base/version.ts";
import { skein } from "../../../cli/test/session.ts";
import { type Api, createApi, createClusterRoutes, createLocalRoutes } from "../../../manager/api/api.ts";
import { dockerRoutes } from "../../../manager/api/test/docker-routes.ts";
import { FakeEngine } from "../../../manager/api/test/fake-engine.ts";
import { type AccessRole, accessRoles } from "../../../model/cluster/access.ts";
import { TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { startSwarm } from "../harness/rotation.ts";

/*
 * Checks the table "Where a value can appear" of the manual. The dashboard has no other source than these routes. A
 * secret contains "opal", and every other private value contains "jade".
 */

const compose = `
services:
  db:
    image: busybox:latest
    entrypoint: [sh, -c, "exec db --password jade-entrypoint"]
    command: [--requirepass, jade-argument]
    environment: { TOKEN: jade-variable }
    secrets: [key]
    healthcheck: { test: "probe -a jade-health" }
    deploy: { restart_policy: { delay: 1ms, max_attempts: 1 } }
    x-skein:
      restart: { backoff: "off" }
      http: { host: db.test, port: 80, tls: "off", request-headers: { Authorization: jade-header } }
secrets: { key: { file: key } }
`;
const privateLabels = {
  "skein.ready.command": "check jade-ready",
  "skein.release.command": "migrate jade-release",
};
const encodings = (word: string): RegExp => new RegExp(`${word}|${btoa(`${word}-s`)}`);

const cluster = new TestCluster();
const engine = new FakeEngine();
const log = { warn: () => undefined, error: () => undefined };
const apis: Api[] = [];
let manager: TestNode;
let names: readonly string[];
let deployOutput: string;

const getSocket = (role: AccessRole): string => join(cluster.directory, role);
const run = async (role: AccessRole, line: string): Promise<string> => {
  const { stdout, stderr } = await skein(line.split(" "), {
    host: `unix://${getSocket(role)}`,
    directory: cluster.directory,
  });
  return stdout + stderr;
};

beforeAll(async () => {
  [manager] = (await startSwarm(cluster, 1, 0)) as [TestNode];
  await engine.listen(manager.engineSocket);
  for (const role of accessRoles) {
    const api = createApi({
      node: manager.node,
      engineSocket: manager.engineSocket,
      version,
      log,
      clock: realClock,
    });
    await api.listen(getSocket(role), () => ({ name: role, role }));
    apis.push(api);
  }
  manager.engine.images.add("busybox:latest");
  writeFileSync(join(cluster.directory, "key"), "opal-secret");
  writeFileSync(join(cluster.directory, "compose.yml"), compose);
  const deploy = run("deploy", "stack deploy --resolve-image never shop");
  const printed = "db://u:jade-url@db opal-secret jade-variable jade-argument";
  let hasEnded = false;
  void deploy.then(() => (hasEnded = true));
  await until("the end of the deploy", async () => {
    for (const { name, state, health } of manager.engine.containers.values()) {
      if (state !== "running" || health !== "starting") continue;
      manager.engine.print(name, "stderr", `cannot connect: ${printed}`, "2026-01-02T03:04:05.000000000Z");
      manager.engine.setHealth(name, "unhealthy", `probe failed: ${printed}`);
    }
    return hasEnded;
  });
  deployOutput = await deploy;
  const Spec = { Name: "job", Labels: privateLabels, TaskTemplate: { ContainerSpec: { Image: "busybox:latest" } } };
  expect((await manager.request("POST", "/services/create", Spec)).status).toBe(201);
  const tasks: readonly { ID: string }[] = (await manager.request("GET", "/tasks")).body;
  const secrets: readonly { ID: string }[] = (await manager.request("GET", "/secrets")).body;
  names = ["shop", "shop_db", "job", "1", "m1", "c1", ...[...tasks, ...secrets].map(({ ID }) => ID)];
  imitateEngine();
}, 60_000);

/** Responds with the fields in which a real engine shows a container's command lines. */
function imitateEngine(): void {
  const Cmd = ["db", "jade-argument"];
  const Config = { Labels: {}, Cmd, Entrypoint: Cmd, Env: ["TOKEN=jade"], Healthcheck: { Test: ["CMD", ...Cmd] } };
  const listed = [{ Id: "c1", Labels: {}, Command: Cmd.join(" ") }];
  const documents: readonly (readonly [RegExp, unknown])[] = [
    [/\/containers\/json/, listed],
    [/\/system\/df/, { Containers: listed }],
    [/\/top/, { Titles: ["PID", "CMD"], Processes: [["1", Cmd.join(" ")]] }],
    [/\/history/, [{ CreatedBy: "RUN TOKEN=jade make" }]],
    [/\/c1\/json/, { Id: "c1", Args: Cmd, Config, State: { Health: { Log: [{ Output: "jade-output" }] } } }],
  ];
  engine.replyTo = (url) => {
    const [, value] = documents.find(([pattern]) => pattern.test(url)) ?? [];
    return value === undefined ? undefined : { status: 200, value };
  };
  const Action = `exec_start: ${Cmd.join(" ")}`;
  engine.onEvents = (response) => response.end(`${JSON.stringify({ Type: "container", status: Action, Action })}\n`);
}

afterAll(async () => {
  for (const api of apis) await api.close();
  await engine.close();
  await cluster.close();
});

test("a failed deploy masks the task's log and the output of its health check", () => {
  expect(deployOutput).toContain("cannot connect: db://u:***@db *** *** ***");
  expect(deployOutput).toContain("probe failed: db://u:***@db *** *** ***");
  expect(deployOutput).not.toMatch(/opal|jade/);
});

const routes = [
  ...[...createLocalRoutes({ clock: realClock, log }), ...createClusterRoutes({ clock: realClock, random: realRandom })]
    .filter((route) => !("isInternal" in route))
    .map(({ method, path }) => `${method} ${path.replace(/:\w+|\*/g, "{id}")}`),
  ...dockerRoutes.map((route) => route.replace(/\{\w+\}/g, "{id}")),
].flatMap((route) => (route.startsWith("GET ") ? [route.slice(4)] : []));

const commands = `
  info, doctor, audit, route ls, route inspect http://db.test, alert ls, node ps m1, node logs m1
  secret ls, secret inspect shop_key, stack ls, stack ps --no-trunc shop, stack services shop, stack history shop, stack export shop
  stack logs shop, service ls, service ps --no-trunc shop_db, service inspect shop_db job, service inspect --pretty shop_db job
  service explain shop_db, service history shop_db, service logs shop_db, stack deploy --dry-run --resolve-image never shop`
  .trim()
  .split(/[,\n] */);

/** Reads the whole response. The live stream never ends, so it is read up to the end of its first message. */
async function read(role: AccessRole, path: string): Promise<string> {
  const query = `all=1&stdout=1&stderr=1&stream=0&since=1${path === "/events" ? "&until=2" : ""}`;
  const options = { socketPath: getSocket(role), path: `${path}?${query}`, signal: AbortSignal.timeout(20_000) };
  let text = "";
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => get(options, resolve).on("error", reject));
    for await (const chunk of response) {
      text += chunk;
      if (path.endsWith("/live") && text.includes("shop_db") && text.endsWith("\n")) break;
    }
  } catch (cause) {
    throw new Error(`failed to read ${path}`, { cause });
  }
  return text;
}

describe.each(accessRoles)("the %s role", (role) => {
  function check(outputs: readonly (readonly [source: string, text: string])[]): void {
    const find = (pattern: RegExp): readonly string[] =>
      outputs.filter(([, text]) => pattern.test(text)).map(([source]) => source);
    const isLog = (source: string): boolean =>
      /^(?:service|stack) logs|\/(?:service|task|stack)s\/\w+\/logs/.test(source);
    expect(find(encodings("opal")).filter((source) => !isLog(source))).toEqual([]);
    expect(find(encodings("opal"))).not.toEqual([]);
    const withValues = find(/jade/).filter((source) => !isLog(source));
    if (role === "view") expect(withValues).toEqual([]);
    else expect(withValues).not.toEqual([]);
  }

  test("finds a value through routes only where the manual says", async () => {
    const outputs: [string, string][] = [];
    for (const route of new Set(routes))
      for (const path of new Set(names.map((name) => route.replace("{id}", name).replaceAll("{id}", "1"))))
        outputs.push([path, await read(role, path)]);
    check(outputs);
  }, 120_000);

  test("finds a value through commands only where the manual says", async () => {
    const outputs: [string, string][] = [];
    for (const line of commands) outputs.push([line, await run(role, line)]);
    expect(outputs.filter(([, text]) => /unknown (?:command|flag)/.test(text))).toEqual([]);
    check(outputs);
  }, 120_000);
});
