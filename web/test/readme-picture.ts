import { fileURLToPath } from "node:url";
import { startBrowser } from "./browser.ts";

/*
 * Renews docs/dashboard.png: node web/test/readme-picture.ts LINK, with the link that `skein dashboard --no-open` prints for
 * the lab of `npm start`, which runs the example stack.
 */

const browser = await startBrowser();
try {
  const page = await browser.newPage({ viewport: { width: 1400, height: 600 } });
  await page.goto(process.argv[2] ?? "");
  await page.getByRole("link", { name: "counter", exact: true }).waitFor();
  await page.waitForTimeout(3_000); // Pictures only: the nodes' figures come.
  await page.screenshot({ path: fileURLToPath(new URL("../../docs/dashboard.png", import.meta.url)), fullPage: true });
} finally {
  await browser.close();
}
