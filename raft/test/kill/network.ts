import { type Flow, Hop } from "../hop.ts";
import { callerIn } from "./certificates.ts";

/** A one-way link from one member to another. */
export interface Way {
  readonly from: number;
  readonly to: number;
}

/** Proxies all traffic between the members, and can block each direction separately. */
export class Network {
  readonly #hops = new Map<number, Hop>();
  readonly #cuts = new Set<string>();

  /** Puts a proxy in front of a member. Peers connect to the proxy at `listen`. */
  async add(id: number, options: { readonly listen: string; readonly target: string }): Promise<void> {
    const { hop } = await Hop.to(options.target, { listen: options.listen, callerOf: callerIn });
    this.#hops.set(id, hop);
    this.#hold();
  }

  /** Blocks these directions. Their data is delivered once they are healed. */
  cut(ways: readonly Way[]): void {
    for (const way of ways) this.#cuts.add(nameOf(way));
    this.#hold();
  }

  heal(ways: readonly Way[]): void {
    for (const way of ways) this.#cuts.delete(nameOf(way));
    this.#hold();
  }

  /** Breaks the connections to a member. Peers reconnect when needed. */
  reset(id: number): void {
    this.#hops.get(id)?.cut();
  }

  close(): void {
    for (const hop of this.#hops.values()) hop.close();
  }

  #hold(): void {
    for (const [id, hop] of this.#hops) hop.hold((flow) => this.#cuts.has(nameOf(wayOf(flow, id))));
  }
}

/** Returns the direction of a flow. Responses travel from the member to the caller. */
function wayOf({ caller = 0, inward }: Flow, id: number): Way {
  return inward ? { from: caller, to: id } : { from: id, to: caller };
}

function nameOf({ from, to }: Way): string {
  return `${from}>${to}`;
}
