import { existsSync } from "node:fs";
import { linkNames } from "../link-name.ts";
import { CommandError, run } from "./command.ts";

/*
 * firewalld has a table of its own, which rejects all forwarded packets except those that this host has translated and those from a zone that
 * accepts them. Requests that another node has translated are among the rejected ones, and so is all that tasks send outside.
 */

/** Skein's interfaces on the host. To firewalld, "+" stands for any end of a name. */
const interfaces: readonly string[] = [linkNames.mesh, linkNames.gateway("+"), "sku+"];
/** Zones that accept everything: the one that the engine makes for its bridges, and one that is always there. */
const [dockerZone, trustedZone] = ["docker", "trusted"];

/** Binds Skein's interfaces to a zone that forwards their packets, for as long as firewalld runs. Those in a zone already stay there. */
export async function joinFirewalldZone(): Promise<void> {
  const zones = await activeZones();
  if (zones === undefined) return;
  const bound = [...zones.values()].flat();
  await change(
    zones.has(dockerZone) ? dockerZone : trustedZone,
    "add",
    interfaces.filter((name) => !bound.includes(name)),
  );
}

export async function leaveFirewalldZone(): Promise<void> {
  const zones = await activeZones();
  for (const zone of [dockerZone, trustedZone])
    await change(
      zone,
      "remove",
      interfaces.filter((name) => zones?.get(zone)?.includes(name)),
    );
}

async function change(zone: string, verb: "add" | "remove", names: readonly string[]): Promise<void> {
  if (names.length > 0)
    await run(["firewall-cmd", `--zone=${zone}`, ...names.map((name) => `--${verb}-interface=${name}`)]);
}

/** The interfaces of each zone; undefined unless firewalld runs. Starts no program on a machine where it has not run since the boot. */
async function activeZones(): Promise<ReadonlyMap<string, readonly string[]> | undefined> {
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
