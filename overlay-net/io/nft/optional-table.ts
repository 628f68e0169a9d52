import { getErrorMessage } from "../../../base/error.ts";
import { deleteTable } from "../../nft/builders.ts";
import { joinScripts, type Script } from "../../nft/script.ts";
import type { NetworkStack } from "../kernel/network-stack.ts";

type Stack = Pick<NetworkStack, "nft" | "hasTables">;

/** Manages a table that needs an optional kernel feature. The host check at startup warns if the feature is missing. */
export class OptionalTable {
  readonly #stack: Stack;
  readonly #name: Script;
  #isInstalled = false;

  constructor(stack: Stack, name: Script) {
    this.#stack = stack;
    this.#name = name;
  }

  async apply(rules: Script): Promise<void> {
    this.#isInstalled = await applyIfSupported(this.#stack, rules);
  }

  async isIntact(): Promise<boolean> {
    return !this.#isInstalled || (await this.#stack.hasTables([this.#name]));
  }

  async remove(): Promise<void> {
    this.#isInstalled = false;
    if (await this.#stack.hasTables([this.#name])) await this.#stack.nft(joinScripts(deleteTable(this.#name), "\n"));
  }
}

/** Returns false if the kernel lacks a feature that the rules need. */
export async function applyIfSupported(stack: Pick<Stack, "nft">, rules: Script): Promise<boolean> {
  try {
    await stack.nft(rules);
    return true;
  } catch (error) {
    // The kernel reports an unknown type of expression or object as ENOENT.
    if (/not supported|no such file/i.test(getErrorMessage(error))) return false;
    throw error;
  }
}
