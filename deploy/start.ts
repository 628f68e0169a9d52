import { publishedPort, routeHost } from "./demo.ts";
import { startDemoLab } from "./demo-lab.ts";
import { formatLinks, type Links } from "./lab/gateway/control.ts";
import { Lab } from "./lab/lab.ts";
import { defaultLab } from "./lab/plan.ts";
import { SetupError } from "./setup/setup.ts";

// `npm start` sets up a fresh machine, starts a five-node cluster and deploys a stack. The cluster keeps running
// afterwards.

async function start(): Promise<void> {
  console.log("Skein: starting a five-node cluster with a demo stack on this machine\n");
  const lab = new Lab(defaultLab);
  console.log(formatNextSteps(lab, await startDemoLab(lab, "127.0.0.1")));
}

function formatNextSteps(lab: Lab, links: Links): string {
  const addresses = lab.nodes.map((node) => `  ${node.name}  http://${node.address}:${publishedPort}`);
  const first = lab.host("m1");
  return [
    "Inside the lab, the example is published on every node:",
    ...addresses,
    "",
    `Every node also serves it at https://${routeHost}, with a certificate from the cluster's internal CA:`,
    `  npm run lab -- exec client -- curl -sk --resolve ${routeHost}:443:${first.address} https://${routeHost}`,
    "",
    "Point the docker CLI at the cluster, as root:",
    `  export DOCKER_HOST=${lab.endpoint("m1")}`,
    "",
    "The nodes have no internet access. To run another image, export it with `docker save`, and load it:",
    "  npm run lab -- load /tmp/image.tar",
    "",
    "Simulate a node failure: npm run lab -- kill w1      List all commands: npm run lab -- --help",
    "Get a new dashboard link: npm run lab -- links       Remove the cluster: npm stop",
    "",
    formatLinks(links),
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
