import { expect, test } from "vitest";
import { script, word } from "./script.ts";

test.each([
  [word.address("10.0.1.3"), "10.0.1.3"],
  [word.subnet("10.0.0.0/8"), "10.0.0.0/8"],
  [word.subnet("10.0.1.3"), "10.0.1.3"],
  [word.address6("fd00::3"), "fd00::3"],
  [word.subnet6("fd00::/64"), "fd00::/64"],
  [word.mac("02:42:0a:00:01:03"), "02:42:0a:00:01:03"],
  [word.link("skg0123456789ab"), "skg0123456789ab"],
  [word.path("/var/lib/skein/données/netns/1a"), "/var/lib/skein/données/netns/1a"],
  [word.port(65_535), "65535"],
  [word.mark(0x40000000), "0x40000000"],
])("accepts %s as a token", (made, text) => {
  expect(script`a ${made}`).toBe(`a ${text}`);
});

const more = [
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

test.each(more)("rejects a valid value followed by %j", (end) => {
  expect(() => word.address(`10.0.1.3${end}`)).toThrow("is not an IPv4 address");
  expect(() => word.address6(`fd00::3${end}`)).toThrow("is not an IPv6 address");
  expect(() => word.subnet6(`fd00::/64${end}`)).toThrow("is not an IPv6 address or subnet");
  expect(() => word.machine(`10.0.1.3${end}`)).toThrow("is not an address");
  expect(() => word.machine(`fd00::3${end}`)).toThrow("is not an address");
  expect(() => word.subnet(`10.0.1.0/24${end}`)).toThrow("is not an IPv4 address or subnet");
  expect(() => word.mac(`02:42:0a:00:01:03${end}`)).toThrow("is not a MAC address");
  expect(() => word.link(`mesh0${end}`)).toThrow("is not an interface name");
  expect(() => word.id(`1a${end}`)).toThrow("is not an id");
  expect(() => word.protocol(`tcp${end}`)).toThrow("is not a protocol");
});

test.each(more.slice(0, -1))("rejects a path followed by %j", (end) => {
  expect(() => word.path(`/run/a${end}`)).toThrow("is not a path");
});

test.each(["10.0.0.0/33", "10.0.0.0/", "10.0.0.0/08", "10.0.0.0/8/8", "/8"])("rejects %s in nft scripts", (text) => {
  expect(() => word.subnet(text)).toThrow("is not an IPv4 address or subnet");
});

test.each([Number.NaN, -1, 1.5, 2 ** 32, 1e21, Number.POSITIVE_INFINITY])("rejects %s as a number", (value) => {
  for (const kind of [word.port, word.vni, word.mtu, word.number, word.mark])
    expect(() => kind(value)).toThrow(" is not a");
});
