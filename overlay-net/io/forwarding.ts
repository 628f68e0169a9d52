import { joinFirewalldZone } from "./firewalld.ts";
import { allowForwarding } from "./forward-rules.ts";
import { enableForwarding } from "./ip-forward.ts";
import type { HostChanges } from "./kernel/change-watch.ts";

export interface ForwardingPort {
  /** Turns on what the kernel needs to forward. Cheap enough for every check. */
  readonly enable: () => void;
  /** Lets the packets through iptables' rules. Starts a program. */
  readonly allow: () => Promise<void>;
}

/** The real machine. A refusal of firewalld is only logged, because the administrator's own rules may let the packets pass. */
export function hostForwarding(log: (message: string, error: unknown) => void): ForwardingPort {
  return {
    enable: enableForwarding,
    allow: async () => {
      await allowForwarding();
      await joinFirewalldZone().catch((error: unknown) => log("firewalld may reject the packets of tasks", error));
    },
  };
}

/** Keeps this machine forwarding packets of the cluster. Starts `iptables` only after packet rules have changed. */
export class Forwarding {
  readonly #port: ForwardingPort;
  /** False until it is certain, and again when another program may have changed it. */
  #isAllowed = false;
  #hasOwnChanges = false;

  constructor(port: ForwardingPort) {
    this.#port = port;
  }

  /** To be called with all changes that are noticed. */
  note({ rules, anyRules }: Pick<HostChanges, "rules" | "anyRules">): void {
    if (rules) this.#isAllowed = false;
    this.#hasOwnChanges ||= anyRules;
  }

  /** Lets this machine forward, unless it does so already. */
  async ensure(): Promise<void> {
    if (this.#isAllowed) return;
    this.#port.enable();
    await this.#port.allow();
    this.#isAllowed = true;
  }

  /** Like `ensure`, but also in doubt: a change of another program could have been taken for one of Skein's. */
  async check(): Promise<void> {
    this.#port.enable();
    if (this.#hasOwnChanges) this.#isAllowed = false;
    this.#hasOwnChanges = false;
    await this.ensure();
  }
}
