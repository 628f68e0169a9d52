import { existsSync, readFileSync } from "node:fs";
import type { IpFamily } from "../../../base/ip/address.ts";
import { planForwardRules, planForwardRulesRemoval } from "../../nft/forward-rules.ts";
import { CommandError, run } from "../command.ts";

/** The maximum number of attempts. An attempt can fail if another process changes the same chain concurrently. */
const maxAttempts = 3;

/**
 * Makes the iptables FORWARD chain accept Skein's packets, unless the administrator drops them in DOCKER-USER. Call
 * this again whenever firewall rules change. Uses the same `iptables` or `ip6tables` command as Docker.
 */
export async function allowForwarding(family: IpFamily = 4): Promise<void> {
  await updateAllBackends(family, (lines) => planForwardRules(lines, family));
}

export async function disallowForwarding(family: IpFamily = 4): Promise<void> {
  await updateAllBackends(family, planForwardRulesRemoval);
}

async function updateAllBackends(
  family: IpFamily,
  planChange: (listRules: readonly string[]) => string | undefined,
): Promise<void> {
  const ip = family === 4 ? "ip" : "ip6";
  const backendTables = isLegacyUsed(ip)
    ? [await readFilterRules(`${ip}tables-legacy`), await readFilterRules(`${ip}tables-nft`)]
    : [];
  const tables = backendTables.some((table) => table !== undefined)
    ? backendTables
    : [await readFilterRules(`${ip}tables`)];
  for (const table of tables) if (table !== undefined) await updateTable(table, planChange);
}

async function updateTable(
  { program, lines }: Table,
  planChange: (listRules: readonly string[]) => string | undefined,
): Promise<void> {
  let currentLines: readonly string[] | undefined = lines;
  for (let attempt = 0; attempt < maxAttempts && currentLines !== undefined; attempt += 1) {
    const input = planChange(currentLines);
    if (input === undefined) return;
    await run([`${program}-restore`, "-w", "--noflush"], input);
    currentLines = (await readFilterRules(program))?.lines;
  }
}

interface Table {
  readonly program: string;
  readonly lines: readonly string[];
}

/** Returns the rules of the filter table, or undefined if the command or the table does not exist. */
async function readFilterRules(program: string): Promise<Table | undefined> {
  try {
    return { program, lines: (await run([program, "-w", "-S"])).split("\n") };
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException; // The cast is safe because spawn() fails with an ErrnoException.
    if (error instanceof CommandError || code === "ENOENT") return undefined;
    throw error;
  }
}

/**
 * Returns whether iptables-legacy is in use. If so, packets pass through both the legacy and the nftables backend. The
 * function reads /proc, because running iptables-legacy would create the legacy table.
 */
function isLegacyUsed(ip: "ip" | "ip6"): boolean {
  const path = `/proc/net/${ip}_tables_names`;
  return existsSync(path) && readFileSync(path, "utf8").split("\n").includes("filter");
}
