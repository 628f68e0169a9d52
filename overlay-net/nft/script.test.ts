import { expect, test } from "vitest";
import { script, token } from "./script.ts";

test.each([
  [token.address("10.0.1.3"), "10.0.1.3"],
  [token.subnet("10.0.0.0/8"), "10.0.0.0/8"],
  [token.subnet("10.0.1.3"), "10.0.1.3"],
  [token.address6("fd00::3"), "fd00::3"],
  [token.subnet6("fd00::/64"), "fd00::/64"],
  [token.mac("02:42:0a:00:01:03"), "02:42:0a:00:01:03"],
  [token.link("skg0123456789ab"), "skg0123456789ab"],
  [token.path("/var/lib/skein/données/netns/1a"), "/var/lib/skein/données/netns/1a"],
  [token.port(65_535), "65535"],
  [token.mark(0x40000000), "0x40000000"],
])("accepts the valid script token %s", (made, text) => {
  expect(script`a ${made}`).toBe(`a ${text}`);
});

const injections = [
  " ",
  "\n",
  "\nflush ruleset",
  "; drop",
  " dev eth0",
  "#",
  '"',
  "'",
  "\\",
  "$(id)",
  "\0",
  "\u2028",
  "\u0660",
];

test.each(injections)("rejects a valid value that has extra characters appended (%j)", (end) => {
  expect(() => token.address(`10.0.1.3${end}`)).toThrow("is not an IPv4 address");
  expect(() => token.address6(`fd00::3${end}`)).toThrow("is not an IPv6 address");
  expect(() => token.subnet6(`fd00::/64${end}`)).toThrow("is not an IPv6 address or subnet");
  expect(() => token.machine(`10.0.1.3${end}`)).toThrow("is not a valid host address");
  expect(() => token.machine(`fd00::3${end}`)).toThrow("is not a valid host address");
  expect(() => token.subnet(`10.0.1.0/24${end}`)).toThrow("is not an IPv4 address or subnet");
  expect(() => token.mac(`02:42:0a:00:01:03${end}`)).toThrow("is not a MAC address");
  expect(() => token.link(`mesh0${end}`)).toThrow("is not an interface name");
  expect(() => token.id(`1a${end}`)).toThrow("is not an id");
  expect(() => token.protocol(`tcp${end}`)).toThrow("is not a protocol with ports");
});

test.each(injections.slice(0, -1))("rejects a path that has extra characters appended (%j)", (end) => {
  expect(() => token.path(`/run/a${end}`)).toThrow("is not a path");
});

test.each(["10.0.0.0/33", "10.0.0.0/", "10.0.0.0/08", "10.0.0.0/8/8", "/8"])("rejects %s in nft scripts", (text) => {
  expect(() => token.subnet(text)).toThrow("is not an IPv4 address or subnet");
});

test.each([Number.NaN, -1, 1.5, 2 ** 32, 1e21, Number.POSITIVE_INFINITY])("rejects the invalid number %s", (value) => {
  for (const kind of [token.port, token.vni, token.mtu, token.number, token.mark])
    expect(() => kind(value)).toThrow(" is not a");
});
