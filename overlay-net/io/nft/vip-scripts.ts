import type { Script } from "../../nft/script.ts";
import { buildVipRules, type VirtualService } from "../../nft/vip-rules.ts";
import { buildVipTable, diffVipTable, supportsVipTable, type VipTable, writeVipTable } from "../../nft/vip-table.ts";
import { run } from "../command.ts";

type VirtualServiceList = readonly VirtualService[];

/** Returns whether this host's nftables version supports the incremental table layout in vip-table.ts. */
export async function detectVipTableSupport(): Promise<boolean> {
  // If the version is unknown, the layout in vip-rules.ts is used, which works with every version.
  return supportsVipTable(await run(["nft", "--version"]).catch(() => ""));
}

/**
 * Builds the nft scripts for containers. Containers on the same networks pass the same services array, so each script
 * is built once and cached.
 */
export class VipScripts {
  readonly #isIncremental: boolean;
  readonly #tables = new WeakMap<VirtualServiceList, VipTable>();
  readonly #changes = new WeakMap<VirtualServiceList, WeakMap<VirtualServiceList, Script | undefined>>();
  readonly #fullScripts = {
    fresh: new WeakMap<VirtualServiceList, Script>(),
    replacing: new WeakMap<VirtualServiceList, Script>(),
  };

  /** If `isIncremental` is false, every change rewrites the whole table. */
  constructor(isIncremental: boolean) {
    this.#isIncremental = isIncremental;
  }

  /** Returns the script that writes the whole table. See buildVipRules for `isNew`. */
  write(services: VirtualServiceList, isNew: boolean): Script {
    return getOrCreate(this.#fullScripts[isNew ? "fresh" : "replacing"], services, () =>
      this.#isIncremental ? writeVipTable(this.#getTable(services), isNew) : buildVipRules(services, isNew),
    );
  }

  /**
   * Returns the script that updates the table incrementally. The script is empty if nothing has changed. Returns
   * undefined if the whole table must be rewritten.
   */
  change(before: VirtualServiceList, after: VirtualServiceList): Script | undefined {
    const changes = getOrCreate(this.#changes, before, () => new WeakMap());
    return getOrCreate(changes, after, () => {
      const previous = this.#getTable(before);
      const change = diffVipTable(previous, this.#getTable(after, previous));
      return this.#isIncremental || change === "" ? change : undefined;
    });
  }

  #getTable(services: VirtualServiceList, previous?: VipTable): VipTable {
    return getOrCreate(this.#tables, services, () => buildVipTable(services, previous));
  }
}

function getOrCreate<Value>(
  cache: WeakMap<VirtualServiceList, Value>,
  key: VirtualServiceList,
  make: () => Value,
): Value {
  if (!cache.has(key)) cache.set(key, make());
  return cache.get(key) as Value; // The cast is safe because the key has just been set.
}
