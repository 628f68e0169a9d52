import { isIP } from "node:net";
import { expect, test } from "vitest";
import { isHostAddress, isIpAddress } from "./address.ts";

test.each([
  ...["10.0.1.3", "0.0.0.0", "255.255.255.255", "::", "::1", "fe80::1", "1:2:3:4:5:6:7:8", "1:2:3:4:5:6:7::"],
  ...["::ffff:1.2.3.4", "1:2:3:4:5:6:1.2.3.4", "2001:DB8::A"],
])("accepts the valid IP address %s", (text) => {
  expect(isIpAddress(text)).toBe(true);
  expect(isIP(text)).not.toBe(0);
});

test.each([
  ...["", " 10.0.1.3", "10.0.1", "10.0.1.256", "010.0.1.3", "10.0.1.3/24", "dns.example.com", "localhost"],
  ...[":", ":::", "1:2:3:4:5:6:7", "1:2:3:4:5:6:7:8:9", "1::2::3", "12345::", "::g", ":1::2", "::1.2.3", "1.2.3.4::"],
])('rejects the invalid IP address "%s"', (text) => {
  expect(isIpAddress(text)).toBe(false);
  expect(isIP(text)).toBe(0);
});

test("rejects addresses that Go and Node parse differently", () => {
  expect(isIpAddress("1::2:3:4:5:6:7:8")).toBe(false);
  expect(isIpAddress("fe80::1%eth0")).toBe(false);
});

test.each(["10.0.1.3", "127.0.0.1", "192.0.2.255", "223.0.0.1", "240.0.0.1"])(
  "accepts the valid host address %s",
  (text) => {
    expect(isHostAddress(text)).toBe(true);
  },
);

test.each([
  ...["", "0.0.0.0", "255.255.255.255", "224.0.0.1", "239.1.2.3", "::1", "10.0.1", "010.0.1.3", "10.0.1.3/24", "node1"],
  ...["10.0.1.3\n", "\n10.0.1.3", "10.0.1.3 ", "10.0.1.3\0", "10.0.1.3; flush ruleset", "10.0.1.\u0663", "1e1.0.1.3"],
])("rejects the invalid host address %j", (text) => {
  expect(isHostAddress(text)).toBe(false);
});
