import { getErrorMessage } from "../../base/error.ts";
import { startDemoLab } from "../demo-lab.ts";
import { formatLinks } from "../lab/gateway/control.ts";
import { Lab } from "../lab/lab.ts";
import { defaultLab } from "../lab/plan.ts";

// The main process of the container. When it exits, the kernel kills all nodes, as in a power failure. The next start
// restores the cluster from the nodes' disks in the volume.

const compose = "docker compose -f deploy/try/compose.yml";
const nextSteps = `Open a shell in another terminal:
  ${compose} exec lab bash

In that shell:
  docker node ls                 The docker and skein CLIs are connected to the manager m1
  skein service ps counter_web
  lab kill w1                    Simulate a node failure. \`lab start w1\` powers the node on again
  lab links                      Get a new dashboard link

The nodes have no internet access. To run another image, export it with \`docker save\`, and load it:
  ${compose} cp image.tar lab:/tmp/
  ${compose} exec lab lab load /tmp/image.tar

Press Ctrl-C to stop the cluster. To remove it with its data and its image:
  ${compose} down --volumes --rmi local
`;

for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(0));

try {
  console.log("Skein: starting a five-node cluster with a demo stack in this container\n");
  // Docker forwards published ports to the container's own address. compose.yml publishes them only on loopback.
  const links = await startDemoLab(new Lab(defaultLab), "0.0.0.0");
  console.log(`${nextSteps}\n${formatLinks(links)}`);
  setInterval(() => undefined, 3_600_000); // Signal handlers alone do not keep the process running.
} catch (error) {
  console.error(`\n${getErrorMessage(error)}\n\nTo start again with empty disks, first run: ${compose} down --volumes`);
  process.exit(1);
}
