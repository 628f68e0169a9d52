import fc from "fast-check";
import { expect, test } from "vitest";
import {
  contains6,
  formatAddress6,
  formatSubnet6,
  overlaps6,
  parseAddress6,
  parseInterface6,
  parseSubnet6,
  subnetSize6,
} from "./ipv6.ts";

test("normalizes every spelling of an address to the form used in URLs", () => {
  const sparse = fc.array(fc.constantFrom("0", "0000", "A0", "10"), { minLength: 8, maxLength: 8 });
  fc.assert(
    fc.property(
      fc.oneof(
        fc.ipV6(),
        sparse.map((groups) => groups.join(":")),
      ),
      (text) => {
        expect(`[${formatAddress6(parseAddress6(text))}]`).toBe(new URL(`http://[${text}]`).hostname);
      },
    ),
    { numRuns: 1_000 },
  );
});

test.each(["fd00::", "fd00::/129", "fd00::/064", "fd00::/64/1", "10.0.0.0/8", "fe80::%eth0/64", "1::2::/64"])(
  "rejects the invalid subnet %s",
  (text) => {
    expect(() => parseSubnet6(text)).toThrow("is not an IPv6 subnet");
  },
);

test("allows nonzero host bits in an interface address, but not in a subnet", () => {
  expect(() => parseSubnet6("fd00:1::5/64")).toThrow("did you mean fd00:1::/64?");
  expect(formatSubnet6(parseInterface6("FD00:1::5/64"))).toBe("fd00:1::/64");
});

test("computes size, containment and overlap correctly at subnet boundaries", () => {
  const subnet = parseSubnet6("fd00::100/120");
  expect(subnetSize6(subnet)).toBe(256n);
  const inside = ["ff", "100", "1ff", "200"].filter((end) => contains6(subnet, parseAddress6(`fd00::${end}`)));
  expect(inside).toEqual(["100", "1ff"]);
  const otherSubnets = ["::/0", "fd00::180/121", "fd00::200/120"].map(parseSubnet6);
  expect(otherSubnets.map((other) => overlaps6(subnet, other))).toEqual([true, true, false]);
});
