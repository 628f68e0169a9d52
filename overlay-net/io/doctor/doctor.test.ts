import { expect, test } from "vitest";
import { asId } from "../../../model/shared/id.ts";
import type { DesiredDataPlane, DesiredNetwork } from "../../desired-state.ts";
import { findOversizedNetworks } from "./doctor.ts";

const ipv6 = { addressing: { subnet: "10.0.1.0/24", gateway: "10.0.1.1" }, isRouted: true };

test.each<[Pick<DesiredNetwork, "mtu" | "ipv6">, number]>([
  [{ mtu: 1_270 }, 0],
  [{ mtu: 1_280 }, 1],
  [{ mtu: 1_280, ipv6 }, 0],
  [{ mtu: 1_300, ipv6 }, 1],
])("warns when an encrypted network's MTU exceeds the path MTU (network: %j, warnings: %i)", (overrides, count) => {
  const network = {
    id: asId<"network">("n"),
    name: "n",
    vni: 1,
    isEncrypted: true,
    remotes: [],
    services: [],
    ...overrides,
  };
  // The function under test reads no other fields, so a partial object is enough.
  const desired = { self: {}, networks: new Map([[network.id, network]]) } as unknown as DesiredDataPlane;
  expect(findOversizedNetworks(desired, 1_350)).toHaveLength(count);
});
