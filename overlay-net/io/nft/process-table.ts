import { defineTable, deleteTable, replaceTable } from "../../nft/builders.ts";
import { joinScripts, type Script, script } from "../../nft/script.ts";
import type { NetworkStack } from "../kernel/network-stack.ts";

/** An nftables table that is only useful while this process runs. */
export interface ProcessTable {
  /** Call this before the connection is closed. */
  release(): Promise<void>;
}

/**
 * Creates a table with the flag `owner`, so that the kernel removes it with the connection, even after a crash. The flag needs Linux 5.12 and
 * nftables 0.9.9. Without it the table outlives a crash, and the next process replaces it.
 */
export async function createProcessTable(
  stack: NetworkStack,
  table: Script,
  body: readonly Script[],
): Promise<ProcessTable> {
  try {
    await stack.nft(joinScripts(defineTable(table, [script`flags owner;`, ...body]), "\n"));
    return { release: async () => {} };
  } catch {
    await stack.nft(replaceTable(table, body)); // An error in `body` is thrown here.
    return { release: () => stack.nft(joinScripts(deleteTable(table), "\n")) };
  }
}
