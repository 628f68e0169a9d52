import { randomUUID } from "node:crypto";
import { connect } from "node:net";
import { buffer } from "node:stream/consumers";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { openDashboard } from "../../../dashboard/server/local.ts";
import { findUiDirectory } from "../../../dashboard/server/static-files.ts";
import { startBrowser } from "../../../dashboard/ui/test/browser.ts";
import { createEngine } from "../../../manager/api/engine/engine.ts";
import type { TaskUsageSummary, UsageChart } from "../../../model/usage/usage.ts";
import {
  docker,
  eventually,
  lab,
  leader,
  managerNames,
  removeAllServices,
  splitLines,
  waitForContainers,
  waitUntilHealthy,
} from "../harness/cluster.ts";

/* Tests the kernel's resource usage metrics for real containers, and the file browser in a real web browser. */

const odd = "<b>50%41 & 'é'";
const work = `
  mkdir -p /data/empty; cd /data; echo '<i>hello</i>' >"${odd}"; ln -s "${odd}" link; seq 200000 >long
  dd if=/dev/zero of=/dev/shm/held bs=1M count=20
  trap 'exit 0' TERM; while :; do :; done`;
let page: Page;
let task: string;
/** A follower that stays up when the leader is killed. */
let managerHost: string;

beforeAll(async () => {
  await waitUntilHealthy();
  await removeAllServices();
  const where = ["--constraint", "node.hostname==w1", "--limit-cpu", "0.1"];
  await docker("m1", "service", "create", "-d", "--name", "used", ...where, "busybox", "sh", "-c", work);
  await waitForContainers("used", 1);
  task = await docker("m1", "service", "ps", "-q", "--no-trunc", "used");
  const leads = await leader();
  managerHost = managerNames.find((name) => name !== leads) ?? "";
  const api = { connect: connectApi, headers: {} };
  const dashboard = await openDashboard({
    uiDirectory: assertPresent(findUiDirectory(), "built pages"),
    api,
    generateSecret: randomUUID,
  });
  const browser = await startBrowser();
  page = await browser.newPage();
  await page.goto(dashboard.link);
  await page.getByRole("link", { name: "w1" }).waitFor();
  return async () => {
    await browser.close();
    await dashboard.close();
  };
});
afterAll(removeAllServices);

const connectApi = () => connect(lab.host(managerHost).skeinSocket);
const open = (tab: string) => page.goto(new URL(`/tasks/${task}/${tab}`, page.url()).href);
const click = (name: string) => page.getByRole("link", { name, exact: true }).click();

async function get<Result>(path: string): Promise<Result | undefined> {
  const { status, value } = await createEngine(connectApi).get(`/skein/v1/${path}`, AbortSignal.timeout(30_000));
  return status === 200 ? (value as Result) : undefined; // The cast matches the API's response type.
}

test("reports the CPU and memory usage of a task that runs at its CPU limit", async () => {
  await eventually("a tenth of a core and 20 MiB", async () => {
    const [use] = (await get<TaskUsageSummary[]>("usage/tasks")) ?? [];
    return use !== undefined && Math.abs(use.cpu - 0.1) < 0.03 && Math.abs(use.memory / 2 ** 20 - 30) < 10;
  });
});

test("shows a worker's task in a manager's `docker stats`", async () => {
  const [container] = await waitForContainers("used", 1);
  const shown = splitLines(await docker(managerHost, "stats", "--no-stream", "--format", "{{.Container}}"));
  expect(shown.map((id) => id.slice(0, 12))).toContain(container?.id.slice(0, 12));
  expect(await docker(managerHost, "ps")).not.toContain("used.1");
});

test.each(["with", "without"])(
  "lists, displays and downloads a container's files (%s binaries in the container)",
  async (how) => {
    if (how === "without") await docker(managerHost, "exec", "used.1", "rm", "/bin/find");
    await open("files");
    await click("data/");
    await page.getByRole("link", { name: "long" }).waitFor();
    expect(await page.locator(".files li a").allTextContents()).toEqual(["empty/", odd, "link", "long"]);
    for (const [name, text] of [
      [odd, "<i>hello</i>"],
      ["link", "<i>hello</i>"],
      ["empty/", "This directory is empty."],
    ] as const) {
      await click(name);
      await page.getByText(text).waitFor();
      await click("data");
    }
    await click("long");
    await page.getByText("the first 256 KiB").waitFor();
    const [saved] = await Promise.all([
      page.waitForEvent("download"),
      page.getByRole("button", { name: "Download" }).click(),
    ]);
    expect(saved.suggestedFilename()).toBe("long");
    expect(
      String(await buffer(await saved.createReadStream()))
        .trim()
        .split("\n"),
    ).toHaveLength(200_000);
    await open("files?path=/nothing");
    await page.getByRole("alert").getByText("/nothing").waitFor();
  },
);

test("keeps the usage history across a leader change", async () => {
  const firstPoint = async () => {
    const { from = 0, stepMs = 0, steps = [] } = (await get<UsageChart>("services/used/usage")) ?? {};
    const first = steps.findIndex((step) => step !== null);
    return first >= 0 && { at: from + first * stepMs, ...steps[first] };
  };
  const before = await eventually("a measured minute", firstPoint, 150_000);
  const lost = await leader();
  managerHost = managerNames.find((name) => name !== lost) ?? "";
  await lab.killAgent(lost);
  try {
    expect(await eventually("the history on the new leader", firstPoint)).toEqual(before);
    await open("use");
    await page.getByRole("figure", { name: "Memory" }).locator("canvas").waitFor();
  } finally {
    await lab.start(lost);
    await waitUntilHealthy();
  }
}, 300_000);
