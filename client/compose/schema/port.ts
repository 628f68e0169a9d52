import { omit } from "../../../base/collections.ts";
import { isIpv4 } from "../../../base/ip/address.ts";
import { publishOnLabel } from "../../../model/labels/load-balancing.ts";
import { isDatabasePort } from "../../../model/network/database-ports.ts";
import { parsePortShortSyntax } from "../../service/spec/publish.ts";
import { consumeBudget } from "../load/parse-budget.ts";
import { addError, childLocation, fail, recordLocation, type SourceLocation, warn } from "../source-location.ts";
import { findIpFamily } from "./ip.ts";
import { between, listOf, oneOfIgnoringCase, type Parser, type ParserOutput, record, text } from "./parsers.ts";

export type Port = ParserOutput<typeof portLongSyntax>;

const portNumber = between(1, 65_535);

const portLongSyntax = record({
  mode: oneOfIgnoringCase("ingress", "host"),
  target: portNumber,
  published: (value, location) => {
    if (typeof value === "string" && /^\d+-\d+$/.test(value)) {
      fail(
        location,
        `services cannot pick a free port from a range; specify one port, or publish the whole range as "${value}:80"`,
      );
    }
    return value === "" || Number(value) === 0 ? undefined : portNumber(value, location);
  },
  protocol: oneOfIgnoringCase("tcp", "udp", "sctp"),
  host_ip: (value, location) => parseHostIp(text(value, location), location),
  name: text,
  app_protocol: text,
});

/** Parses published ports into long syntax. A range in short syntax expands to several ports. */
export const ports: Parser<readonly Port[]> = (value, location) =>
  listOf(parsePortEntry)(value, location).flatMap((entryPorts, index) => {
    const at = childLocation(location, index);
    return entryPorts.map((port) => recordLocation(omitDefaultAddress(port), at));
  });

/**
 * The cost of one port. It is charged to the parse budget, because a short range such as "1-65535" expands to many
 * ports.
 */
const parseCostPerPort = 100;

function parsePortEntry(value: unknown, location: SourceLocation): readonly Port[] {
  if (typeof value === "object") {
    const port = portLongSyntax(value, location);
    return port.target === undefined ? fail(location, "target is required (the port in the container)") : [port];
  }
  const { ports: found, address } = parsePortShortSyntax(
    typeof value === "number" ? String(value) : text(value, location),
  );
  const hostIp = parseHostIp(address ?? "", location);
  consumeBudget(location.source.budget, parseCostPerPort * found.length);
  return found.map((port) => ({
    mode: port.PublishMode === "host" ? "host" : "ingress",
    target: port.TargetPort === undefined ? fail(location, "ports must be numbers from 1 to 65535") : port.TargetPort,
    ...(port.PublishedPort === undefined ? {} : { published: port.PublishedPort }),
    protocol: port.Protocol === "udp" || port.Protocol === "sctp" ? port.Protocol : "tcp",
    ...(hostIp === undefined ? {} : { host_ip: hostIp }),
  }));
}

const allAddresses = "0.0.0.0";

/** Only the port of a database needs the request for all addresses. */
function omitDefaultAddress(port: Port): Port {
  return port.host_ip === allAddresses && !isDatabasePort(port.target ?? 0) ? omit(port, ["host_ip"]) : port;
}

function isRestricted({ host_ip: address = allAddresses }: Port): boolean {
  return address !== allAddresses;
}

function parseHostIp(input: string, location: SourceLocation): string | undefined {
  const address = input.replace(/^\[(.*)\]$/, "$1");
  if (address === "") return undefined;
  if (address === "::") return allAddresses;
  return findIpFamily(address) === 0
    ? fail(location, `invalid host IP "${input}": expected an address such as 127.0.0.1`)
    : address;
}

type PortLocator = (port: Port) => SourceLocation;

/**
 * Returns the ports that can be published exactly as the file specifies. All ports of a service must use the same host
 * addresses. If one port is restricted to fewer addresses than the others, it is dropped, so that it is not exposed
 * more widely than intended. If the same port is listed both for all addresses and for a specific address, the entry
 * with the specific address is redundant.
 */
export function selectPublishablePorts(all: readonly Port[], locate: PortLocator): readonly Port[] {
  const unrestrictedPorts = new Set(all.filter((port) => !isRestricted(port)).map(formatPort));
  const restrictedPorts = all.filter((port) => isRestricted(port) && !unrestrictedPorts.has(formatPort(port)));
  if (unrestrictedPorts.size > 0) {
    warnPerEntry(restrictedPorts, locate, (address) => formatPortNotPublishedWarning(address, "all addresses"));
    return all.filter((port) => !isRestricted(port));
  }
  return selectPortsWithSameAddresses(restrictedPorts, locate);
}

/**
 * Drops ports until the remaining ports all use the same host addresses. IPv6 ports are dropped first. Loopback ports
 * are dropped next, because they are reachable only from the node itself and are usually meant for debugging.
 */
function selectPortsWithSameAddresses(ports: readonly Port[], locate: PortLocator): readonly Port[] {
  if (haveSameAddresses(ports)) return ports;
  const ipv4 = ports.filter((port) => isIpv4(port.host_ip ?? ""));
  if (ipv4.length > 0 && ipv4.length < ports.length) {
    warnPerEntry(
      ports.filter((port) => !isIpv4(port.host_ip ?? "")),
      locate,
      (address) => formatPortNotPublishedWarning(address, "the IPv4 addresses"),
    );
    return selectPortsWithSameAddresses(ipv4, locate);
  }
  const nonLoopbackPorts = ports.filter((port) => !isLoopback(port));
  const [first] = nonLoopbackPorts;
  if (first !== undefined && haveSameAddresses(nonLoopbackPorts)) {
    const addressList = `${getHostAddresses(nonLoopbackPorts).join(" and ")}`;
    warnPerEntry(ports.filter(isLoopback), locate, (address) => formatPortNotPublishedWarning(address, addressList));
    return nonLoopbackPorts;
  }
  const [firstAddress, other] = getHostAddresses(first === undefined ? ports : nonLoopbackPorts);
  const last = ports.find((port) => port.host_ip === other);
  const message = `all ports of a service must be published on the same addresses, but some use ${firstAddress} and some use ${other}`;
  if (last !== undefined) addError(locate(last), `${message}: split the service into two services`);
  return ports;
}

function formatPortNotPublishedWarning(address: string, addressList: string): string {
  return `not published: this port is restricted to ${address}, but all ports of a service must be published on the same addresses (here, ${addressList})`;
}

/** Warns once for each entry in the file instead of once for each port, because an entry may be a port range. */
function warnPerEntry(ports: readonly Port[], locate: PortLocator, message: (address: string) => string): void {
  const entries = new Map(ports.map((port) => [locate(port), port.host_ip ?? ""]));
  for (const [location, address] of entries) warn(location, message(address));
}

function haveSameAddresses(ports: readonly Port[]): boolean {
  const portGroups = Map.groupBy(ports, formatPort).values();
  return new Set([...portGroups].map((same) => getHostAddresses(same).join())).size <= 1;
}

function getHostAddresses(ports: readonly Port[]): readonly string[] {
  return [...new Set(ports.flatMap(({ host_ip: address }) => address ?? []))].toSorted();
}

function isLoopback({ host_ip: address = "" }: Port): boolean {
  return address.startsWith("127.") || address === "::1";
}

/**
 * Formats a port as "8080:80/tcp". The address is omitted, so entries that differ only in their address give the same
 * string.
 */
function formatPort({ published = 0, target = 0, protocol = "tcp" }: Port): string {
  return `${published}:${target}/${protocol}`;
}

/** Removes duplicate ports that differ only in their address. */
export function deduplicatePorts(ports: readonly Port[]): readonly Port[] {
  return [...new Map(ports.map((port) => [`${formatPort(port)} ${port.mode ?? "ingress"}`, port])).values()];
}

/** Returns the label that restricts published ports to their host addresses. */
export function getAddressLabels(published: readonly Port[] = []): Readonly<Record<string, string>> {
  if (published.some(isRestricted)) return { [publishOnLabel]: getHostAddresses(published).join() };
  const databasePorts = published.filter(({ target = 0 }) => isDatabasePort(target));
  const isRequested = databasePorts.length > 0 && databasePorts.every(({ host_ip }) => host_ip === allAddresses);
  return isRequested ? { [publishOnLabel]: "all" } : {};
}
