import {
  deployStack,
  formatStatusTables,
  publishedPort,
  routeHost,
  waitForConvergence,
  waitForPublishedPort,
  waitForRoute,
} from "./demo.ts";
import { buildDemoImages } from "./images/build.ts";
import { Lab } from "./lab/lab.ts";
import { defaultLab } from "./lab/plan.ts";
import { requirements } from "./setup/requirements.ts";
import { SetupError, setUp } from "./setup/setup.ts";
import { createStepPrinter } from "./tools/steps.ts";

// `npm start` sets up a fresh machine, starts a five-node cluster and deploys a stack. The cluster keeps running
// afterwards.

const size = { managers: 3, workers: 2, agents: true } as const;

async function start(): Promise<void> {
  console.log("Skein: starting a five-node cluster with a demo stack on this machine\n");
  const steps = createStepPrinter(process.stdout);
  await setUp(steps, [requirements.curl, requirements.docker]);
  const lab = new Lab(defaultLab);
  const images = await steps.step("demo images", buildDemoImages);
  await lab.up({ ...size, images, steps });
  const manager = lab.host("m1");
  await steps.step("stack counter", () => deployStack(manager));
  await steps.step("tasks", (reportProgress) => waitForConvergence(manager, reportProgress));
  const page = await steps.step("published port", (reportProgress) => waitForPublishedPort(lab, reportProgress));
  await steps.step("HTTPS route", () => waitForRoute(manager));
  console.log(`\n${await formatStatusTables(manager)}\n`);
  console.log(formatNextSteps(lab, page));
}

function formatNextSteps(lab: Lab, page: string): string {
  const addresses = lab.nodes.map((node) => `  ${node.name}  http://${node.address}:${publishedPort}`);
  const first = lab.host("m1");
  return [
    "The page is published on every node:",
    ...addresses,
    "",
    "Request it from outside the cluster, using the `client` host:",
    `  npm run lab -- exec client -- wget -qO- http://${first.address}:${publishedPort}`,
    ...page
      .trimEnd()
      .split("\n")
      .map((line) => `    ${line}`),
    "",
    `Every node also serves it at https://${routeHost}, with a certificate from the cluster's internal CA:`,
    `  npm run lab -- exec client -- curl -sk --resolve ${routeHost}:443:${first.address} https://${routeHost}`,
    "",
    "Open the dashboard:",
    `  npm run skein -- -H ${lab.endpoint("m1")} dashboard`,
    "",
    "Point the docker CLI at the cluster:",
    `  export DOCKER_HOST=${lab.endpoint("m1")}`,
    "",
    "Simulate a node failure: npm run lab -- kill w1      List all commands: npm run lab -- --help",
    "Remove the cluster: npm stop",
  ].join("\n");
}

try {
  await start();
} catch (error) {
  console.error(`\n${error instanceof Error ? error.message : String(error)}`);
  if (!(error instanceof SetupError)) {
    console.error(
      "\nRun `npm run lab -- status` to see what is running, `npm run lab -- logs m1` to read the logs, or `npm start` to retry.",
    );
  }
  process.exitCode = 1;
}
