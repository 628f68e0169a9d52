import { type Flow, TcpProxy } from "../tcp-proxy.ts";
import { parseCallerId } from "./certificates.ts";

/** A one-way link from one member to another. */
export interface Direction {
  readonly from: number;
  readonly to: number;
}

/** Proxies all traffic between the members, and can block each direction separately. */
export class Network {
  readonly #proxies = new Map<number, TcpProxy>();
  readonly #cuts = new Set<string>();

  /** Puts a proxy in front of a member. Peers connect to the proxy at `listen`. */
  async add(id: number, options: { readonly listen: string; readonly target: string }): Promise<void> {
    const { proxy } = await TcpProxy.to(options.target, { listen: options.listen, callerOf: parseCallerId });
    this.#proxies.set(id, proxy);
    this.#hold();
  }

  /**
   * Blocks traffic in the given directions. The blocked data is delivered when `heal` is called for those directions.
   */
  cut(directions: readonly Direction[]): void {
    for (const direction of directions) this.#cuts.add(toKey(direction));
    this.#hold();
  }

  heal(directions: readonly Direction[]): void {
    for (const direction of directions) this.#cuts.delete(toKey(direction));
    this.#hold();
  }

  /** Breaks the connections to a member. Peers reconnect when needed. */
  reset(id: number): void {
    this.#proxies.get(id)?.cut();
  }

  close(): void {
    for (const proxy of this.#proxies.values()) proxy.close();
  }

  #hold(): void {
    for (const [id, proxy] of this.#proxies) proxy.hold((flow) => this.#cuts.has(toKey(getDirection(flow, id))));
  }
}

/** Returns the direction of a flow. Responses travel from the member to the caller. */
function getDirection({ caller = 0, inward }: Flow, id: number): Direction {
  return inward ? { from: caller, to: id } : { from: id, to: caller };
}

function toKey({ from, to }: Direction): string {
  return `${from}>${to}`;
}
