import { beforeAll, expect, test } from "vitest";
import { meshVni } from "../../../overlay-net/ipam/vni.ts";
import { docker, eventually, lab, waitUntilHealthy } from "../harness/cluster.ts";

beforeAll(waitUntilHealthy);

test("marks a node as down while its routing mesh is broken", async () => {
  const take = `ip link delete mesh0 && ip link add thief type vxlan id ${meshVni} dstport 4789`;
  // Freeze the host, because a running skeind could recreate mesh0 between the two commands.
  await lab.freeze("w2");
  const result = await lab.exec("w2", ["sh", "-c", take]).finally(() => lab.thaw("w2"));
  expect(result.stderr).toBe("");
  const stateOfW2 = (): Promise<string> =>
    docker("m1", "node", "inspect", "w2", "--format", "{{.Status.State}} {{.Status.Message}}");
  await eventually("w2 to be marked down", async () => (await stateOfW2()).startsWith("down"));
  expect(await stateOfW2()).toContain("the node cannot run tasks");
  await lab.exec("w2", ["ip", "link", "delete", "thief"]);
  await waitUntilHealthy();
});
