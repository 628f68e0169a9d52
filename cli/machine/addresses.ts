import { BlockList, isIP, isIPv6 } from "node:net";
import { isPrivateAddress } from "../../base/ip/private.ts";
import { CliError } from "../../client/error.ts";
import type { Machine } from "./facts.ts";
import { scripts } from "./scripts.ts";

export interface Destination {
  readonly address: string;
  readonly port: number;
}

export const controlPort = 2377;

export interface Subnet {
  readonly text: string;
  readonly contains: (address: string) => boolean;
}

export interface AddressRequest {
  /** The hosts that need an address. In a new cluster, the first host becomes the first manager. */
  readonly machines: readonly Machine[];
  readonly newManagers: ReadonlySet<Machine>;
  /** The cluster's reachable managers. Empty for a new cluster. */
  readonly managers: readonly Destination[];
  readonly subnet: Subnet | undefined;
  /** The cluster's data path port. Encrypted traffic uses the next port. */
  readonly dataPort: number;
}

export interface AddressPlan {
  readonly addresses: ReadonlyMap<Machine, string>;
  readonly problems: readonly string[];
}

export function parseSubnet(text: string): Subnet {
  const [, address = "", prefix = ""] = /^([^/]+)\/(\d{1,3})$/.exec(text) ?? [];
  if (isIP(address) === 0 || Number(prefix) > (isIPv6(address) ? 128 : 32))
    throw new CliError(`invalid --subnet "${text}": expected a subnet such as 10.0.0.0/24`, 125);
  const list = new BlockList();
  list.addSubnet(address, Number(prefix), getAddressFamily(address));
  return { text, contains: (other) => list.check(other, getAddressFamily(other)) };
}

export function isPublicAddress(address: string): boolean {
  return !isPrivateAddress(address);
}

export function formatDestination({ address, port }: Destination): string {
  return isIPv6(address) ? `[${address}]:${port}` : `${address}:${port}`;
}

export function parseDestination(text: string): Destination {
  const colonIndex = text.lastIndexOf(":");
  return { address: text.slice(0, colonIndex).replace(/^\[|\]$/g, ""), port: Number(text.slice(colonIndex + 1)) };
}

/**
 * Chooses the address that each host advertises. Each host uses the source address of its route to the first manager.
 * In a new cluster, the first manager itself uses the highest-ranked of its addresses that are reachable from all other
 * hosts.
 */
export async function chooseAddresses(request: AddressRequest): Promise<AddressPlan> {
  const { machines, newManagers, managers, subnet, dataPort } = request;
  const firstManager = managers.length === 0 ? machines[0] : undefined;
  const joiningMachines = machines.filter((machine) => machine !== firstManager);
  const targets =
    firstManager === undefined ? managers : listCandidateAddresses(firstManager, subnet).map(toControlDestination);
  if (firstManager !== undefined && targets.length === 0)
    return { addresses: new Map(), problems: [describeMissingAddress(firstManager, subnet)] };
  const probes = new Map(
    await Promise.all(joiningMachines.map(async (from) => [from, await probe(from, targets)] as const)),
  );
  // Treat "connection refused" as proof that a new manager is reachable, because nothing is listening on that manager
  // yet.
  const canReach = (from: Machine, { address }: Destination): boolean => {
    const result = probes.get(from)?.get(address)?.result;
    return result === "open" || (result === "refused" && firstManager !== undefined);
  };
  const countHostsThatCanReach = (target: Destination): number =>
    joiningMachines.filter((from) => canReach(from, target)).length;
  const [best] = targets.toSorted((left, right) => countHostsThatCanReach(right) - countHostsThatCanReach(left));
  const addresses = new Map<Machine, string>();
  const problems: string[] = [];
  if (best === undefined) return { addresses, problems };
  if (firstManager !== undefined) addresses.set(firstManager, best.address);

  for (const machine of joiningMachines) {
    const blockedTargets = (firstManager === undefined ? managers : [best]).filter(
      (target) => !canReach(machine, target),
    );
    problems.push(
      ...blockedTargets.map((target) => describeBlockedConnection(machine, target, firstManager, dataPort)),
    );
    if (blockedTargets.length > 0) continue;
    const source = probes.get(machine)?.get(best.address)?.source ?? "";
    const address =
      subnet === undefined || subnet.contains(source) ? source : listCandidateAddresses(machine, subnet)[0];
    if (address === undefined || address === "") problems.push(describeMissingAddress(machine, subnet));
    else if (subnet === undefined && isPublicAddress(best.address) && !isPublicAddress(address))
      problems.push(
        `${machine.host.name}: the host reaches the public address ${best.address} from the private address ${address}, so it is probably behind NAT. Join it with \`skein swarm join --advertise-addr\`, or pass --subnet if the other nodes can reach ${address}`,
      );
    else addresses.set(machine, address);
  }

  // Any manager can become the leader, so every host must also reach the other new managers.
  const peers = [...addresses].filter(([machine]) => machine !== firstManager && newManagers.has(machine));
  const peerProblems = [...addresses.keys()].map(async (from) => {
    const otherPeers = peers.filter(([machine]) => machine !== from);
    const results = await probe(
      from,
      otherPeers.map(([, address]) => toControlDestination(address)),
    );
    return otherPeers
      .filter(([, address]) => (results.get(address)?.result ?? "blocked") === "blocked")
      .map(([machine, address]) => describeBlockedConnection(from, toControlDestination(address), machine, dataPort));
  });
  return { addresses, problems: [...problems, ...(await Promise.all(peerProblems)).flat()] };
}

/**
 * Matches the interfaces of containers and virtual machines. Other hosts cannot reach the addresses on these
 * interfaces.
 */
const virtualInterfacePattern = /^(lo$|docker|br-[\da-f]{12}$|veth|virbr|lx[cd]br|cni|podman|mesh0$|sk[gu])/;

/** Returns the host's usable addresses, with the preferred address first. */
function listCandidateAddresses({ facts }: Machine, subnet: Subnet | undefined): readonly string[] {
  const usableAddresses = facts.addresses.filter(
    ({ device, address }) =>
      isIP(address) !== 0 && (subnet?.contains(address) ?? !virtualInterfacePattern.test(device)),
  );
  const publicDevices = usableAddresses
    .filter(({ address }) => isPublicAddress(address) && !isIPv6(address))
    .map(({ device }) => device);
  // A private address ranks lower if its interface also has a public IPv4 address. Some hosting providers add such
  // private addresses for internal use.
  const getAddressRank = ({ device, address }: (typeof usableAddresses)[number]): number =>
    (isPublicAddress(address) ? 4 : publicDevices.includes(device) ? 2 : 0) + (isIPv6(address) ? 1 : 0);
  return usableAddresses
    .toSorted((left, right) => getAddressRank(left) - getAddressRank(right))
    .map(({ address }) => address);
}

async function probe(
  { host }: Machine,
  targets: readonly Destination[],
): Promise<ReadonlyMap<string, { readonly result: string; readonly source: string }>> {
  const args = targets.flatMap(({ address, port }) => [address, `${port}`]);
  const output = args.length === 0 ? "" : await host.run(scripts.probe, args, { isRepeatable: true });
  const rows = output.split("\n").map((line) => line.split(" "));
  return new Map(rows.map(([address = "", , result = "", source = ""]) => [address, { result, source }]));
}

function describeBlockedConnection(
  from: Machine,
  target: Destination,
  to: Machine | undefined,
  dataPort: number,
): string {
  const commands: Readonly<Record<string, string>> = {
    ufw: `ufw allow from SUBNET to any port ${target.port} proto tcp`,
    firewalld: "firewall-cmd --permanent --zone=trusted --add-source=SUBNET",
  };
  const command = commands[to?.facts.firewall ?? ""];
  const hint = command === undefined ? "" : `. ${to?.host.name} runs ${to?.facts.firewall}: \`${command}\``;
  return `${from.host.name}: failed to connect to the manager at ${formatDestination(target)}. Allow ${target.port}/tcp, ${dataPort}/udp and ${dataPort + 1}/udp between the nodes${hint}`;
}

function describeMissingAddress({ host }: Machine, subnet: Subnet | undefined): string {
  return subnet === undefined
    ? `${host.name}: found no address that other nodes can use. Select the network with --subnet`
    : `${host.name}: the host has no address in ${subnet.text}. Check --subnet`;
}

function toControlDestination(address: string): Destination {
  return { address, port: controlPort };
}

function getAddressFamily(address: string): "ipv4" | "ipv6" {
  return isIPv6(address) ? "ipv6" : "ipv4";
}
