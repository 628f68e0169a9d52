import { fileURLToPath } from "node:url";
import { startBrowser } from "./browser.ts";

/*
 * Regenerates docs/dashboard.png. Usage: node dashboard/ui/test/readme-screenshot.ts LINK. To get LINK, run `skein
 * dashboard --no-open` against the `npm start` lab, which runs the example stack.
 */

const browser = await startBrowser();
try {
  const page = await browser.newPage({ viewport: { width: 1600, height: 760 } });
  await page.goto(process.argv[2] ?? "");
  await page.getByRole("link", { name: "counter", exact: true }).waitFor();
  await page.waitForTimeout(3_000); // A fixed delay for the node metrics to load is good enough for a screenshot.
  await page.screenshot({
    path: fileURLToPath(new URL("../../../docs/dashboard.png", import.meta.url)),
    fullPage: true,
  });
} finally {
  await browser.close();
}
