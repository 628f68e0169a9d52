import { tmpdir } from "node:os";
import { afterEach, expect, test, vi } from "vitest";
import { asId } from "../../../model/shared/id.ts";
import { type AssignmentItem, getItemKey } from "../../../model/task/assignment.ts";
import { NetworkStack } from "../kernel/network-stack.ts";
import { startFallbackResolver } from "./fallback-resolver.ts";
import { Resolver } from "./resolver.ts";

const items: readonly AssignmentItem[] = [
  {
    kind: "self",
    nodeId: asId("n1"),
    hostname: "n1",
    slice: 1,
    dataPathAddress: "192.0.2.1",
    meshPool: "10.200.0.0/16",
    dataPathPort: 4_789,
    wantedRole: "worker",
  },
  {
    kind: "task",
    id: asId("t1"),
    serviceId: asId("s1"),
    serviceName: "web",
    serviceLabels: {},
    slot: 1,
    spec: { ContainerSpec: { Image: "web" }, ForceUpdate: 0, Runtime: "container" },
    desiredState: "running",
    ports: [],
    attachments: [],
    gatewayAddress: "10.200.1.10",
  },
];

afterEach(() => vi.restoreAllMocks());

test("does not redirect queries if the redirect rules would remain in the kernel after a crash", async () => {
  vi.spyOn(Resolver.prototype, "listen").mockResolvedValue(61_553);
  const nft = vi.spyOn(NetworkStack.prototype, "nft").mockResolvedValue();
  nft.mockRejectedValueOnce(new Error("unknown table option owner"));
  const assignments = new Map(items.map((item) => [getItemKey(item), item]));
  await expect(startFallbackResolver(tmpdir(), assignments, "upgrade")).rejects.toThrow("needs Linux 5.12");
  expect(nft).toHaveBeenCalledOnce();
});
