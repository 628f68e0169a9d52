import { mkdirSync, rmSync } from "node:fs";
import { parseArgs } from "node:util";
import type { Page } from "playwright-core";
import { asId } from "../../../base/id.ts";
import { startBrowser } from "./browser.ts";
import { edgeCaseCluster } from "./edge-case-cluster.ts";
import { buildUi, MemoryCluster } from "./memory-cluster.ts";
import { listPages, PlannedCluster, shopFile } from "./planned-cluster.ts";
import { addRoutes } from "./route-fixtures.ts";
import { DashboardUser } from "./user.ts";

/*
 * Takes screenshots of all pages, at two sizes and in both themes:
 *
 *   node dashboard/ui/test/screenshots.ts [--only NAME,...] [--full-page] [LINK [DIRECTORY]]
 *
 * LINK comes from `skein dashboard --no-open`. If it is empty, the script uses in-memory clusters, and also captures
 * dialogs and the empty, read-only and disconnected states. A NAME is the start of a file name, such as "shop-stack".
 */

const { values, positionals } = parseArgs({
  options: { only: { type: "string" }, "full-page": { type: "boolean", default: false } },
  allowPositionals: true,
});
const [link = "", outputDirectory = "dist/screenshots"] = positionals;
const selectedNames = values.only?.split(",");
const missingNames = new Set(selectedNames);
const sizes = { wide: { width: 1280, height: 800 }, narrow: { width: 390, height: 844 } } as const;

mkdirSync(outputDirectory, { recursive: true });
const browser = await startBrowser();
const context = await browser.newContext({ viewport: sizes.wide });
const page = await context.newPage();
page.on("console", (message) => console.log(`${message.type()}: ${message.text()}`));
page.on("pageerror", (error) => console.log(`error: ${error.message}`));
try {
  if (link === "") await captureInMemory();
  else await captureFromLink(link);
} finally {
  await browser.close();
}
if (missingNames.size > 0) throw new Error(`--only: no page is named ${[...missingNames].join(", ")}`);

function isSelected(name: string): boolean {
  return selectedNames?.includes(name) ?? true;
}

/** Whether any page of a group is selected. Setting up a group takes several seconds. */
function isGroupSelected(pattern: RegExp): boolean {
  return selectedNames?.some((name) => pattern.test(name)) ?? true;
}

async function captureFromLink(from: string): Promise<void> {
  await page.goto(from);
  await page.getByRole("heading", { name: "Services" }).waitFor();
  const service = await getHref(page, "table.services tbody tr:not(.group) a");
  const node = await getHref(page, ".cards a");
  const stack = await getHref(page, "table.services tr.group a");
  const logs = `${service}/logs`;
  const history = `${service}/history`;
  const settings = `${service}/settings`;
  await capturePages(from, {
    overview: "/",
    ...listPages,
    service,
    edit: `${service}/edit`,
    logs,
    history,
    settings,
    stack,
    node,
  });
}

async function captureInMemory(): Promise<void> {
  const built = await buildUi();
  const cluster = await MemoryCluster.start(built);
  const { endpoint } = cluster;
  try {
    if (isGroupSelected(/^(?:routes|requests)/)) await captureRoutes(built);
    if (isGroupSelected(/^shop-/)) await captureShop(built);
    if (missingNames.size === 0 && selectedNames !== undefined) return;
    const empty = await cluster.open();
    await page.goto(empty.link);
    await capturePages(empty.link, addPrefix("empty", { overview: "/", ...listPages }));
    cluster.write(edgeCaseCluster());
    const text = "GET /orders/18244?include=lines,customer,address&page=3 200 12 ms ";
    endpoint.manager.logRecords = ["longt1", "longt2"].flatMap((taskId, at) =>
      [1, 2, 3].map((times) => ({
        kind: "line",
        nodeId: asId("n1"),
        serviceId: asId("long"),
        taskId: asId(taskId),
        stream: times === 3 ? "stderr" : "stdout",
        timestamp: `2026-01-02T03:04:0${at}.000000000Z`,
        text: Buffer.from(`${text.repeat(times)}\n`),
      })),
    );
    const { link: full } = await cluster.open();
    await page.goto(full);
    await capturePages(full, {
      overview: "/",
      services: "/services",
      failing: "/services/failing",
      waiting: "/services/waiting",
      long: "/services/long",
      logs: "/services/long/logs",
      history: "/services/long/history",
      settings: "/services/long/settings",
      stack: "/stacks/shop",
      nodes: "/nodes",
      node: "/nodes/n2",
      task: "/tasks/failing2",
      activity: "/activity",
      missing: "/services/none",
    });
    endpoint.caller = { name: "visitor", role: "view" };
    const viewers = await cluster.open();
    await page.goto(viewers.link);
    await capturePages(viewers.link, { "viewer-service": "/services/paused", "viewer-node": "/nodes/n4" });
    await page.goto(new URL("/", viewers.link).href);
    await page.getByRole("heading", { name: "Services" }).waitFor();
    await viewers.close();
    await page.getByText("Connection lost").waitFor();
    await captureCurrentPage("lost");
    await page.route("**/api/**", (route) => route.fulfill({ status: 401, body: "" }));
    await page.getByText("works only in the first browser").waitFor();
    await captureCurrentPage("sign-in");
  } finally {
    await cluster.stop();
    rmSync(built, { recursive: true });
  }
}

async function captureRoutes(built: string): Promise<void> {
  const cluster = await MemoryCluster.start(built);
  try {
    const { link: address } = await cluster.open();
    await page.goto(address);
    await capturePages(address, { "routes-empty": "/routes" });
    addRoutes(cluster);
    await capturePages(address, {
      "routes-failed": "/services/api",
      routes: "/routes",
      requests: "/services/web/requests",
    });
  } finally {
    await cluster.stop();
  }
}

/** Captures all pages during an update and a drain, the dialogs, and the steps of a deploy. */
async function captureShop(built: string): Promise<void> {
  const cluster = await MemoryCluster.start(built);
  const user = new DashboardUser(page);
  try {
    const planned = new PlannedCluster(cluster);
    await planned.deployShop();
    for (let run = 0; run < 4; run += 1) planned.play("wait 890000", "work");
    await planned.skein("service", "update", "--detach", "--env-add=WORKERS=6", "shop_web");
    planned.play("report shop_web.1b=ready", "report shop_web.1a=shutdown", "report shop_web.1b=running");
    const { link: address } = await cluster.open();
    await page.goto(address);
    await user.open("w2");
    await user.press("Drain");
    await user.waitForText("could not be scheduled");
    await captureCurrentPage("shop-drain");
    await user.press("Drain", page.getByRole("dialog"));
    await page.getByRole("dialog").waitFor({ state: "detached" });
    await user.open("Access");
    await user.confirmAction("Grant access", "--token", { Name: "ci" });
    await user.press("Grant access");
    await captureCurrentPage("shop-grant");
    await user.press("Cancel");
    await user.press("Search");
    await page.keyboard.type("shop");
    await captureCurrentPage("shop-search");
    await capturePages(
address, addPrefix("shop", planned.pages())    );
    await user.open("Deploy");
    await user.paste(`${shopFile.slice(0, shopFile.indexOf("  db:"))}      `);
    await page.keyboard.type("re");
    await user.waitForText("compose.yml:");
    await captureCurrentPage("shop-editor");
    await user.paste(
      shopFile.replace("web:1.4", "web:1.5").replace("443:443", "8443:443").replace("  backup:", "  dump:"),
    );
    await page.getByLabel("Environment variables").fill("PASSWORD=hunter2");
    await page.getByLabel("Remove services").check();
    await user.plan();
    await user.waitForText("8443:443");
    await captureCurrentPage("shop-plan");
    await user.press("Deploy");
    await user.waitForText("tasks replaced");
    await captureCurrentPage("shop-progress");
    await user.press("Stop deploy");
    await user.waitForText("did not finish");
  } finally {
    await cluster.stop();
  }
}

async function capturePages(from: string, pages: Readonly<Record<string, string>>): Promise<void> {
  await page.locator(".who").waitFor({ state: "attached" }); // Wait until the one-time link has been redeemed.
  for (const [name, path] of Object.entries(pages).filter(([key]) => isSelected(key))) {
    await page.goto(new URL(path, from).href);
    await page.locator("main h1, main .empty-state").first().waitFor({ state: "attached" });
    await page.waitForLoadState("load");
    await page.waitForTimeout(700); // A fixed delay for the lists to load is good enough for screenshots.
    await captureCurrentPage(name);
  }
}

async function captureCurrentPage(name: string): Promise<void> {
  if (!isSelected(name)) return;
  missingNames.delete(name);
  for (const colorScheme of ["light", "dark"] as const) {
    await page.emulateMedia({ colorScheme });
    for (const [size, viewport] of Object.entries(sizes)) {
      await page.setViewportSize(viewport);
      await page.screenshot({ path: `${outputDirectory}/${name}-${size}-${colorScheme}.png`, fullPage: values["full-page"] });
    }
  }
  await page.setViewportSize(sizes.wide);
}

function addPrefix(prefix: string, pages: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  return Object.fromEntries(Object.entries(pages).map(([name, path]) => [`${prefix}-${name}`, path]));
}

async function getHref(from: Page, selector: string): Promise<string> {
  return (await from.locator(selector).first().getAttribute("href")) ?? "/";
}
