import { rmSync } from "node:fs";
import type { Browser, Locator, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, beforeEach, expect } from "vitest";
import { startBrowser } from "./browser.ts";
import { buildUi, MemoryCluster } from "./memory-cluster.ts";
import { DashboardUser } from "./user.ts";

/* The shared setup of the browser tests. The exported variables always refer to the current test's objects. */

/** The directory of the built UI. */
export let pages: string;
export let browser: Browser;
export let cluster: MemoryCluster;
export let page: Page;
export let user: DashboardUser;

/** Gives each test an empty cluster and a new page, and fails the test on uncaught errors and CSP violations. */
export function setUpDashboardTests(): void {
  const errors: string[] = [];

  beforeAll(async () => {
    [pages, browser] = await Promise.all([buildUi(), startBrowser()]);
  });
  beforeEach(async () => {
    cluster = await MemoryCluster.start(pages);
    page = await browser.newPage({ viewport: { width: 1280, height: 800 } });
    page.setDefaultTimeout(60_000);
    user = new DashboardUser(page);
    page.on("console", (message) => message.text().includes("Content Security Policy") && errors.push(message.text()));
    page.on("pageerror", ({ message }) => errors.push(message));
  });
  afterEach(async () => {
    await page.close();
    await cluster.stop();
    expect(errors.splice(0)).toEqual([]);
  });
  afterAll(async () => {
    await browser?.close();
    rmSync(pages, { recursive: true });
  });
}

/** Signs in to the dashboard and opens a path. */
export async function open(path = "/"): Promise<void> {
  const { link: address } = await cluster.open();
  await page.goto(address);
  // Wait until the one-time link has been redeemed.
  await page.waitForFunction(() => localStorage.getItem("session") !== null);
  if (path !== "/") await page.goto(new URL(path, address).href);
}

export function link(name: string): Locator {
  return page.getByRole("link", { name, exact: true }).first();
}
