import type { NetworkCreateResponse } from "../../model/api/responses.ts";
import { command } from "../command.ts";
import { boolFlag, stringFlag, stringListFlag } from "../flag.ts";
import { buildNetworkRequest } from "./request.ts";

export const networkFlags = {
  driver: stringFlag('Driver to manage the network (default "overlay"; docker defaults to "bridge")', "d"),
  attachable: boolFlag("Allow standalone containers to attach to the network"),
  ingress: boolFlag("Create the routing mesh (ingress) network"),
  internal: boolFlag("Restrict external access to the network"),
  ipv4: boolFlag("Enable or disable IPv4 address assignment (default true)"),
  ipv6: boolFlag("Enable or disable IPv6 address assignment"),
  scope: stringFlag(
    'Network scope ("swarm", "local"); services can use swarm-scoped macvlan, ipvlan and bridge networks',
  ),
  subnet: stringListFlag("Subnet in CIDR format"),
  gateway: stringListFlag("IPv4 or IPv6 gateway for the subnet"),
  "ip-range": stringListFlag("Allocate container IPs from a sub-range"),
  "aux-address": stringListFlag("Auxiliary IP address to reserve (NAME=IP)"),
  "ipam-driver": stringFlag('IP address management (IPAM) driver (default "default")'),
  "ipam-opt": stringListFlag("Set IPAM driver options (KEY=VALUE)"),
  opt: stringListFlag("Set driver-specific options (KEY=VALUE)", { short: "o" }),
  label: stringListFlag("Set metadata on the network (KEY=VALUE)"),
  "config-only": boolFlag("Create a configuration-only network"),
  "config-from": stringFlag("Network from which to copy the configuration"),
};

export const create = command({
  usage: "network create [OPTIONS] NETWORK",
  summary: "Create a network",
  about:
    "Create a network for services. Containers on the network can communicate across nodes and discover services " +
    "by DNS name. The default driver is overlay, whereas docker defaults to bridge.",
  examples: [
    ["skein network create backend", "Create an overlay network"],
    ["skein network create --subnet 10.9.0.0/24 backend", "Create a network with a specific subnet"],
  ],
  next: "skein service create --network NAME …",
  flags: networkFlags,
  arguments: { min: 1, max: 1 },
  run: async ({ api, terminal }, values, [name = ""]) => {
    const body = buildNetworkRequest(name, values);
    const { Id, Warning } = await api.post<NetworkCreateResponse>("/networks/create", { body });
    terminal.print(`${Id}\n`);
    if (Warning !== "") terminal.warn(`${Warning}\n`);
    return 0;
  },
});
