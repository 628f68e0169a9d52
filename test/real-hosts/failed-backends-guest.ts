import { release } from "node:os";
import { getErrorMessage } from "../../base/error.ts";
import { failureScenarios, greetingServer, restore } from "../../overlay-net/io/test/failure-scenarios.ts";
import { NamespaceCluster } from "../../overlay-net/io/test/namespace-cluster.ts";

/* Runs inside the virtual machine of vm-failed-backends.long.ts. */

const cluster = await NamespaceCluster.start({ server: greetingServer });
for (const [name, scenario] of Object.entries(failureScenarios)) {
  await restore(cluster);
  console.log(`${name}: ${await scenario(cluster).then(() => "ok", getErrorMessage)}`);
}
console.log(`all scenarios finished on Linux ${release()}`);
await cluster.close();
