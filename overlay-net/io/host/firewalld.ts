import { existsSync } from "node:fs";
import { linkNames } from "../../links/names.ts";
import { CommandError, run } from "../command.ts";

/*
 * firewalld forwards a packet only in two cases: this host applied DNAT to the packet, or the packet comes from a zone
 * that allows forwarding. By default, firewalld would therefore reject all outbound traffic from tasks. It would also
 * reject all requests for which another node applied the DNAT.
 */

/** Skein's interfaces on the host. In firewalld, a trailing "+" is a wildcard. */
const interfaces: readonly string[] = [linkNames.mesh, linkNames.gateway("+"), "sku+"];
/**
 * Two firewalld zones that accept all traffic. The Docker Engine creates the "docker" zone for its bridges. The
 * "trusted" zone is built into firewalld, and serves as a fallback.
 */
const [dockerZone, trustedZone] = ["docker", "trusted"];

/**
 * Adds Skein's interfaces to a firewalld zone that forwards their packets. Only the runtime configuration is changed.
 * An interface that is already in a zone stays in that zone.
 */
export async function joinFirewalldZone(): Promise<void> {
  const zones = await getActiveZones();
  if (zones === undefined) return;
  const boundInterfaces = [...zones.values()].flat();
  await changeZone(
    zones.has(dockerZone) ? dockerZone : trustedZone,
    "add",
    interfaces.filter((name) => !boundInterfaces.includes(name)),
  );
}

export async function leaveFirewalldZone(): Promise<void> {
  const zones = await getActiveZones();
  for (const zone of [dockerZone, trustedZone])
    await changeZone(
      zone,
      "remove",
      interfaces.filter((name) => zones?.get(zone)?.includes(name)),
    );
}

async function changeZone(zone: string, verb: "add" | "remove", names: readonly string[]): Promise<void> {
  if (names.length > 0)
    await run(["firewall-cmd", `--zone=${zone}`, ...names.map((name) => `--${verb}-interface=${name}`)]);
}

/**
 * Returns the interfaces in each zone, or undefined if firewalld is not running. Spawns no process if firewalld has not
 * run since boot.
 */
async function getActiveZones(): Promise<ReadonlyMap<string, readonly string[]> | undefined> {
  if (!existsSync("/run/firewalld")) return undefined;
  try {
    const zones = (await run(["env", "LC_ALL=C", "firewall-cmd", "--get-active-zones"])).matchAll(
      /^(\S+).*\n +interfaces: (.*)$/gm,
    );
    return new Map([...zones].map(([, zone = "", names = ""]) => [zone, names.split(" ")]));
  } catch (error) {
    if (error instanceof CommandError && error.stderr.includes("not running")) return undefined;
    throw error;
  }
}
