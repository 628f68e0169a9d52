import { mkdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type Dashboard, openDashboard } from "../../../dashboard/server/local.ts";
import { startBrowser } from "../../../dashboard/ui/test/browser.ts";
import { buildUi } from "../../../dashboard/ui/test/memory-cluster.ts";
import { DashboardUser } from "../../../dashboard/ui/test/user.ts";
import { buildDemoImages } from "../../../deploy/images/build.ts";
import { Lab } from "../../../deploy/lab/lab.ts";
import { getLabPaths } from "../../../deploy/lab/plan.ts";
import { attempt, run } from "../../../deploy/tools/command.ts";
import { environment, labName, root } from "../harness/cluster.ts";

/*
 * Breaks a service, a job, a route, a backup and a node in turn. Every page of the dashboard that shows the object must
 * agree with the CLI, before and after the repair.
 */

const lab = new Lab(`${labName}df`);
const { stateDirectory } = getLabPaths(lab.name);
const target = `${stateDirectory}/backups`;
const screenshots = `${root}/dist/dashboard-faults`;
const timeout = 90_000;

/** A file in a volume switches each fault on. */
const stackFile = `
x-service: &service
  image: busybox
  stop_grace_period: 0s
  deploy: &deploy { placement: { constraints: [node.hostname == w1] } }
services:
  web:
    <<: *service
    volumes: ["web:/data"]
    x-skein: { http: { host: shop.test, port: 80, tls: "off" } }
    command:
      - sh
      - -c
      - |
        mkdir -p /www/cgi-bin; echo data >/data/file
        printf '%s\\n' '#!/bin/sh' 'test ! -e /data/no-response && printf "Content-Type: text/plain\\r\\n\\r\\nok"' >/www/cgi-bin/index.cgi
        chmod +x /www/cgi-bin/index.cgi; httpd -h /www
        until test -e /data/crash; do sleep 0.2; done; exit 3
  report:
    <<: *service
    volumes: ["report:/data"]
    command: [sh, -c, 'test ! -e /data/full || { echo "disk full" >&2; exit 7; }']
    deploy: { <<: *deploy, mode: replicated-job, labels: { skein.schedule: "0 3 1 1 *" } }
volumes: { web: {}, report: {} }
`;

let uiDirectory: string;
let dashboard: Dashboard;
let browser: Browser;
let page: Page;

/** Returns both output streams, because warnings contain the causes. */
async function skein(...args: readonly string[]): Promise<string> {
  const env = environment(lab.host("m1").skeinSocket);
  const { stdout, stderr } = await attempt([process.execPath, `${root}/cli/main.ts`, ...args], { env });
  return `${stdout}${stderr}`;
}

async function changeVolume(volume: string, ...command: readonly string[]): Promise<void> {
  const mount = ["-v", `${volume}:/data`, "-w", "/data", "--network", "none"];
  await run(["docker", "run", "--rm", ...mount, "busybox", ...command], {
    env: environment(lab.host("w1").engineSocket),
  });
}

async function expectCli(command: string, pattern: RegExp): Promise<void> {
  await expect.poll(() => skein(...command.split(" ")), { timeout, interval: 1_000 }).toMatch(pattern);
}

async function expectPages(name: string, patternsByPath: Readonly<Record<string, RegExp>>): Promise<void> {
  for (const [path, pattern] of Object.entries(patternsByPath)) {
    await new DashboardUser(page).visit(path);
    const read = async (): Promise<string> =>
      (await page.getByRole("main").allInnerTexts()).join().replace(/\s+/g, " ");
    await expect.poll(read, { timeout: 40_000, message: path }).toMatch(pattern);
    await page.screenshot({ path: `${screenshots}/${name}${path.replaceAll("/", "-")}.png` });
  }
}

async function expectHealthy(): Promise<void> {
  await new DashboardUser(page).visit("/");
  await page.getByText("No problems detected").waitFor();
  await expectPages("healthy", {
    "/stacks": /shop healthy/,
    "/services": /web running/,
    "/routes": /shop_web ready 1\/1/,
    "/alerts": /No alerts are firing/,
  });
  await expectCli("route ls", /1\/1 .* ready\n$/);
}

async function sendRequests(): Promise<string> {
  const wget = `busybox wget -qO- --header "Host: shop.test" http://${lab.host("m1").address}/ 2>&1`;
  return (await lab.exec("client", ["sh", "-c", `for n in 1 2 3 4 5; do ${wget}; done; true`])).stdout;
}

beforeAll(async () => {
  await lab.down();
  const images = (await buildDemoImages(() => undefined)).filter(({ name }) => name.startsWith("busybox"));
  await lab.up({ managers: 1, workers: 1, agents: true, images });
  writeFileSync(`${stateDirectory}/compose.yml`, stackFile);
  expect(await skein("stack", "deploy", "-c", `${stateDirectory}/compose.yml`, "shop")).toMatch(/shop_web .*running/);
  [uiDirectory, browser] = await Promise.all([buildUi(), startBrowser()]);
  const api = { connect: () => connect(lab.host("m1").skeinSocket), headers: {} };
  dashboard = await openDashboard({ uiDirectory, api, generateSecret: () => crypto.randomUUID() });
  page = await browser.newPage({ viewport: { width: 1280, height: 800 } });
  page.setDefaultTimeout(timeout);
  await page.goto(dashboard.link);
  await page.getByRole("heading", { name: "Overview" }).waitFor();
  mkdirSync(target);
  await skein("backup", "target", "add", "--allow-local", "disk", target);
});

afterAll(async () => {
  await browser?.close();
  await dashboard?.close();
  await lab.down();
  if (uiDirectory !== undefined) rmSync(uiDirectory, { recursive: true });
});

test("shows no problem for a stack that works", expectHealthy);

test("shows a job that is retried, and links to its output", async () => {
  await changeVolume("shop_report", "touch", "full");
  await skein("service", "restart", "--detach", "shop_report");
  await expectCli("service runs shop_report", /running +task: non-zero exit \(7\); retrying/);
  await expectPages("job", {
    "/": /Job shop_report is failing.*exit \(7\); retrying/,
    "/jobs": /shop_report failing .*retrying/,
    "/stacks": /shop 1 problem/,
    "/services/shop_report/runs": /retrying 7 task: non-zero exit \(7\)/,
  });
  await page.getByRole("link", { name: /^View logs of the run/ }).click();
  await page.getByRole("log").getByText("disk full").first().waitFor();
  await changeVolume("shop_report", "rm", "full");
  await skein("service", "restart", "--detach", "shop_report");
  await expectCli("service runs shop_report", /complete/);
  await expectPages("job-repaired", {
    "/jobs": /shop_report scheduled/,
    "/services/shop_report/runs": /complete .* 0 View/,
  });
  await expectHealthy();
});

test("shows a route whose task sends no response", async () => {
  const whileSending = async (check: Promise<void>): Promise<void> => {
    let isDone = false;
    const result = check.finally(() => {
      isDone = true;
    });
    const send = async (): Promise<void> => {
      while (!isDone) await sendRequests();
    };
    await Promise.all([result, send()]);
  };
  await changeVolume("shop_web", "touch", "no-response");
  expect(await sendRequests()).toContain("502");
  const cause = "status 502, the task closed the connection without a response";
  await whileSending(expectCli("route ls", new RegExp(`1/1 .* failing\n.*${cause}`)));
  await whileSending(expectPages("route", { "/routes": new RegExp(`shop_web failing 1/1 .*/s.* 100% .*${cause}`) }));
  await expectPages("route", {
    "/": /Requests to shop.test are failing .*View requests/,
    "/stacks": /shop 1 problem/,
    "/services/shop_web": /requests failing/,
  });
  await changeVolume("shop_web", "rm", "no-response");
  await whileSending(expectCli("route ls", /1\/1 .* ready\n$/));
  await expectHealthy();
});

test("shows a failed backup on the volume", async () => {
  await skein("backup", "run", "shop_web");
  renameSync(target, `${target}.away`);
  writeFileSync(target, "");
  await skein("backup", "run", "shop_web");
  await expectCli("backup runs shop_web", /failed/);
  await expectPages("backup", {
    "/": /The last backup of shop_web failed .*View volume/,
    "/services": /web backup problem/,
    "/stacks": /shop \d problems?/,
    "/volumes/shop_web": /The last backup of shop_web failed/i,
  });
  rmSync(target);
  renameSync(`${target}.away`, target);
  await skein("backup", "run", "shop_web");
  await expectHealthy();
});

test("shows a node that is down, and leads from its service to the volume", async () => {
  await lab.kill("w1");
  await expectCli("node ls", /w1 +Down/);
  await expectPages("node", {
    "/nodes": /Node w1 is down/,
    "/nodes/w1": /Node w1 is down/,
    "/routes": /shop_web no backends/,
    "/": /shop_web (is not|cannot be confirmed as) running .*View volume/,
  });
  await lab.start("w1");
  await expectCli("node ls", /w1 +Ready/);
  await expectHealthy();
});

test("shows a crash loop, and its cause on the route", async () => {
  await changeVolume("shop_web", "touch", "crash");
  await expectCli("route ls", /no-backends\n.*shop_web is not running: task: non-zero exit \(3\)/);
  await expectPages("service", {
    "/": /shop_web is not running task: non-zero exit \(3\)/i,
    "/routes": /no backends 0\/1 .*shop_web is not running: task: non-zero exit \(3\)/,
    "/stacks": /shop 1 problem/,
    "/stacks/shop": /shop_web is not running/,
    "/services": /web not running/,
  });
  await changeVolume("shop_web", "rm", "crash");
  await skein("service", "restart", "shop_web");
  await expectHealthy();
});
