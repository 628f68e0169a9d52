import { isIP, isIPv4 } from "node:net";
import { parseShortPort } from "../service/publish.ts";
import { spend } from "./effort.ts";
import { fail, inside, type Place, placed, refuse, warn } from "./place.ts";
import { between, listOf, record, type Shape, type Shaped, text, wordOf } from "./shape.ts";

export type Port = Shaped<typeof longPort>;

const portNumber = between(1, 65_535);

const longPort = record({
  mode: wordOf("ingress", "host"),
  target: portNumber,
  published: (value, place) => {
    if (typeof value === "string" && /^\d+-\d+$/.test(value)) {
      fail(
        place,
        `publishing on any free port in a range is not supported by services; specify one port, or publish the whole range as "${value}:80"`,
      );
    }
    return value === "" || Number(value) === 0 ? undefined : portNumber(value, place);
  },
  protocol: wordOf("tcp", "udp", "sctp"),
  host_ip: (value, place) => addressIn(text(value, place), place),
  name: text,
  app_protocol: text,
});

/** Parses published ports into long syntax. A range in short syntax expands to several ports. */
export const ports: Shape<readonly Port[]> = (value, place) =>
  listOf(portsIn)(value, place).flatMap((some, index) => {
    const at = inside(place, index);
    return some.map((port) => placed(port, at));
  });

/** The budget cost per port, in characters, because a short range can expand to many ports. */
const portEffort = 100;

function portsIn(value: unknown, place: Place): readonly Port[] {
  if (typeof value === "object") {
    const port = longPort(value, place);
    return port.target === undefined ? fail(place, "target is required (the port in the container)") : [port];
  }
  const { ports: found, address } = parseShortPort(typeof value === "number" ? String(value) : text(value, place));
  const hostIp = addressIn(address ?? "", place);
  spend(place.source.effort, portEffort * found.length);
  return found.map((port) => ({
    mode: port.PublishMode === "host" ? "host" : "ingress",
    target: port.TargetPort === undefined ? fail(place, "ports must be numbers from 1 to 65535") : port.TargetPort,
    ...(port.PublishedPort === undefined ? {} : { published: port.PublishedPort }),
    protocol: port.Protocol === "udp" || port.Protocol === "sctp" ? port.Protocol : "tcp",
    ...(hostIp === undefined ? {} : { host_ip: hostIp }),
  }));
}

/** Returns the address to publish on, or undefined for all addresses. */
function addressIn(given: string, place: Place): string | undefined {
  const address = given.replace(/^\[(.*)\]$/, "$1");
  if (["", "0.0.0.0", "::"].includes(address)) return undefined;
  return isIP(address) === 0
    ? fail(place, `invalid host IP "${given}": expected an address such as 127.0.0.1`)
    : address;
}

type FindPlace = (port: Port) => Place;

/**
 * Returns the ports that can be published as the file specifies. All ports of a service share the same host addresses,
 * so a port restricted to fewer addresses is dropped rather than exposed more widely. A port published on all addresses
 * makes its address-specific entries redundant.
 */
export function answeredPorts(all: readonly Port[], placeOf: FindPlace): readonly Port[] {
  const open = new Set(all.filter((port) => port.host_ip === undefined).map(nameOf));
  const closed = all.filter((port) => port.host_ip !== undefined && !open.has(nameOf(port)));
  if (open.size > 0) {
    warnOf(closed, placeOf, (address) => leftOut(address, "all addresses"));
    return all.filter((port) => port.host_ip === undefined);
  }
  return ofOneAddress(closed, placeOf);
}

/**
 * Drops loopback ports if there are other ports. Loopback ports are reachable only from the node and are usually for
 * debugging, so the other ports determine the addresses.
 */
function ofOneAddress(ports: readonly Port[], placeOf: FindPlace): readonly Port[] {
  if (haveSameAddresses(ports)) return ports;
  const ipv4 = ports.filter((port) => isIPv4(port.host_ip ?? ""));
  if (ipv4.length > 0 && ipv4.length < ports.length) {
    warnOf(
      ports.filter((port) => !isIPv4(port.host_ip ?? "")),
      placeOf,
      (address) => leftOut(address, "the IPv4 addresses"),
    );
    return ofOneAddress(ipv4, placeOf);
  }
  const wider = ports.filter((port) => !isLoopback(port));
  const [first] = wider;
  if (first !== undefined && haveSameAddresses(wider)) {
    const where = `${addressesOf(wider).join(" and ")}`;
    warnOf(ports.filter(isLoopback), placeOf, (address) => leftOut(address, where));
    return wider;
  }
  const [one, other] = addressesOf(first === undefined ? ports : wider);
  const last = ports.find((port) => port.host_ip === other);
  const what = `all ports of a service must be published on the same addresses, but some use ${one} and some use ${other}`;
  if (last !== undefined) refuse(placeOf(last), `${what}: split the service into two services`);
  return ports;
}

function leftOut(address: string, where: string): string {
  return `not published: this port is restricted to ${address}, but all ports of a service must be published on the same addresses (here, ${where})`;
}

/** Warns once per entry in the file, because an entry may be a port range. */
function warnOf(ports: readonly Port[], placeOf: FindPlace, what: (address: string) => string): void {
  const entries = new Map(ports.map((port) => [placeOf(port), port.host_ip ?? ""]));
  for (const [place, address] of entries) warn(place, what(address));
}

function haveSameAddresses(ports: readonly Port[]): boolean {
  const sets = Map.groupBy(ports, nameOf).values();
  return new Set([...sets].map((same) => addressesOf(same).join())).size <= 1;
}

function addressesOf(ports: readonly Port[]): readonly string[] {
  return [...new Set(ports.flatMap(({ host_ip: address }) => address ?? []))].toSorted();
}

function isLoopback({ host_ip: address = "" }: Port): boolean {
  return address.startsWith("127.") || address === "::1";
}

/** Formats a port as "8080:80/tcp". Entries that differ only in their address are the same port. */
function nameOf({ published = 0, target = 0, protocol = "tcp" }: Port): string {
  return `${published}:${target}/${protocol}`;
}

/** Removes duplicate ports that differ only in their address. */
export function distinctPorts(ports: readonly Port[]): readonly Port[] {
  return [...new Map(ports.map((port) => [`${nameOf(port)} ${port.mode ?? "ingress"}`, port])).values()];
}

/** Returns the label that restricts published ports to their host addresses. */
export function addressLabels(published: readonly Port[] = []): Readonly<Record<string, string>> {
  const addresses = addressesOf(published);
  return addresses.length === 0 ? {} : { "skein.publish-on": addresses.join() };
}
