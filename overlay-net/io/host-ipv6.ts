import { getErrorMessage } from "../../base/error.ts";
import type { Desired } from "../desired.ts";
import { relayedPorts } from "../relayed-ports.ts";
import { kernelHasIpv6 } from "./forward6.ts";
import { Ipv6Router, ownAddresses6 } from "./ipv6-router.ts";
import type { NetworkStack } from "./kernel/network-stack.ts";
import type { Relay } from "./relay.ts";
import { SerialQueue } from "./serial-queue.ts";

interface HostIpv6Options {
  readonly stateDir: string;
  readonly log: (message: string, error?: unknown) => void;
}

/**
 * All that the host does for IPv6: routing, and the relay. A failure is logged and tried again at the next check. It is not passed on, because
 * one service with IPv6 concerns every node, and must not stop the other tasks of a node that cannot serve it.
 */
export class HostIpv6 {
  readonly #log: HostIpv6Options["log"];
  readonly #router: Ipv6Router | undefined;
  readonly #serial = new SerialQueue();
  #relay: Relay | undefined;
  #desired: Desired | undefined;
  #failures: readonly string[] = [];

  constructor(host: NetworkStack, { stateDir, log }: HostIpv6Options) {
    this.#log = log;
    this.#router = kernelHasIpv6() ? new Ipv6Router(host, stateDir) : undefined;
  }

  apply(desired: Desired): Promise<void> {
    this.#desired = desired;
    return this.#serial.run(() => this.#apply());
  }

  /** Puts right what other programs have changed. `rules` says that packet rules are among it. */
  check(rules: boolean): Promise<void> {
    return this.#serial.run(async () => {
      await this.#router?.doubt(rules);
      await this.#apply();
    });
  }

  /** Ends this process's part, which is the relay. */
  stop(): void {
    this.#relay?.close();
  }

  async remove(): Promise<void> {
    await this.#router?.remove();
  }

  async #apply(): Promise<void> {
    if (this.#desired === undefined || this.#router === undefined) return;
    const results = await Promise.allSettled([this.#router.apply(this.#desired), this.#applyRelay(this.#desired)]);
    const failures = results.flatMap((result) =>
      result.status === "rejected" ? [getErrorMessage(result.reason)] : [],
    );
    for (const failure of failures)
      if (!this.#failures.includes(failure)) this.#log(`IPv6 is not as assigned: ${failure}`);
    this.#failures = failures;
  }

  async #applyRelay(desired: Desired): Promise<void> {
    const ports = relayedPorts(desired, ownAddresses6);
    if (ports.length > 0) this.#relay ??= new (await import("./relay.ts")).Relay();
    await this.#relay?.set(ports);
  }
}
