import { existsSync, readFileSync } from "node:fs";
import type { IpFamily } from "../../base/ip/address.ts";
import { forwardingChange, forwardingRemoval } from "../forward-rules.ts";
import { CommandError, run } from "./command.ts";

/** How often a change is looked at again, in case another program changed the same chain meanwhile. */
const attemptsMax = 3;

/**
 * Makes iptables' FORWARD chain accept Skein's packets, except for those that the administrator drops in DOCKER-USER. To be called again
 * whenever packet rules have changed. Starts the `iptables` or `ip6tables` that Docker uses.
 */
export async function allowForwarding(family: IpFamily = 4): Promise<void> {
  await changeEach(family, (lines) => forwardingChange(lines, family));
}

export async function disallowForwarding(family: IpFamily = 4): Promise<void> {
  await changeEach(family, forwardingRemoval);
}

async function changeEach(family: IpFamily, changeOf: (rules: readonly string[]) => string | undefined): Promise<void> {
  const ip = family === 4 ? "ip" : "ip6";
  const both = isLegacyUsed(ip) ? [await rules(`${ip}tables-legacy`), await rules(`${ip}tables-nft`)] : [];
  const tables = both.some((table) => table !== undefined) ? both : [await rules(`${ip}tables`)];
  for (const table of tables) if (table !== undefined) await change(table, changeOf);
}

async function change(
  { program, lines }: Table,
  changeOf: (rules: readonly string[]) => string | undefined,
): Promise<void> {
  let present: readonly string[] | undefined = lines;
  for (let attempt = 0; attempt < attemptsMax && present !== undefined; attempt += 1) {
    const wanted = changeOf(present);
    if (wanted === undefined) return;
    await run([`${program}-restore`, "-w", "--noflush"], wanted);
    present = (await rules(program))?.lines;
  }
}

interface Table {
  readonly program: string;
  readonly lines: readonly string[];
}

/** The rules of the filter table; undefined if this machine has no such program, or the program no such table. */
async function rules(program: string): Promise<Table | undefined> {
  try {
    return { program, lines: (await run([program, "-w", "-S"])).split("\n") };
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException; // The type of the error that spawn fails with.
    if (error instanceof CommandError || code === "ENOENT") return undefined;
    throw error;
  }
}

/** Whether the older of iptables' two kinds of tables is in use. Both are passed then, and asking the older one would create its table. */
function isLegacyUsed(ip: "ip" | "ip6"): boolean {
  const path = `/proc/net/${ip}_tables_names`;
  return existsSync(path) && readFileSync(path, "utf8").split("\n").includes("filter");
}
