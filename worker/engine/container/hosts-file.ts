import { isIpAddress } from "../../../base/ip/address.ts";
import type { ContainerPlan } from "../plan.ts";

const defaultEntries = [
  "127.0.0.1\tlocalhost",
  "::1\tlocalhost ip6-localhost ip6-loopback",
  "fe00::0\tip6-localnet",
  "ff00::0\tip6-mcastprefix",
  "ff02::1\tip6-allnodes",
  "ff02::2\tip6-allrouters",
];
const target = "/etc/hosts";

/**
 * Returns whether Skein must write the container's /etc/hosts. Many applications advertise the address that their own
 * hostname resolves to. For a container with several networks, the engine would list the addresses in random order, so
 * the advertised address would be arbitrary.
 */
export function needsHostsFile({ networking, spec }: Pick<ContainerPlan, "networking" | "spec">): boolean {
  const { Hosts = [], Mounts = [] } = spec.ContainerSpec;
  // Let the engine write the file if an entry uses "host-gateway", because only the engine can resolve that name.
  const hasOnlyIpAddresses = Hosts.every((line) => isIpAddress(line.trim().split(/\s/, 1)[0] ?? ""));
  return (
    networking.attachments.length > 1 &&
    getPrimaryAddress(networking) !== "" &&
    hasOnlyIpAddresses &&
    !Mounts.some((mount) => mount.Target === target)
  );
}

/**
 * Returns the content of /etc/hosts. The hostname maps only to the container's address on the first network that the
 * user specified.
 */
export function formatHostsFile(
  { networking, spec }: Pick<ContainerPlan, "networking" | "spec">,
  containerId: string,
): string {
  const { Hostname, Hosts = [] } = spec.ContainerSpec;
  const name = Hostname || containerId.slice(0, 12);
  const shortName = name.split(".", 1)[0] ?? "";
  const first = networking.attachments.find(({ address }) => address === getPrimaryAddress(networking));
  const addresses = [getPrimaryAddress(networking), first?.ipv6Address].filter((address) => address !== undefined);
  const hostnameEntries = addresses.map((address) => `${address}\t${name}${shortName === name ? "" : ` ${shortName}`}`);
  return [...defaultEntries, ...Hosts, ...hostnameEntries, ""].join("\n");
}

/** Returns an empty string if the engine assigns the address. */
function getPrimaryAddress({ ownAddress, attachments }: ContainerPlan["networking"]): string {
  return ownAddress ?? attachments[0]?.address ?? "";
}
