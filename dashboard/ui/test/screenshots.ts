import { mkdirSync, rmSync } from "node:fs";
import { parseArgs } from "node:util";
import type { Page } from "playwright-core";
import { startBrowser } from "./browser.ts";
import { buildUi, MemoryCluster } from "./memory-cluster.ts";
import { listPages } from "./planned-cluster.ts";
import { scenes, Tour } from "./scenes.ts";

/*
 * Takes screenshots of all pages, at two widths and in both themes:
 *
 *   node dashboard/ui/test/screenshots.ts [--only NAME,...] [LINK [DIRECTORY]]
 *
 * LINK comes from `skein dashboard --no-open`. If it is empty, the script captures the in-memory scenes of scenes.ts.
 * A NAME is a scene, such as "shop", or one of its views, such as "shop-stack". With a LINK, the only scene is "live".
 */

const { values, positionals } = parseArgs({ options: { only: { type: "string" } }, allowPositionals: true });
const [link = "", outputDirectory = "dist/screenshots"] = positionals;
const selectedNames = values.only?.split(",");
const missingNames = new Set(selectedNames);
const sizes = { narrow: { width: 390, height: 844 }, wide: { width: 1280, height: 800 } } as const;
const maxHeight = 3_000;

mkdirSync(outputDirectory, { recursive: true });
const browser = await startBrowser();
try {
  if (link === "") await captureInMemory();
  else await captureScene("live", tourLiveCluster);
} finally {
  await browser.close();
}
if (missingNames.size > 0) throw new Error(`--only: no scene or view is named ${[...missingNames].join(", ")}`);

async function captureInMemory(): Promise<void> {
  const built = await buildUi();
  try {
    for (const [name, scene] of Object.entries(scenes)) {
      if (selectedNames?.every((selected) => selected.split("-")[0] !== name)) continue;
      const cluster = await MemoryCluster.start(built);
      await captureScene(name, (tour) => scene(tour, cluster)).finally(() => cluster.stop());
    }
  } finally {
    rmSync(built, { recursive: true });
  }
}

async function tourLiveCluster(tour: Tour): Promise<void> {
  const getHref = async (selector: string): Promise<string> =>
    (await tour.page.locator(selector).first().getAttribute("href")) ?? "/";
  await tour.signIn(link);
  const service = await getHref("table.services tbody tr:not(.group) a");
  const node = await getHref(".cards a");
  const stack = await getHref("table.services tr.group a");
  const tabs = Object.fromEntries(["edit", "logs", "history", "settings"].map((tab) => [tab, `${service}/${tab}`]));
  await tour.showPages({ overview: "/", ...listPages, service, ...tabs, stack, node });
}

async function captureScene(scene: string, run: (tour: Tour) => Promise<void>): Promise<void> {
  const page = await browser.newPage({ viewport: sizes.wide });
  page.on("pageerror", (error) => console.log(`${scene}: ${error.message}`));
  const inspect = async (view: string): Promise<void> => {
    const names = [scene, `${scene}-${view}`];
    if (selectedNames?.every((selected) => !names.includes(selected))) return;
    for (const name of names) missingNames.delete(name);
    await captureView(page, `${scene}-${view}`);
  };
  await run(new Tour(page, inspect)).finally(() => page.close());
}

async function captureView(page: Page, name: string): Promise<void> {
  await page.mouse.move(600, 0);
  for (const [size, viewport] of Object.entries(sizes)) {
    await page.setViewportSize(viewport);
    // A full-page screenshot would leave virtualized tables blank, so the viewport grows instead.
    const height = await page.evaluate(
      () => (document.querySelector(".overlay") ?? document.documentElement).scrollHeight,
    );
    if (height > viewport.height) await page.setViewportSize({ ...viewport, height: Math.min(height, maxHeight) });
    for (const colorScheme of ["dark", "light"] as const) {
      await page.emulateMedia({ colorScheme });
      await page.screenshot({ path: `${outputDirectory}/${name}-${size}-${colorScheme}.png`, caret: "initial" });
    }
  }
  await page.setViewportSize(sizes.wide);
}
