import { fileURLToPath } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { hasNetworkNamespaces } from "../../../test/runner/host.ts";
import { Agent } from "../test/agent-process.ts";
import { Namespace } from "../test/namespace.ts";

const script = fileURLToPath(new URL("../test/agent.ts", import.meta.url));
const self = {
  kind: "self",
  nodeId: "n1",
  hostname: "n1",
  wantedRole: "worker",
  slice: 1,
  dataPathAddress: "10.99.1.2",
  meshPool: "10.200.0.0/16",
  dataPathPort: 4_789,
};

test.runIf(hasNetworkNamespaces)("waits a limited time for a new node to set up its data plane", async () => {
  const node = await Namespace.create();
  onTestFinished(() => node.close());
  await node.sh(
    "ip link add eth0 up type veth peer name eth1; ip link set eth1 up; ip address add 10.99.1.2/24 dev eth0",
  );
  const agent = new Agent(node.inside([process.execPath, script, "/run/skein"]));
  onTestFinished(() => agent.kill());
  await agent.readResponse();
  const prepare = { kind: "diagnose", step: { step: "prepare" } };
  expect((await agent.send(prepare)).error).toBe("its data plane is not set up yet");
  const { error } = await agent.send({ kind: "concurrent", commands: [prepare, { kind: "apply", items: [self] }] });
  expect(error).toBeUndefined();
});
