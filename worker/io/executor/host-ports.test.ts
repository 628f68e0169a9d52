import { once } from "node:events";
import { createServer } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { MemoryEngine } from "../../engine/test/memory.ts";
import { listNewHostPorts } from "../../host-ports.ts";
import { sampleTask } from "../../test/sample.ts";
import { WorkerHarness } from "../test/harness.ts";
import { RecordingDataPlane } from "../test/recording-data-plane.ts";

const publish = (PublishedPort) => [{ Protocol: "tcp", PublishMode: "host", TargetPort: 80, PublishedPort }];

async function startWithListener(address) {
  const server = createServer().listen(0, address);
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const engine = new MemoryEngine();
  engine.images.add("busybox:latest");
  const harness = await WorkerHarness.open(engine, new RecordingDataPlane(engine.calls));
  onTestFinished(() => harness.close());
  await harness.start();
  const { port } = server.address();
  return { harness, port, ports: publish(port) };
}

test.for(["0.0.0.0", "127.0.0.1"])("rejects a task when a process listens on its port on %s", async (address) => {
  const { harness, port, ports } = await startWithListener(address);
  harness.leader.assign(sampleTask("t1", { ports }));
  await harness.untilState("t1", "rejected");
  expect(harness.leader.lastOf("t1").error).toContain(`port ${port}/tcp is in use on alpha`);
});

test("checks the port of a prepared task only when the task starts", async () => {
  const { harness, ports } = await startWithListener("0.0.0.0");
  harness.leader.assign(sampleTask("t1", { ports, desiredState: "ready" }));
  await harness.untilState("t1", "ready");
  harness.leader.assign(sampleTask("t1", { ports }));
  await harness.untilState("t1", "failed");
  expect(harness.leader.lastOf("t1").error).toContain("is in use");
});

test.for([{ "skein.take-ports": "true" }, { "skein.publish-on": "10.0.0.0/8" }])(
  "starts a task next to a listener on 127.0.0.1 with %o",
  async (serviceLabels) => {
    const { harness, ports } = await startWithListener("127.0.0.1");
    harness.leader.assign(sampleTask("t1", { ports, serviceLabels }));
    await harness.untilState("t1", "running");
    expect(harness.leader.lastOf("t1").error).toBeUndefined();
  },
);

test.for([
  ["is running", "service1", "running", 3_600_000, []],
  ["has just exited", "service1", "exited", 10_000, []],
  ["exited an hour ago", "service1", "exited", 3_600_000, ["22/tcp"]],
  ["never started", "service1", "created", 0, ["22/tcp"]],
  ["belongs to another service", "service2", "exited", 0, ["22/tcp"]],
])("selects the ports to check when the previous task %s", ([, serviceId, state, now, expected]) => {
  const ports = publish(22);
  const previous = { item: sampleTask("t1", { ports, serviceId }), container: { state }, report: { timestamp: 0 } };
  expect(listNewHostPorts(sampleTask("t2", { ports }), [previous], now)).toEqual(expected);
});
