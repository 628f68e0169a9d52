import { defineTable, deleteTable, replaceTable } from "../../nft/builders.ts";
import { joinScripts, type Script, script } from "../../nft/script.ts";
import type { NetworkStack } from "../kernel/network-stack.ts";

/** An nftables table that is needed only while this process runs. */
export interface ProcessTable {
  /** Removes the table. Call this before the nftables connection is closed. */
  release(): Promise<void>;
}

/**
 * Creates an nftables table with the `owner` flag, so that the kernel removes the table when the connection closes,
 * even after a crash. The flag needs Linux 5.12 and nftables 0.9.9. On older versions the table survives a crash, and
 * the next process replaces it.
 */
export async function createProcessTable(
  stack: NetworkStack,
  table: Script,
  body: readonly Script[],
): Promise<ProcessTable> {
  try {
    await createOwnedTable(stack, table, body);
    return { release: async () => {} };
  } catch {
    // If the first attempt failed because `body` is invalid, this second attempt throws the error.
    await stack.nft(replaceTable(table, body));
    return { release: () => stack.nft(joinScripts(deleteTable(table), "\n")) };
  }
}

/**
 * Like `createProcessTable`, but throws if the `owner` flag is not supported. The table therefore never survives a
 * crash.
 */
export function createOwnedTable(stack: NetworkStack, table: Script, body: readonly Script[]): Promise<void> {
  return stack.nft(joinScripts(defineTable(table, [script`flags owner;`, ...body]), "\n"));
}
