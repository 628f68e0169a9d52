import { expect, test } from "vitest";
import { asId } from "../../model/shared/id.ts";
import type { PeerItem } from "../../model/task/assignment.ts";
import type { DesiredNetwork } from "../desired-state.ts";
import { getReturnPeers } from "../links/overlay.ts";
import { buildReturnPathElements } from "./return-path-rules.ts";

const peer: PeerItem = { kind: "peer", nodeId: asId("n2"), slice: 2, dataPathAddress: "192.0.2.2" };
const network: DesiredNetwork = {
  ...{ id: asId("app"), name: "app", vni: 4_097, mtu: 1_370, isEncrypted: true, services: [] },
  locals: [{ address: "10.0.1.3" }],
  remotes: [{ address: "10.0.1.4", dataPathAddress: "240.0.0.2" }],
};

test("adds no elements while all nodes are healthy", () => {
  expect(buildReturnPathElements(network, [peer])).not.toContain("add element");
});

test("uses the WireGuard addresses of the nodes on an encrypted network", () => {
  expect(getReturnPeers(network, [peer])).toEqual([{ mac: "02:fc:00:00:00:02", tunnel: "240.0.0.2" }]);
  expect(buildReturnPathElements(network, [{ ...peer, isDown: true }])).toContain("down_tasks { 02:42:0a:00:01:04 }");
});
