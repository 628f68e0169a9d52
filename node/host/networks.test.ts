import type { NetworkInterfaceInfo } from "node:os";
import { networkInterfaces } from "node:os";
import { expect, test } from "vitest";
import { listHostNetworks } from "./networks.ts";

const on = (cidr: string, family: "IPv4" | "IPv6" = "IPv4", internal = false): NetworkInterfaceInfo[] => [
  { address: "", netmask: "", mac: "", cidr, internal, ...(family === "IPv4" ? { family } : { family, scopeid: 0 }) },
];

test("includes the networks of NICs and tunnels, but not container networks", () => {
  const found = listHostNetworks({
    lo: on("127.0.0.1/8", "IPv4", true),
    eth0: on("10.0.5.7/24"),
    wg0: on("10.8.0.1/32"),
    br0: on("10.0.4.2/24"),
    ...{
      eth1: on("fd00::1/64", "IPv6"),
      eth2: on("10.0.5.8/24"),
      eth3: on("10.9.3.4/8"),
      docker0: on("172.17.0.1/16"),
      docker_gwbridge: on("172.18.0.1/16"),
    },
    "br-0123456789ab": on("172.19.0.1/16"),
    mesh0: on("10.200.1.1/32"),
    skg0a1b2c: on("10.200.1.1/32"),
  });
  expect(found).toEqual(["10.0.4.0/24", "10.0.5.0/24", "10.8.0.1/32", "10.9.0.0/16"]);
});

test("lists this host's networks without failing", () => {
  expect(listHostNetworks(networkInterfaces()).every((network) => /^[\d.]+\/\d+$/.test(network))).toBe(true);
});
