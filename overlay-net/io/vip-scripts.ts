import type { Script } from "../script.ts";
import { type VirtualService, vipRules } from "../vip-rules.ts";
import { buildVipTable, changeVipTable, supportsVipTable, type VipTable, writeVipTable } from "../vip-table.ts";
import { run } from "./command.ts";

type Services = readonly VirtualService[];

/** Whether this host's nftables supports the layout of VipTable. */
export async function detectVipTableSupport(): Promise<boolean> {
  return supportsVipTable(await run(["nft", "--version"]).catch(() => "")); // The other layout works with every version.
}

/**
 * Builds the nft scripts for containers. Containers on the same networks pass the same services array, so each script
 * is built once and cached.
 */
export class VipScripts {
  readonly #isIncremental: boolean;
  readonly #tables = new WeakMap<Services, VipTable>();
  readonly #changes = new WeakMap<Services, WeakMap<Services, Script | undefined>>();
  readonly #whole = { fresh: new WeakMap<Services, Script>(), replacing: new WeakMap<Services, Script>() };

  /** Without `isIncremental`, every change rewrites the table. */
  constructor(isIncremental: boolean) {
    this.#isIncremental = isIncremental;
  }

  /** Returns the script that writes the whole table. See vipRules for `isNew`. */
  write(services: Services, isNew: boolean): Script {
    return cached(this.#whole[isNew ? "fresh" : "replacing"], services, () =>
      this.#isIncremental ? writeVipTable(this.#tableOf(services), isNew) : vipRules(services, isNew),
    );
  }

  /** The script that updates the table; empty if nothing differs, and undefined if the whole table must be written. */
  change(before: Services, after: Services): Script | undefined {
    const changes = cached(this.#changes, before, () => new WeakMap());
    return cached(changes, after, () => {
      const previous = this.#tableOf(before);
      const change = changeVipTable(previous, this.#tableOf(after, previous));
      return this.#isIncremental || change === "" ? change : undefined;
    });
  }

  #tableOf(services: Services, previous?: VipTable): VipTable {
    return cached(this.#tables, services, () => buildVipTable(services, previous));
  }
}

function cached<Value>(cache: WeakMap<Services, Value>, key: Services, make: () => Value): Value {
  if (!cache.has(key)) cache.set(key, make());
  return cache.get(key) as Value; // The key has just been set.
}
