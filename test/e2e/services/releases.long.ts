import { writeFileSync } from "node:fs";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { docker, dockerTry, engine, eventually, lab, skein, skeinTry, splitLines } from "../harness/cluster.ts";
import { startSmallLab } from "../harness/small-lab.ts";
import { startOnClient } from "../ingress/processes.ts";
import { previousSkeind } from "../upgrade/previous-version.ts";

/*
 * Tests release commands and canary updates with real engines, a real proxy and both CLIs. The service `db` is a web
 * server that records each request from a release command. Each test continues from the previous test's state.
 */

beforeAll(() => startSmallLab(lab, 1));
afterAll(() => lab.down());

const serve = (script: string): string =>
  JSON.stringify([
    "sh",
    "-c",
    `mkdir -p /www/cgi-bin; printf '%s\\n' '#!/bin/sh' '${script}' >/www/cgi-bin/x; chmod +x /www/cgi-bin/x; trap exit TERM; httpd -f -h /www & wait`,
  ]);
const webScript = 'printf "HTTP/1.0 %s OK\\r\\n\\r\\n%s\\n" $$STATUS $$VERSION';
const dbScript = 'echo $$QUERY_STRING >>/migrations; printf "\\r\\n"';
const migrate =
  'wget -qO- "http://db/cgi-bin/x?$$VERSION" && echo migrating to $$VERSION && sleep $$PAUSE && exit $$CODE';

function writeStack(): string {
  const file = `${lab.host("client").stateDirectory}/releases.yml`;
  writeFileSync(
    file,
    `version: "3.8"
services:
  web:
    image: busybox
    command: ${serve(webScript)}
    environment: { VERSION: "1", STATUS: "200", CODE: "0", PAUSE: "0" }
    ports: ["8080:80"]
    deploy:
      replicas: 2
      update_config: { monitor: 500ms, failure_action: pause }
      rollback_config: { monitor: 500ms }
      restart_policy: { delay: 0s }
      placement: { constraints: [node.role==worker] }
      labels:
        skein.release.command: '${JSON.stringify(["sh", "-c", migrate])}'
        skein.release.wait-for: db
        skein.http.host: shop.test
        skein.http.port: "80"
        skein.http.tls: "off"
        skein.http.next.host: next.test
        skein.http.next.port: "80"
        skein.http.next.tls: "off"
  db:
    image: busybox
    command: ${serve(dbScript)}
    healthcheck: { test: "test -e /www/cgi-bin/x", interval: 2s }
    deploy:
      placement: { constraints: [node.role==manager] }
`,
  );
  return file;
}

async function listMigrations(): Promise<readonly string[]> {
  return splitLines(await engine("m1", "exec", await engine("m1", "ps", "-qf", "name=shop_db"), "cat", "/migrations"));
}

/** Returns the distinct responses to twelve requests. */
async function listResponses(host: string, port = 80): Promise<string> {
  const url = `http://${lab.host("m1").address}:${port}/cgi-bin/x`;
  const loop = `for n in $(seq 12); do curl -s -m 3 -H 'Host: ${host}' ${url} || echo failed; done`;
  return [...new Set(splitLines((await lab.exec("client", ["sh", "-c", loop])).stdout.trim()))].sort().join();
}

async function waitForResponses(expected: string, host = "shop.test", port = 80): Promise<void> {
  await eventually(
    `the responses ${expected} from ${host}`,
    async () => (await listResponses(host, port)) === expected,
  );
}

const update = (flags: string): string[] => [
  "service",
  "update",
  "--no-resolve-image",
  ...flags.split(" "),
  "shop_web",
];

test("on the first `docker stack deploy`, runs the release command after the database has started and before the service's tasks start", async () => {
  await docker("m1", "stack", "deploy", "--detach", "--resolve-image", "never", "-c", writeStack(), "shop");
  await waitForResponses("1");
  expect(await listMigrations()).toEqual(["1"]);
});

test("keeps the old version when the release command fails, and also uses the old version to restart a crashed task", async () => {
  const failed = await skeinTry("m1", ...update("--env-add VERSION=2 --env-add CODE=3"));
  expect(failed).toMatchObject({ code: 1, stderr: expect.stringContaining("  | migrating to 2\n") });
  const old = splitLines(await engine("w1", "ps", "-qf", "name=shop_web"));
  await engine("w1", "kill", ...old);
  await eventually("two new containers", async () => {
    return splitLines(await engine("w1", "ps", "-qf", "name=shop_web")).filter((id) => !old.includes(id)).length === 2;
  });
  await waitForResponses("1");
  const retried = await dockerTry("m1", "service", "update", "shop_web");
  expect(retried).toMatchObject({ code: 1, stderr: expect.stringContaining("the release command failed") });
  expect(await docker("m1", "service", "logs", "shop_web")).toContain("migrating to 2");
  expect(await listMigrations()).toEqual(["1", "2", "2"]);
});

test("runs the release command only once, even if skeind is killed on the leader and on the node that runs the command", async () => {
  await docker("m1", ...update("--detach --env-add VERSION=3 --env-add CODE=0 --env-add PAUSE=8"));
  await eventually("the migration", async () => (await listMigrations()).includes("3"));
  expect(await listResponses("shop.test", 8080)).toBe("1");
  for (const host of ["m1", "w1"]) await lab.killAgent(host);
  for (const host of ["m1", "w1"]) await lab.start(host);
  await waitForResponses("3");
  expect(await listMigrations()).toEqual(["1", "2", "2", "3"]);
});

test("pauses a canary update that the docker CLI started, and aborts the update with a rollback", async () => {
  const held = await dockerTry("m1", ...update("--env-add VERSION=4 --env-add PAUSE=0 --label-add skein.canary=1"));
  expect(held).toMatchObject({ code: 1, stderr: expect.stringContaining("skein service promote shop_web") });
  await waitForResponses("3,4");
  await waitForResponses("3,4", "shop.test", 8080);
  await docker("m1", "service", "rollback", "--detach", "shop_web");
  await waitForResponses("3");
});

test("during a blue-green update, serves the new version only on the preview route until the update is promoted", async () => {
  const labels = ["=100%", ".traffic=0%", ".preview-route=next"].map((label) => `--label-add skein.canary${label}`);
  const output = await skein("m1", ...update(`--env-add VERSION=5 --env-add PAUSE=0 ${labels.join(" ")}`));
  expect(output).toContain("To continue, run: skein service promote shop_web");
  await waitForResponses("5", "next.test");
  expect([await listResponses("shop.test"), await listResponses("shop.test", 8080)]).toEqual(["3", "3"]);
  await skein("m1", "service", "promote", "shop_web");
  await waitForResponses("5");
});

test("rolls back a canary that returns errors, and promotes a healthy canary", async () => {
  const url = `http://${lab.host("m1").address}/cgi-bin/x`;
  const traffic = `(while sleep 0.05; do curl -s -m 3 -o /dev/null -H 'Host: shop.test' ${url}; done) & read -r _; kill $!`;
  onTestFinished(startOnClient(["sh", "-c", traffic]).stop);
  const labels = ["=1", ".traffic=auto", ".promote-after=10s"].map((label) => `--label-add skein.canary${label}`);
  const flags = `--update-failure-action rollback ${labels.join(" ")}`;
  const failed = await skeinTry("m1", ...update(`--env-add VERSION=6 --env-add STATUS=500 ${flags}`));
  expect(failed).toMatchObject({ code: 1, stderr: expect.stringContaining("responses had a 5xx status") });
  await waitForResponses("5");
  await docker("m1", ...update(`--env-add VERSION=7 ${flags}`));
  await waitForResponses("7");
  expect(await skein("m1", "audit")).toMatch(/healthy for 10s; 0 of [1-9]\d* responses/);
});

test("runs the release command and the canary task on a worker that runs the previous Skein version", async () => {
  await lab.stopAgent("w1");
  process.env["SKEIN_LAB_SKEIND"] = await previousSkeind();
  await lab.start("w1").finally(() => delete process.env["SKEIN_LAB_SKEIND"]);
  // The empty `skein.release.entrypoint` label must clear the service's entrypoint. Otherwise the release command
  // fails.
  const labels = [
    "--label",
    "skein.release.command=true",
    "--label",
    "skein.release.entrypoint=",
    "--label",
    "skein.canary=1",
  ];
  const flags =
    "--no-resolve-image --name old --constraint node.role==worker --stop-grace-period 0s --update-monitor 500ms";
  await skein("m1", "service", "create", ...flags.split(" "), ...labels, "--entrypoint", "sleep", "busybox", "1d");
  expect(await skein("m1", "service", "update", "--env-add", "VERSION=2", "old")).toContain("To continue");
  await skein("m1", "service", "promote", "old");
  expect(await docker("m1", "service", "inspect", "--format", "{{.UpdateStatus.State}}", "old")).toBe("completed");
});
