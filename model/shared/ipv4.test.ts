import fc from "fast-check";
import { expect, test } from "vitest";
import { contains, deriveMac, formatAddress, overlaps, parseAddress, parseSubnet, subnetSize } from "./ipv4.ts";

test("converts an address from a string to a number and back", () => {
  fc.assert(
    fc.property(fc.integer({ min: 0, max: 2 ** 32 - 1 }), (address) => {
      expect(parseAddress(formatAddress(address))).toBe(address);
    }),
  );
});

test.each(["", "10.0.0", "10.0.0.256", "10.0.0.01", "10.0.0.0.0", "10.0.0.x", "fd00::1"])(
  "rejects the invalid address %j",
  (text) => {
    expect(() => parseAddress(text)).toThrow(`"${text}" is not an IPv4 address`);
  },
);

test.each(["10.0.0.0", "10.0.0.0/33", "10.0.0.0/", "10.0.0.0/8/8", "/24", "10.0.0.0/-1"])(
  "rejects the invalid subnet %j",
  (text) => {
    expect(() => parseSubnet(text)).toThrow(/is not an IPv4/);
  },
);

test("rejects a subnet that has host bits set, and suggests the correct subnet", () => {
  expect(() => parseSubnet("10.0.1.5/24")).toThrow('subnet "10.0.1.5/24" has host bits set: did you mean 10.0.1.0/24?');
});

test("detects whether two subnets overlap", () => {
  const subnet = fc
    .record({ prefix: fc.integer({ min: 0, max: 32 }), address: fc.integer({ min: 0, max: 2 ** 32 - 1 }) })
    .map(({ prefix, address }) => ({ prefix, base: address - (address % 2 ** (32 - prefix)) }));
  fc.assert(
    fc.property(subnet, subnet, (left, right) => {
      const end = (candidate: typeof left): number => candidate.base + subnetSize(candidate) - 1;
      const touching = contains(left, right.base) || contains(left, end(right)) || contains(right, left.base);
      expect(overlaps(left, right)).toBe(touching);
    }),
  );
});

test("supports the subnet 0.0.0.0/0", () => {
  expect(subnetSize(parseSubnet("0.0.0.0/0"))).toBe(2 ** 32);
  expect(contains(parseSubnet("0.0.0.0/0"), parseAddress("255.255.255.255"))).toBe(true);
});

test("derives the MAC address from the IP address", () => {
  expect(deriveMac("10.0.1.255")).toBe("02:42:0a:00:01:ff");
});
