import { rmSync } from "node:fs";
import axe from "axe-core";
import type { Page, WebSocketRoute } from "playwright-core";
import { beforeAll, expect, test } from "vitest";
import { sample } from "../../../manager/api/test/fake-manager.ts";
import { asId } from "../../../model/shared/id.ts";
import { startBrowser } from "./browser.ts";
import { buildUi, MemoryCluster, put } from "./memory-cluster.ts";

/*
 * Tests charts, gauges and task events in a real browser. The file browser needs an engine, so test/e2e/monitoring/resource-usage.e2e.ts
 * covers it.
 */

let cluster: MemoryCluster;
let page: Page;
const loaded: string[] = [];

beforeAll(async () => {
  const [pages, browser] = await Promise.all([buildUi(), startBrowser()]);
  cluster = await MemoryCluster.start(pages);
  const service = sample.service("s1", sample.spec("web"));
  const nodeId = asId<"node">("n1");
  const status = { state: "failed", timestamp: sample.at + 9_000, message: "", containerId: "dead" } as const;
  cluster.write([
    put("node", sample.node(nodeId, "w1")),
    put("service", service),
    ...[1, 2].map((slot) => put("task", sample.task(`t${slot}`, service, { nodeId, slot }))),
    put("task", sample.task("t0", service, { nodeId, status, desiredState: "shutdown" })),
  ]);
  page = await browser.newPage({ viewport: { width: 360, height: 740 } });
  page.on("request", (request) => loaded.push(request.url()));
  await page.goto((await cluster.open()).link);
  await page.getByRole("link", { name: "w1" }).waitFor();
  return async () => {
    await browser.close();
    await cluster.stop();
    rmSync(pages, { recursive: true });
  };
});

const open = (path: string) => page.goto(new URL(path, page.url()).href);

async function expectUsable(): Promise<void> {
  await page.evaluate(axe.source);
  for (const colorScheme of ["light", "dark"] as const) {
    await page.emulateMedia({ colorScheme });
    const { violations } = await page.evaluate<axe.AxeResults>("axe.run()");
    expect(violations.filter(({ impact }) => impact === "serious" || impact === "critical")).toEqual([]);
  }
  expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(360);
}

test("shows CPU, memory and disk on a node card without loading the chart code", async () => {
  await page.locator(".gauges").getByText("75%").waitFor();
  expect(await page.locator(".gauges > div").allTextContents()).toEqual(["CPU50%", "Memory27%", "Disk75%"]);
  expect(loaded.filter((url) => url.includes("/chart-"))).toEqual([]);
});

test.each([
  ["/tasks/t1/use", "25%"],
  ["/services/s1/use", "50%"],
  ["/nodes/n1", "100%"],
])("shows hourly and daily charts for %s", async (path, cores) => {
  await open(path);
  const chart = page.getByRole("figure", { name: "CPU" });
  await chart.getByText(`${cores} of a core`).waitFor();
  expect(loaded.filter((url) => url.includes("/chart-"))).not.toEqual([]);
  await chart.locator(".u-over").hover({ position: { x: 5, y: 20 } });
  await chart.getByText("– of a core").waitFor();
  await Promise.all([page.waitForResponse(/usage\?span=day/), page.getByRole("link", { name: "Last day" }).click()]);
  await chart.getByRole("img", { name: `peak ${cores}` }).waitFor();
  await expectUsable();
});

test("redraws a chart in the theme that the user selects", async () => {
  await page.emulateMedia({ colorScheme: "dark" });
  await open("/tasks/t1/use");
  const drawn = await page.locator("canvas").first().elementHandle();
  await page.getByRole("button", { name: "Theme" }).click();
  expect(await page.evaluate(() => getComputedStyle(document.body).color)).toMatch(/^rgb\(\d\d,/);
  await page.waitForFunction((canvas) => !canvas?.isConnected, drawn);
  await page.evaluate(() => localStorage.removeItem("theme"));
});

test("shows a task's exit reason in the task's event list, as escaped text", async () => {
  const after = (seconds: number): string => new Date(sample.at + seconds * 1_000).toISOString();
  const Health = { Log: [{ End: after(3), ExitCode: 1, Output: "<b>refused</b>" }] };
  const State = { StartedAt: after(2), FinishedAt: after(4), ExitCode: 137, OOMKilled: true, Health };
  cluster.endpoint.engine.replyTo = () => ({ status: 200, value: { Created: after(1), State } });
  await open("/tasks/t0/events");
  for (const text of ["exit code 137, out of memory", "<b>refused</b>"]) await page.getByText(text).waitFor();
  expect(await page.locator(".timeline .badge").allTextContents()).toEqual([
    "Task failed",
    "Container exited",
    "Health check failed",
    "Container started",
    "Container created",
    "Task created",
  ]);
  await expectUsable();
});

test("hides the files and terminal tabs from a viewer", async () => {
  cluster.endpoint.caller = { name: "ann", role: "view" };
  await open("/tasks/t1/files");
  await page.getByRole("link", { name: "Usage", exact: true }).waitFor();
  expect(await page.locator(".tabs a").allTextContents()).toEqual(["Logs", "Usage", "Events"]);
});

test("a terminal is keyboard accessible and can reconnect", async () => {
  cluster.endpoint.caller = { name: "root", role: "admin" };
  let sessions = 0;
  await page.route("**/exec", (route) => route.fulfill({ status: 201, json: { Id: `session${++sessions}` } }));
  const sockets: WebSocketRoute[] = [];
  await page.routeWebSocket(/terminal/, (socket) => void sockets.push(socket));
  await open("/tasks/t0/shell");
  await page.locator(".shell textarea:focus").waitFor({ state: "attached" });
  await page.keyboard.press("Shift+Tab");
  expect(await page.locator(".shell :focus").count()).toBe(0);
  await page.getByText("docker exec -it dead sh").waitFor();
  await sockets[0]?.close();
  await page.getByRole("button", { name: "Reconnect" }).click();
  await expect.poll(() => sockets[1]?.url()).toContain("session2");
  expect(await page.title()).toBe("web.1 · Skein");
  await expectUsable();
});
