import { getErrorMessage } from "../../../base/error.ts";
import { deleteTable } from "../../nft/builders.ts";
import { joinScripts } from "../../nft/script.ts";
import { buildZoneRules, zoneTable } from "../../nft/zone-rules.ts";
import type { NetworkStack } from "../kernel/network-stack.ts";

type Host = Pick<NetworkStack, "nft" | "hasTables">;

/** Manages the table that assigns conntrack zones to the connections on the routing mesh. */
export class ConntrackZones {
  readonly #host: Host;
  #isInstalled = false;

  constructor(host: Host) {
    this.#host = host;
  }

  async apply(meshPool: string): Promise<void> {
    try {
      await this.#host.nft(buildZoneRules(meshPool));
      this.#isInstalled = true;
    } catch (error) {
      // Zones are an optional kernel feature. The host check at startup warns if they are missing.
      if (!/not supported/i.test(getErrorMessage(error))) throw error;
    }
  }

  async isIntact(): Promise<boolean> {
    return !this.#isInstalled || (await this.#host.hasTables([zoneTable]));
  }

  async remove(): Promise<void> {
    this.#isInstalled = false;
    if (await this.#host.hasTables([zoneTable])) await this.#host.nft(joinScripts(deleteTable(zoneTable), "\n"));
  }
}
