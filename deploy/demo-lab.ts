import { getErrorMessage } from "../base/error.ts";
import { buildFromSource, isBuildOutdated } from "../dashboard/server/source-build.ts";
import {
  deployStack,
  formatStatusTables,
  publishedPort,
  waitForConvergence,
  waitForPublishedPort,
  waitForRoute,
} from "./demo.ts";
import { buildDemoImages } from "./images/build.ts";
import { ensureGateway, type Links, requestLinks } from "./lab/gateway/control.ts";
import { choosePorts } from "./lab/gateway/ports.ts";
import type { Lab } from "./lab/lab.ts";
import { repositoryRoot } from "./lab/plan.ts";
import { requirements } from "./setup/requirements.ts";
import { setUp } from "./setup/setup.ts";
import { createStepPrinter } from "./tools/steps.ts";

const size = { managers: 3, workers: 2, agents: true } as const;

/**
 * Starts or repairs a five-node lab with the demo stack, and prints its progress. Browsers reach the example and the
 * dashboard through `listenAddress`.
 */
export async function startDemoLab(lab: Lab, listenAddress: string): Promise<Links> {
  const ports = choosePorts(lab.name, process.env);
  const steps = createStepPrinter(process.stdout);
  await setUp(steps, [requirements.curl, requirements.docker]);
  const images = await steps.step("demo images", buildDemoImages);
  await lab.up({ ...size, images, steps });
  const manager = lab.host("m1");
  // The build runs while the stack starts, because that time is mostly spent waiting for health checks.
  const build = buildDashboard();
  await steps.step("stack counter", () => deployStack(manager));
  await steps.step("tasks", (reportProgress) => waitForConvergence(manager, reportProgress));
  await steps.step("published port", (reportProgress) => waitForPublishedPort(lab, reportProgress));
  await steps.step("HTTPS route", () => waitForRoute(manager));
  const links = await steps.step("dashboard", async () => {
    await Promise.all([build, ensureGateway(lab.name, { listenAddress, ports, publishedPort })]);
    return requestLinks(lab.name);
  });
  console.log(`\n${await formatStatusTables(manager)}\n`);
  return links;
}

/** A failure is only a warning, because the lab also works without the dashboard, as after `npm ci --omit=dev`. */
async function buildDashboard(): Promise<void> {
  try {
    if (isBuildOutdated(repositoryRoot)) await buildFromSource(repositoryRoot, new AbortController().signal);
  } catch (error) {
    console.error(`\nWarning: failed to build the dashboard: ${getErrorMessage(error).trim()}`);
  }
}
