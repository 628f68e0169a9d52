import { request } from "node:http";
import { setImmediate } from "node:timers/promises";
import { afterEach, beforeEach, expect, test } from "vitest";
import { asId } from "../../../../model/shared/id.ts";
import { sampleNetwork } from "../../../../worker/io/test/recording-data-plane.ts";
import { parsePortsLabel } from "../../standalone/port-bindings.ts";
import { FakeEndpoint } from "../../test/fake-endpoint.ts";

let endpoint: FakeEndpoint;

beforeEach(async () => {
  endpoint = await FakeEndpoint.start();
  endpoint.node.onAttach = () => ({
    id: asId("service1"),
    taskId: asId("task1"),
    networking: { attachments: [{ network: sampleNetwork, address: "10.0.1.5" }], dns: [] },
  });
});
afterEach(() => endpoint.stop());

test("keeps a container's networks when the client disconnects during `docker start`", async () => {
  const client = request({ socketPath: endpoint.socketPath, method: "POST", path: "/containers/box/start" });
  let Networks: object = { blue: { DriverOpts: { "skein.request": "{}" } } };
  endpoint.engine.replyTo = (path, body) => {
    if (path.endsWith("/disconnect")) {
      Networks = {};
      client.destroy();
    } else if (path.endsWith("/connect")) Networks = { blue: JSON.parse(body).EndpointConfig };
    return { status: 200, value: { Id: "box", Name: "/box", NetworkSettings: { Networks } } };
  };
  const handled = Promise.withResolvers<void>();
  endpoint.node.reportContainer = async () => {
    if (client.destroyed) handled.resolve();
  };
  client.on("error", () => undefined).end();
  await handled.promise;
  expect(Networks).toMatchObject({ blue: { IPAMConfig: { IPv4Address: "10.0.1.5" } } });
  expect(endpoint.node.detached).toEqual([]);
});

test('waits until the leader has committed the container\'s "stopped" report before reserving ports', async () => {
  const Networks = { blue: { DriverOpts: { "skein.request": "{}" } } };
  endpoint.engine.replyTo = () => ({ status: 200, value: { Id: "box", Name: "/box", NetworkSettings: { Networks } } });
  const steps: string[] = [];
  const attach = endpoint.node.onAttach;
  endpoint.node.onAttach = (attachment) => {
    steps.push(attachment.Id === undefined ? "create the task" : "reserve");
    return attach(attachment);
  };
  endpoint.node.reportContainer = async () => {
    await setImmediate();
    steps.push("report committed");
  };
  await endpoint.post("/containers/box/restart", {});
  expect(steps).toEqual(["create the task", "report committed", "reserve", "report committed"]);
});

test("does not inherit published ports from an image created by `docker commit`", async () => {
  endpoint.engine.replyTo = () => ({ status: 201, value: { Id: "box" } });
  await endpoint.post("/containers/create", { Image: "committed", HostConfig: { NetworkMode: "blue" } });
  const imageLabels = { "skein.ports": '{"PortBindings":{"80/tcp":[{"HostPort":"8080"}]}}' };
  // The engine merges the labels of the image and of the request.
  expect(parsePortsLabel({ ...imageLabels, ...JSON.parse(endpoint.engine.bodies[0] ?? "").Labels })).toBeUndefined();
});
