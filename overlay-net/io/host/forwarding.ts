import type { HostChanges } from "../kernel/change-watch.ts";
import { joinFirewalldZone } from "./firewalld.ts";
import { allowForwarding } from "./forward-rules.ts";
import { enableForwarding } from "./ip-forward.ts";

export interface ForwardingBackend {
  /** Enables forwarding in the kernel. Cheap enough to call on every check. */
  readonly enable: () => void;
  /** Adds the iptables rules that accept forwarded cluster traffic. Spawns a process. */
  readonly allow: () => Promise<void>;
}

/**
 * Creates the backend that configures the real host. A firewalld error is only logged, because the administrator's own
 * rules may already allow the traffic.
 */
export function createHostForwarding(log: (message: string, error: unknown) => void): ForwardingBackend {
  return {
    enable: enableForwarding,
    allow: async () => {
      await allowForwarding();
      await joinFirewalldZone().catch((error: unknown) =>
        log("failed to add interfaces to a firewalld zone; firewalld may reject task traffic", error),
      );
    },
  };
}

/** Ensures that the host keeps forwarding cluster traffic. Runs `iptables` only after firewall rules have changed. */
export class Forwarding {
  readonly #backend: ForwardingBackend;
  /**
   * True once the forwarding rules have been verified. The flag is cleared when another process may have changed the
   * rules.
   */
  #areForwardRulesVerified = false;
  #hasSkeinChangedRules = false;

  constructor(backend: ForwardingBackend) {
    this.#backend = backend;
  }

  /** Call this with every detected change. */
  recordChanges({ rules, anyRules }: Pick<HostChanges, "rules" | "anyRules">): void {
    if (rules) this.#areForwardRulesVerified = false;
    this.#hasSkeinChangedRules ||= anyRules;
  }

  /** Enables forwarding unless it is already known to be enabled. */
  async ensure(): Promise<void> {
    if (this.#areForwardRulesVerified) return;
    this.#backend.enable();
    await this.#backend.allow();
    this.#areForwardRulesVerified = true;
  }

  /**
   * Like `ensure`, but also verifies the rules again after Skein has changed any rules. This is needed because Skein's
   * own change could hide a simultaneous change by another process.
   */
  async check(): Promise<void> {
    this.#backend.enable();
    if (this.#hasSkeinChangedRules) this.#areForwardRulesVerified = false;
    this.#hasSkeinChangedRules = false;
    await this.ensure();
  }
}
