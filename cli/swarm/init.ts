import { command } from "../command.ts";
import { list, present, text, whole } from "../flag.ts";
import { changedLabels, encryptionFlags } from "./encryption-flags.ts";
import { joinLine } from "./join-line.ts";
import { availabilityOf, changedSwarmSpec, emptySwarmSpec, listenAddress, specFlags } from "./spec-flags.ts";
import { unlockLine } from "./unlock-line.ts";

export const init = command({
  usage: "swarm init [OPTIONS]",
  summary: "Initialize a swarm",
  about:
    "Initialize a swarm with this node as its first manager, and print the command for joining other nodes. If the host has several " +
    "addresses, use --advertise-addr to choose the address that other nodes connect to. To recover from a permanent " +
    "loss of quorum, run this command with --force-new-cluster on a surviving manager.",
  examples: [
    ["skein swarm init", "Initialize a swarm on a host with a single address"],
    [
      "skein swarm init --advertise-addr 10.0.0.11 --default-addr-pool 10.64.0.0/12",
      "Specify the advertised address and the address pool for networks",
    ],
  ],
  next: "run the printed command on the other hosts, then 'skein node ls' to list the nodes",
  flags: {
    ...specFlags,
    ...encryptionFlags,
    "advertise-addr": text("Advertised address (format: <ip|interface>[:port])"),
    "listen-addr": text("Listen address (default 0.0.0.0:2377)"),
    "data-path-addr": text("Address or interface to use for data path traffic"),
    "data-path-port": whole("UDP port to use for data path traffic (1024-49151) (default 4789)"),
    "default-addr-pool": list("Default address pool for networks, in CIDR format (default 10.0.0.0/8)"),
    "default-addr-pool-mask-length": whole("Subnet mask length for the default address pool (default 24)"),
    availability: text('Availability of the node ("active", "pause", "drain") (default "active")'),
    autolock: present("Enable manager autolocking (requires an unlock key to start a stopped manager)"),
    "force-new-cluster": present(
      "Force create a new cluster from this manager's current state, to recover from loss of quorum",
    ),
  },
  arguments: { min: 0, max: 0 },
  run: async ({ api, terminal }, values) => {
    const pools = values["default-addr-pool"].flatMap((pool) => pool.split(","));
    const autolock = values.autolock === true;
    const spec = { ...changedSwarmSpec(emptySwarmSpec, values), Labels: changedLabels(null, values) };
    const nodeId = await api.post<string>("/swarm/init", {
      body: {
        ListenAddr: listenAddress(values["listen-addr"]),
        AdvertiseAddr: values["advertise-addr"] ?? "",
        DataPathAddr: values["data-path-addr"] ?? "",
        DataPathPort: values["data-path-port"] ?? 0,
        ForceNewCluster: values["force-new-cluster"] ?? false,
        Spec: { ...spec, EncryptionConfig: { AutoLockManagers: autolock } },
        AutoLockManagers: autolock,
        Availability: availabilityOf(values.availability),
        DefaultAddrPool: pools,
        SubnetSize: values["default-addr-pool-mask-length"] ?? 24,
        ...(values["force-new-cluster"] === true &&
          explicitDefaults(values.autolock, values["default-addr-pool-mask-length"])),
      },
    });
    terminal.printLine(`Swarm initialized: current node (${nodeId}) is now a manager.`);
    terminal.print("\n");
    terminal.print(await joinLine(api, nodeId, "worker"));
    terminal.print(
      "To add a manager to this swarm, run 'skein swarm join-token manager' and follow the instructions.\n",
    );
    const line = autolock ? await unlockLine(api) : undefined;
    if (line !== undefined) terminal.print(line.text);
    return 0;
  },
});

/** Lists the fields that the user explicitly set to the value that the docker CLI sends by default. */
function explicitDefaults(
  autolock: boolean | undefined,
  maskLength: number | undefined,
): { ExplicitFields?: string[] } {
  const fields = [...(autolock === false ? ["AutoLockManagers"] : []), ...(maskLength === 24 ? ["SubnetSize"] : [])];
  return fields.length === 0 ? {} : { ExplicitFields: fields };
}
