import { afterEach, beforeEach, expect, test } from "vitest";
import { asId } from "../../../model/shared/id.ts";
import { FakeEndpoint } from "../test/fake-endpoint.ts";
import { sample } from "../test/fake-manager.ts";

let endpoint: FakeEndpoint;
beforeEach(async () => {
  endpoint = await FakeEndpoint.start();
  endpoint.manager.put("network", sample.network("mesh", "ingress", { kind: "ingress" }));
  endpoint.manager.put("network", sample.network("app", "app"));
});
afterEach(() => endpoint.stop());

const onOverlay = [{ networkId: asId<"network">("app"), address: "10.0.1.3/24", aliases: [] }];

test.each([
  ["its mesh address on ingress when it has no other network", "ingress", [], [["ingress", "10.200.1.2/24"]]],
  ["only its overlay address when it has one", "ingress", onOverlay, [["app", "10.0.1.3/24"]]],
  ["no address when its port is in host mode", "host", [], undefined],
] as const)(
  "reports the network attachments of a task with a published port: %s",
  async (_, PublishMode, attachments, expected) => {
    const ports = [{ Protocol: "tcp", TargetPort: 80, PublishedPort: 8080, PublishMode }] as const;
    const service = sample.service("web", sample.spec("web"), { endpoint: { ports, virtualIps: [] } });
    endpoint.manager.put("service", service);
    endpoint.manager.put("task", sample.task("t1", service, { attachments, gatewayAddress: "10.200.1.2" }));
    const [listed] = (await endpoint.get("/tasks")).value as { NetworksAttachments?: unknown }[];
    expect(listed?.NetworksAttachments).toEqual(
      expected?.map(([Name, address]) => ({
        Network: expect.objectContaining({ Spec: expect.objectContaining({ Name }) }),
        Addresses: [address],
      })),
    );
    expect((await endpoint.get("/tasks/t1")).value).toEqual(listed);
  },
);
