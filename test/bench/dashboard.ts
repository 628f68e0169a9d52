import { rmSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { startBrowser } from "../../dashboard/ui/test/browser.ts";
import { largeCluster } from "../../dashboard/ui/test/large-cluster.ts";
import { buildUi, MemoryCluster, put } from "../../dashboard/ui/test/memory-cluster.ts";
import { asId } from "../../model/shared/id.ts";

/*
 * Benchmarks the dashboard with 1,000 services and 5,000 tasks, including the load that an open page puts on the
 * manager. Usage: node test/bench/dashboard.ts
 */

/** Runs in the browser, and returns the frame durations in ascending order. */
const scrolling = `(async () => {
  const times = [];
  let before = performance.now();
  for (let step = 0; step < 200; step++) {
    scrollBy(0, 150);
    await new Promise(requestAnimationFrame);
    times.push(performance.now() - before);
    before = performance.now();
  }
  scrollTo(0, 0);
  return times.sort((left, right) => left - right);
})()`;

const pages = await buildUi();
const cluster = await MemoryCluster.start(pages);
cluster.write(largeCluster());
const browser = await startBrowser();
try {
  const context = await browser.newContext({ viewport: { width: 1280, height: 800 } });
  const page = await context.newPage();
  const devtools = await context.newCDPSession(page);
  await devtools.send("Performance.enable");
  const { link } = await cluster.open();
  let bytes = 0;
  page.on("response", (response) => {
    bytes += Number(response.headers()["content-length"] ?? 0);
  });
  const began = performance.now();
  await page.goto(link);
  await page.getByRole("link", { name: "service-0", exact: true }).waitFor();
  await page.evaluate("new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)))");
  report("first page", performance.now() - began, "ms");
  report("first page: size without the streamed cluster state", bytes / 1_000, "KB");

  const { origin } = new URL(link);
  for (const path of ["/services", "/"]) {
    await page.goto(origin + path);
    await page.getByRole("link", { name: "service-0", exact: true }).waitFor();
    const frames = await page.evaluate<number[]>(scrolling);
    report(`${path}: median frame time while scrolling`, frames[100] ?? 0, "ms");
    report(`${path}: p95 frame time while scrolling`, frames[190] ?? 0, "ms");
    const managerBefore = process.cpuUsage();
    const pageBefore = await scriptSeconds(devtools);
    const changes = 20;
    for (let at = 0; at < changes; at++) {
      const task = cluster.rows.task(asId(`s${at}t1`));
      if (task !== undefined) cluster.write([put("task", { ...task, desiredState: "running" })]);
      await sleep(300);
    }
    const { user, system } = process.cpuUsage(managerBefore);
    report(
      `${path}: browser CPU time per change`,
      (((await scriptSeconds(devtools)) - pageBefore) * 1_000) / changes,
      "ms",
    );
    report(`${path}: manager CPU time per change`, (user + system) / 1_000 / changes, "ms");
  }
  const managerBefore = process.cpuUsage();
  const pageBefore = await scriptSeconds(devtools);
  // During this minute, the overview page stays open and polls the nodes' resource usage several times.
  await sleep(60_000);
  const { user, system } = process.cpuUsage(managerBefore);
  report("manager CPU usage with an idle page", ((user + system) / 1e6 / 60) * 100, "% of a core");
  report(
    "browser CPU usage of an idle page",
    (((await scriptSeconds(devtools)) - pageBefore) / 60) * 100,
    "% of a core",
  );
} finally {
  await browser.close();
  await cluster.stop();
  rmSync(pages, { recursive: true });
}

/**
 * Returns the total time that the page's main thread has been busy. This is wall-clock time, so it includes waiting for
 * a CPU on a busy host.
 */
async function scriptSeconds(devtools: {
  send(method: "Performance.getMetrics"): Promise<{ metrics: { name: string; value: number }[] }>;
}): Promise<number> {
  const { metrics } = await devtools.send("Performance.getMetrics");
  return metrics.find(({ name }) => name === "TaskDuration")?.value ?? 0;
}

function report(what: string, value: number, unit: string): void {
  console.log(`${what}: ${value.toFixed(value < 10 ? 2 : 0)} ${unit}`);
}
