import { publishOnLabel } from "../../../model/labels/load-balancing.ts";
import { isDatabasePort } from "../../../model/network/database-ports.ts";
import { parsePortShortSyntax } from "../../service/spec/publish.ts";
import { consumeBudget } from "../load/parse-budget.ts";
import { addError, childLocation, fail, recordLocation, type SourceLocation } from "../source-location.ts";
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
    return entryPorts.map((port) => recordLocation(port, at));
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
 * All ports of a service must use the same host addresses. If the same port is listed both for all addresses and for a
 * specific address, the entry with the specific address is redundant, and is dropped.
 */
export function selectPublishablePorts(all: readonly Port[], locate: PortLocator): readonly Port[] {
  const unrestrictedPorts = new Set(all.filter((port) => !isRestricted(port)).map(formatPort));
  const restrictedPorts = all.filter((port) => isRestricted(port) && !unrestrictedPorts.has(formatPort(port)));
  const [first = "", second] = getHostAddresses(restrictedPorts);
  const other = unrestrictedPorts.size > 0 ? "all addresses" : haveSameAddresses(restrictedPorts) ? undefined : second;
  const port = restrictedPorts.find(({ host_ip: address }) => address === first);
  if (port !== undefined && other !== undefined) {
    const message = `all ports of a service must be published on the same addresses, but some use ${first} and some use ${other}`;
    addError(locate(port), `${message}: remove this port, or split the service into two services`);
  }
  return unrestrictedPorts.size > 0 ? all.filter((each) => !isRestricted(each)) : restrictedPorts;
}

function haveSameAddresses(ports: readonly Port[]): boolean {
  const portGroups = Map.groupBy(ports, formatPort).values();
  return new Set([...portGroups].map((same) => getHostAddresses(same).join())).size <= 1;
}

function getHostAddresses(ports: readonly Port[]): readonly string[] {
  return [...new Set(ports.flatMap(({ host_ip: address }) => address ?? []))].toSorted();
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
export function getAddressLabels(published: readonly Port[], image: string): Readonly<Record<string, string>> {
  if (published.some(isRestricted)) return { [publishOnLabel]: getHostAddresses(published).join() };
  const databasePorts = published.filter(({ target = 0, protocol = "tcp" }) =>
    isDatabasePort({ TargetPort: target, Protocol: protocol }, image),
  );
  const isRequested = databasePorts.length > 0 && databasePorts.every(({ host_ip }) => host_ip === allAddresses);
  return isRequested ? { [publishOnLabel]: "all" } : {};
}
