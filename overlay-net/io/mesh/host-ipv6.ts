import { getErrorMessage } from "../../../base/error.ts";
import type { DesiredDataPlane } from "../../desired-state.ts";
import { getRelayedPorts } from "../../mesh/relayed-ports.ts";
import { kernelHasIpv6 } from "../host/ipv6-forwarding.ts";
import type { NetworkStack } from "../kernel/network-stack.ts";
import { SerialQueue } from "../serial-queue.ts";
import { Ipv6Router, listHostAddresses6 } from "./ipv6-router.ts";
import type { Relay } from "./relay.ts";

interface HostIpv6Options {
  readonly stateDir: string;
  readonly log: (message: string, error?: unknown) => void;
}

/**
 * Manages IPv6 routing and the IPv6-to-IPv4 relay on the host. Failures are logged and retried at the next check, but
 * never thrown. One IPv6 service requires IPv6 setup on every node, and a failed setup must not keep a node from
 * running its other tasks.
 */
export class HostIpv6 {
  readonly #log: HostIpv6Options["log"];
  readonly #router: Ipv6Router | undefined;
  readonly #queue = new SerialQueue();
  #relay: Relay | undefined;
  #desired: DesiredDataPlane | undefined;
  #failures: readonly string[] = [];

  constructor(host: NetworkStack, { stateDir, log }: HostIpv6Options) {
    this.#log = log;
    this.#router = kernelHasIpv6() ? new Ipv6Router(host, stateDir) : undefined;
  }

  apply(desired: DesiredDataPlane): Promise<void> {
    this.#desired = desired;
    return this.#queue.run(() => this.#apply());
  }

  /** Repairs changes made by other processes. `rules` indicates that firewall rules changed. */
  check(rules: boolean): Promise<void> {
    return this.#queue.run(async () => {
      await this.#router?.invalidate(rules);
      await this.#apply();
    });
  }

  /** Stops the relay. Kernel state stays in place. */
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
      if (!this.#failures.includes(failure)) this.#log(`failed to configure IPv6: ${failure}`);
    this.#failures = failures;
  }

  async #applyRelay(desired: DesiredDataPlane): Promise<void> {
    const ports = getRelayedPorts(desired, listHostAddresses6);
    if (ports.length > 0) this.#relay ??= new (await import("./relay.ts")).Relay();
    await this.#relay?.set(ports);
  }
}
