import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { contains, overlaps, parseAddress, parseSubnet } from "../../model/shared/ipv4.ts";
import { allocateAddress, allocateSubnet, chooseGateway } from "./subnet.ts";

describe("allocateSubnet", () => {
  const pools = ["10.0.0.0/8"];

  test("allocates the lowest free subnet", () => {
    expect(allocateSubnet({ pools, size: 24, taken: [] })).toBe("10.0.0.0/24");
    expect(allocateSubnet({ pools, size: 24, taken: ["10.0.0.0/24", "10.0.2.0/24"] })).toBe("10.0.1.0/24");
  });

  test("skips address ranges that are already in use", () => {
    expect(allocateSubnet({ pools, size: 24, taken: ["10.0.0.0/9"] })).toBe("10.128.0.0/24");
    expect(allocateSubnet({ pools, size: 16, taken: ["10.0.0.128/25"] })).toBe("10.1.0.0/16");
    expect(allocateSubnet({ pools: ["10.200.0.0/15"], size: 24, taken: ["10.200.0.0/16"] })).toBe("10.201.0.0/24");
  });

  test("continues in the next pool, and throws when all pools are exhausted", () => {
    const two = ["10.0.0.0/24", "10.9.0.0/24"];
    expect(allocateSubnet({ pools: two, size: 24, taken: ["10.0.0.0/24"] })).toBe("10.9.0.0/24");
    expect(() => allocateSubnet({ pools: two, size: 24, taken: two })).toThrow("could not find an available");
  });

  test("accepts a requested subnet unless it overlaps another subnet or has an invalid size", () => {
    const request = (requested: string) => allocateSubnet({ pools, size: 24, taken: ["10.0.0.0/24"], requested });
    expect(request("192.168.7.0/28")).toBe("192.168.7.0/28");
    expect(() => request("10.0.0.0/23")).toThrow("Pool overlaps with other one on this address space: 10.0.0.0/23");
    expect(() => request("192.168.7.0/30")).toThrow("too small");
    expect(() => request("128.0.0.0/1")).toThrow("too large");
  });

  test("avoids the hosts' subnets while other subnets are still free", () => {
    const pick = (pool: string, ...avoided: string[]) =>
      allocateSubnet({ pools: [pool], size: 24, taken: [], avoided });
    expect(pick("10.0.0.0/8", "10.0.5.0/24", "10.1.0.9/32", "192.168.0.0/24")).toBe("10.2.0.0/24");
    expect(pick("10.0.0.0/16", "10.0.0.0/24")).toBe("10.0.1.0/24");
    expect(pick("10.0.0.0/24", "10.0.0.0/16")).toBe("10.0.0.0/24");
  });

  test("rejects a requested subnet in a special-purpose range", () => {
    const request = (requested: string) => allocateSubnet({ pools, size: 24, taken: [], requested });
    expect(() => request("127.0.0.0/24")).toThrow("subnet 127.0.0.0/24 is in a reserved address range");
    expect(() => request("239.1.0.0/16")).toThrow("is in a reserved address range");
  });

  test("never allocates overlapping subnets for any mix of sizes", () => {
    const sizes = fc.array(fc.integer({ min: 18, max: 29 }), { maxLength: 40 });
    fc.assert(
      fc.property(sizes, (all) => {
        const taken: string[] = [];
        for (const size of all) taken.push(allocateSubnet({ pools: ["10.0.0.0/12"], size, taken }));
        const subnets = taken.map(parseSubnet);
        const clashes = subnets.filter((left, index) =>
          subnets.slice(index + 1).some((right) => overlaps(left, right)),
        );
        expect(clashes).toEqual([]);
      }),
    );
  });
});

test("uses the requested gateway, or else the first address", () => {
  expect(chooseGateway("10.0.1.0/24")).toBe("10.0.1.1");
  expect(chooseGateway("10.0.1.0/24", "10.0.1.254")).toBe("10.0.1.254");
  expect(() => chooseGateway("10.0.1.0/24", "10.0.2.1")).toThrow(
    "gateway 10.0.2.1 is not a host address in subnet 10.0.1.0/24",
  );
  expect(() => chooseGateway("10.0.1.0/24", "10.0.1.255")).toThrow("is not a host address in subnet");
});

describe("allocateAddress", () => {
  const network = { subnet: "10.0.1.0/29", gateway: "10.0.1.1" };

  test("allocates every address once, except the network, broadcast and gateway addresses", () => {
    const used = new Set<string>();
    const taken = (address: string): boolean => used.has(address);
    let nextHost = 0;
    for (let found = allocateAddress({ ...network, taken, nextHost }); found; ) {
      used.add(found.address.slice(0, -3));
      nextHost = found.nextHost;
      found = allocateAddress({ ...network, taken, nextHost });
    }
    expect([...used]).toEqual(["10.0.1.2", "10.0.1.3", "10.0.1.4", "10.0.1.5", "10.0.1.6"]);
  });

  test("reuses a freed address only after all other addresses have been used", () => {
    const first = allocateAddress({ ...network, taken: () => false, nextHost: 2 });
    const second = allocateAddress({ ...network, taken: () => false, nextHost: first?.nextHost ?? 0 });
    expect([first?.address, second?.address]).toEqual(["10.0.1.2/29", "10.0.1.3/29"]);
    const wrapped = allocateAddress({ ...network, taken: (address) => address === "10.0.1.6", nextHost: 6 });
    expect(wrapped).toEqual({ address: "10.0.1.2/29", nextHost: 3 });
  });

  test("searches only the configured IP range, even in a very large subnet", () => {
    const checked: string[] = [];
    const request = { subnet: "10.0.0.0/8", gateway: "10.0.0.1", range: "10.9.2.0/30", nextHost: 2 };
    const search = (isTaken: boolean) =>
      allocateAddress({ ...request, taken: (address) => checked.push(address) > 0 && isTaken });
    expect(search(false)).toEqual({ address: "10.9.2.0/8", nextHost: 0x090201 });
    expect(search(true)).toBeUndefined();
    expect(new Set(checked)).toEqual(new Set(["10.9.2.0", "10.9.2.1", "10.9.2.2", "10.9.2.3"]));
  });

  test("returns a host address in the subnet for any start offset", () => {
    fc.assert(
      fc.property(fc.integer({ min: -5, max: 400 }), fc.integer({ min: 24, max: 29 }), (nextHost, prefix) => {
        const subnet = `10.0.1.0/${prefix}`;
        const found = allocateAddress({ subnet, gateway: "10.0.1.1", taken: () => false, nextHost });
        const address = parseAddress(found?.address.split("/")[0] ?? "");
        expect(contains(parseSubnet(subnet), address)).toBe(true);
        expect(address).toBeGreaterThan(parseAddress("10.0.1.1"));
      }),
    );
  });
});

test("finds the last free subnet in the default pool", () => {
  const taken = Array.from({ length: 65_536 }, (_, at) => `10.${at >> 8}.${at & 255}.0/24`).reverse();
  const request = { pools: ["10.0.0.0/8"], size: 24 };
  expect(allocateSubnet({ ...request, taken: taken.slice(1) })).toBe("10.255.255.0/24");
  expect(() => allocateSubnet({ ...request, taken })).toThrow("could not find an available");
});
