import { cpSync, rmSync } from "node:fs";
import { join } from "node:path";
import { Lab } from "../../../deploy/lab/lab.ts";
import { run } from "../../../deploy/tools/command.ts";
import { environment, labName } from "../../e2e/harness/cluster.ts";
import { startSmallLab } from "../../e2e/harness/small-lab.ts";
import { previousSkeind } from "../../e2e/upgrade/previous-version.ts";

/**
 * Copies the network driver's files into `output`/network. The in-process cluster has no data plane, so they come from
 * a lab with one node, on which a task with a published port and a standalone container share an overlay network.
 */
export async function writeNetworkFiles(commit: string, output: string): Promise<void> {
  const lab = new Lab(labName);
  try {
    await startSmallLab(lab, 1, 0);
    const { skeinSocket, stateDirectory } = lab.host("m1");
    const docker = (line: string) => run(["docker", ...line.split(" ")], { env: environment(skeinSocket) });
    // The lab forms its cluster with the current CLI, which rejects old daemons.
    await docker("swarm leave --force");
    await lab.stopAgent("m1");
    rmSync(join(stateDirectory, "skein"), { recursive: true });
    process.env["SKEIN_LAB_SKEIND"] = await previousSkeind(commit);
    await lab.start("m1");
    for (const line of [
      "swarm init",
      "network create --driver overlay --attachable --subnet 10.9.0.0/24 front",
      "service create --no-resolve-image --quiet --update-monitor 1s --network front -p 8080:80 busybox httpd -f",
      "run --detach --network front busybox httpd -f",
    ])
      await docker(line);
    await lab.stopAgent("m1");
    const filter = (path: string): boolean => /\/(network|attachments\.json|networks\.json)$/.test(path);
    cpSync(join(stateDirectory, "skein/network"), join(output, "network"), { recursive: true, filter });
  } finally {
    delete process.env["SKEIN_LAB_SKEIND"];
    await lab.down();
  }
}
