import { expect, test } from "vitest";
import { applyAddressChange, findMissingAddresses, locateAddresses } from "./address-change.ts";
import type { InterfaceAddress } from "./address-source.ts";

const node = { advertiseAddress: "10.0.0.5:2377", listenAddress: "0.0.0.0:2377", dataPathAddress: "10.0.0.5" };
const toHost = (...entries: readonly string[]): InterfaceAddress[] =>
  ["lo 127.0.0.1", "docker0 172.17.0.1", "skein-wg 10.250.0.1", ...entries].map((entry) => {
    const [name = "", address = "", flag] = entry.split(" ");
    return { name, address, isExpiring: flag !== undefined };
  });
const findAfter = (before: readonly string[], after: readonly string[], preferred = "", own = node) =>
  findMissingAddresses(
    { ...own, addressOrigins: locateAddresses(own, toHost(...before)) },
    toHost(...after),
    preferred,
  );

test("reports nothing for an address that the host has, or that belongs to a NAT gateway", () => {
  expect(findAfter(["eth0 10.0.0.5"], ["eth1 10.0.0.5"])).toEqual([]);
  expect(findAfter(["eth0 192.168.0.2"], ["eth0 192.168.0.3"])).toEqual([]);
});

test.each([
  ["the same interface", ["eth0 10.0.0.5", "eth1 192.0.2.1"], ["eth1 192.0.2.1", "eth0 10.0.0.6"], "", "10.0.0.6"],
  ["the renamed only interface", ["eth0 10.0.0.5"], ["ens3 10.0.0.6"], "", "10.0.0.6"],
  ["skeind's flag", ["eth0 10.0.0.5"], ["eth0 10.0.0.6", "eth0 10.0.0.7"], "10.0.0.7:2377", "10.0.0.7"],
  ["no other network", ["wg0 10.0.0.5", "eth0 192.0.2.1"], ["eth0 192.0.2.1"], "", undefined],
  ["no other IP family", ["eth0 10.0.0.5"], ["eth0 fd00::1"], "", undefined],
])("takes a replacement from %s", (_, before, after, preferred, replacement) => {
  expect(findAfter(before, after, preferred)).toEqual([{ flag: "advertise-addr", address: "10.0.0.5", replacement }]);
});

test("replaces an IPv6 address with a stable address", async () => {
  const own = { advertiseAddress: "[fd00::5]:2377", listenAddress: "[fd00::5]:2377", dataPathAddress: "fd00::5" };
  const after = ["eth0 fd01::99 temporary", "eth0 fd01::5"];
  expect(findAfter(["eth0 fd00::5"], after, "", own)[0]?.replacement).toBe("fd01::5");
  expect(await applyAddressChange(own, { "advertise-addr": "eth0" }, toHost(...after))).toEqual({
    advertise: "[fd01::5]:2377",
    listen: "[fd01::5]:2377",
    dataPath: "fd01::5",
  });
});

test("keeps a separate data path address, and reports it with its own flag", async () => {
  const own = { ...node, dataPathAddress: "10.1.0.5" };
  expect(findAfter(["eth0 10.0.0.5", "eth1 10.1.0.5"], ["eth0 10.0.0.5", "eth1 10.1.0.6"], "", own)).toEqual([
    { flag: "data-path-addr", address: "10.1.0.5", replacement: "10.1.0.6" },
  ]);
  expect((await applyAddressChange(own, { "advertise-addr": "10.0.0.6" }, [])).dataPath).toBe("10.1.0.5");
});

test.each([
  [{ "advertise-addr": "10.0.0.6:2378" }, "the port cannot change"],
  [{ "advertise-addr": "fd00::1" }, "must be an IPv4 address"],
  [{ "data-path-addr": "eth9" }, "an interface that has one"],
  [{ "listen-addr": "10.0.0.9" }, "cannot listen on 10.0.0.9"],
  [{ "advertise-addr": "0.0.0.0" }, "must be a non-zero IP address"],
])("rejects %o", async (change, message) => {
  await expect(applyAddressChange(node, change, toHost("eth0 10.0.0.6"))).rejects.toThrow(message);
});
