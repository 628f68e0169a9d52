import { readFileSync, rmSync } from "node:fs";
import { connect } from "node:net";
import { packTar } from "modern-tar";
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { openDashboard } from "../../../../dashboard/server/local.ts";
import { startBrowser } from "../../../../dashboard/ui/test/browser.ts";
import { buildUi } from "../../../../dashboard/ui/test/memory-cluster.ts";
import { Tour } from "../../../../dashboard/ui/test/scenes.ts";
import { accessRoles } from "../../../../model/cluster/access.ts";
import { root } from "../../../runner/step.ts";
import { PlantedCluster } from "./cluster.ts";

/* Searches every page of the dashboard for planted secrets, with Chromium and as each role. */

/** Matches the URLs of each route in the dashboard's table. */
const routePatterns = [...readFileSync(`${root}/dashboard/ui/src/routes.tsx`, "utf8").matchAll(/path="(.+?)"/g)].map(
  ([, path = ""]) => new RegExp(`^${path.replace(/\/:\w+\?/g, "(/[^/]+)?").replace(/:\w+/g, "[^/]+")}$`),
);
/** The dashboard offers no link to these pages to some roles, but anyone can enter their URLs. */
const startPaths =
  "/ /deploy /services/new /services/shop_db/edit /stacks/shop/history/1 /secrets/shop_key /configs/shop_site /volumes/shop_data /routes /jobs /backups /images /alerts /activity /access".split(
    " ",
  );

let browser: Browser;
let uiDirectory: string;
beforeAll(async () => {
  [uiDirectory, browser] = await Promise.all([buildUi(), startBrowser()]);
}, 480_000);
afterAll(async () => {
  await browser.close();
  rmSync(uiDirectory, { recursive: true });
});

/** Responds like an engine whose files all contain the secret. */
async function imitateFiles(page: Page): Promise<void> {
  const body = await packTar([{ header: { name: "file", size: 11 }, body: "opal-secret" }]);
  const headers = { "x-docker-container-path-stat": btoa(JSON.stringify({ mode: 0o444, size: 11, linkTarget: "" })) };
  await page.route("**/archive?*", (route) => route.fulfill({ headers, body: Buffer.from(body) }));
}

test.each(accessRoles)(
  "the %s role finds a value on a page only where the manual says",
  async (role) => {
    const cluster = new PlantedCluster(role);
    onTestFinished(() => cluster.stop());
    await cluster.start();
    const api = { connect: () => connect(cluster.socket), headers: {} };
    const dashboard = await openDashboard({ uiDirectory, api, generateSecret: () => crypto.randomUUID() });
    onTestFinished(() => dashboard.close());
    const page = await browser.newPage();
    onTestFinished(() => page.close());
    page.setDefaultTimeout(60_000);

    const tasks = await cluster.listIds("tasks");
    const paths = new Set([...startPaths, ...tasks.map((id) => `/tasks/${id}`)]);
    const tour = new Tour(page, async (path) => {
      const fields = await page.locator("input, textarea").evaluateAll((all) => all.map(({ value }) => value));
      const isTaskLog = /^\/tasks\/\w+$/.test(path);
      cluster.record(isTaskLog ? `${path}/logs` : path, (await page.content()) + fields.join());
      const links = await page.locator("a[href^='/']").evaluateAll((all) => all.map(({ pathname }) => pathname));
      // The Files tab is checked below, and a terminal shows what the user requests.
      for (const link of links) if (!/\/(?:files|shell)$/.test(link)) paths.add(link);
    });
    await tour.signIn(dashboard.link);
    for (const path of paths) await tour.showPages({ [path]: path });
    expect(routePatterns.length).toBeGreaterThan(15);
    expect(routePatterns.filter((pattern) => ![...paths].some((path) => pattern.test(path)))).toEqual([]);
    cluster.expectNoLeak();

    await imitateFiles(page);
    const [{ ID }] = (await cluster.manager.request("GET", `/tasks?filters={"service":["shop_db"]}`)).body;
    const readFile = async (path: string): Promise<string> => {
      await tour.showPages({ files: `/tasks/${ID}/files?path=${path}` });
      return await page
        .locator(".files")
        .allTextContents()
        .then((texts) => texts.join());
    };
    for (const path of ["/run/secrets/key", "/site"]) expect(await readFile(path), path).not.toContain("opal");
    expect((await readFile("/other")).includes("opal")).toBe(role !== "view");
  },
  900_000,
);
