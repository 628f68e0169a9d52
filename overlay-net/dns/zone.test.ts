import { expect, test } from "vitest";
import { asId } from "../../model/shared/id.ts";
import { lookUpAddresses, type Zone } from "./zone.ts";

/**
 * Builds a zone with a client that is on two networks. The arguments are the addresses of the name `db` on each
 * network.
 */
function buildTestZone(...addresses: readonly [first: string[], second: string[]]): Zone {
  const networks = addresses.map((list, index) => {
    const names = { name: `net${index}`, addresses: new Map([["db", list]]), pointers: new Map() };
    return [asId<"network">(names.name), names] as const;
  });
  const client = {
    id: asId<"task">("t1"),
    gatewayAddress: "client",
    networks: networks.map(([id]) => id),
    confined: false,
    hasNameservers: false,
  };
  return { self: "10.200.1.1", tasks: new Map([["client", client]]), networks: new Map(networks) };
}

test("prefers the client's first network when a name exists on both networks", () => {
  expect(lookUpAddresses(buildTestZone(["10.0.1.2"], ["10.0.2.2"]), "client", "db")).toEqual(["10.0.1.2"]);
});

test("uses the second network when the service on the first network has no running tasks", () => {
  const zone = buildTestZone([], ["10.0.2.2"]);
  expect(lookUpAddresses(zone, "client", "db")).toEqual(["10.0.2.2"]);
  expect(lookUpAddresses(zone, "client", "db.net0")).toEqual([]);
});

test("returns an empty answer when the service has no running tasks on any network", () => {
  expect(lookUpAddresses(buildTestZone([], []), "client", "db")).toEqual([]);
});
