import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { realClock, realRandom } from "../../../../base/io/real.ts";
import { type CommandGroup, commands } from "../../../../cli/commands.ts";
import { createClusterRoutes, createLocalRoutes } from "../../../../manager/api/api.ts";
import { dockerRoutes } from "../../../../manager/api/test/docker-routes.ts";
import { type AccessRole, accessRoles } from "../../../../model/cluster/access.ts";
import { PlantedCluster } from "./cluster.ts";
import { commandLines } from "./command-lines.ts";

const log = { warn: () => undefined, error: () => undefined };
const routes = new Set([
  ...[...createLocalRoutes({ clock: realClock, log }), ...createClusterRoutes({ clock: realClock, random: realRandom })]
    .filter((route) => !("isInternal" in route))
    .map(({ method, path }) => `${method} ${path.replace(/:\w+|\*/g, "{id}")}`),
  ...dockerRoutes.map((route) => route.replace(/\{\w+\}/g, "{id}")),
]);

async function start(role: AccessRole): Promise<PlantedCluster> {
  const cluster = new PlantedCluster(role);
  onTestFinished(() => cluster.stop());
  await cluster.start();
  return cluster;
}

async function startWebhook(cluster: PlantedCluster): Promise<string> {
  const server = createServer(async (alert, response) => {
    cluster.record("webhook", await text(alert));
    response.end();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
}

function listCommands(group: CommandGroup["commands"]): readonly string[] {
  return Object.entries(group).flatMap(([name, entry]) =>
    "commands" in entry ? listCommands(entry.commands).map((rest) => `${name} ${rest}`) : [name],
  );
}

/** Waits for the whole response. A stream that never ends is read up to its first message about the stack. */
function send({ socket }: PlantedCluster, method: string, path: string): Promise<void> {
  const query = `all=1&stdout=1&stderr=1&stream=0&since=1${path === "/events" ? "&until=2" : ""}`;
  const headers = { "content-type": "application/json" };
  const options = {
    socketPath: socket,
    method,
    headers,
    path: `${path}?${query}`,
    signal: AbortSignal.timeout(20_000),
  };
  return new Promise((resolve, reject) => {
    const sent = request(options, (response) => {
      let body = "";
      response.once("close", resolve).on("data", (chunk) => {
        body += chunk;
        const isEndless = path.endsWith("/live") ? /shop_db.*\n$/s.test(body) : /\/(?:attach|start)$/.test(path);
        if (isEndless) response.destroy();
      });
    });
    sent.on("error", (cause) => reject(new Error(`${method} ${path} failed`, { cause })));
    sent.end(method === "POST" || method === "PUT" ? "{}" : undefined);
  });
}

test("a failed deploy masks the task's log and the output of its health check", async () => {
  const { deployOutput } = await start("deploy");
  expect(deployOutput).toContain("cannot connect: db://u:***@db *** *** ***");
  expect(deployOutput).toContain("probe failed: db://u:***@db *** *** ***");
  expect(deployOutput).not.toMatch(/opal|jade/);
}, 60_000);

test("has a command line for every command", () => {
  const isCovered = (name: string): boolean => commandLines.some((line) => `${line} `.startsWith(`${name} `));
  // secret-pages.long.ts covers the dashboard.
  expect(listCommands(commands).filter((name) => !isCovered(name))).toEqual(["dashboard"]);
});

describe.each(accessRoles)("the %s role", (role) => {
  // A write gets an empty body here. The commands below send the valid writes, whose responses are searched too.
  test("finds a value through routes only where the manual says", async () => {
    const cluster = await start(role);
    const ids = await Promise.all((["tasks", "secrets", "configs"] as const).map((kind) => cluster.listIds(kind)));
    const names = ["shop", "shop_db", "job", "1", cluster.nodeId, "c1", ...ids.flat()];
    const methods = ["GET", "HEAD", "PUT", "POST", "PATCH", "DELETE"];
    const requests = [...routes].map((route) => route.split(" ") as [string, string]);
    for (const [method, pattern] of requests.toSorted(([a], [b]) => methods.indexOf(a) - methods.indexOf(b)))
      for (const path of new Set(names.map((name) => pattern.replace("{id}", name).replaceAll("{id}", "1"))))
        await send(cluster, method, path);
    cluster.expectNoLeak();
  }, 240_000);

  test("finds a value through commands only where the manual says", async () => {
    const cluster = await start(role);
    const { directory } = cluster;
    mkdirSync(`${directory}/bin`);
    // These stubs keep the commands from reaching another host or engine.
    for (const name of ["ssh", "docker"])
      writeFileSync(`${directory}/bin/${name}`, "#!/bin/sh\nexit 255\n", { mode: 0o755 });
    const environment = {
      HOME: directory,
      PATH: `${directory}/bin`,
      DOCKER_HOST: `unix://${directory}/missing`,
      SKEIN_PACKAGE: `${directory}/key`,
    };
    const files = {
      "next-key": "opal-secret-2",
      "next-site": "jade-config-2",
      "other.yml": "services: { a: { image: a } }",
    };
    for (const [name, content] of Object.entries(files)) writeFileSync(`${directory}/${name}`, content);
    const variables = {
      $DIR: directory,
      $HOOK: await startWebhook(cluster),
      $NODE: cluster.nodeId,
      $MANAGER: cluster.manager.address,
    };
    const expand = (line: string): string => line.replace(/\$[A-Z]+/g, (name) => variables[name]);
    const stdin = vi.spyOn(process, "stdin", "get");
    onTestFinished(() => stdin.mockRestore());
    for (const line of commandLines) {
      stdin.mockReturnValue(Readable.from([]) as typeof process.stdin);
      const { stdout, stderr } = await cluster.run(expand(line), { environment, interruptAt: "Forwarding" });
      expect(stderr, line).not.toMatch(/--help' for more information/);
      cluster.record(line, stdout + stderr);
    }
    cluster.expectNoLeak();
  }, 240_000);
});
