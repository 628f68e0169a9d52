import { isDeepStrictEqual } from "node:util";
import { getErrorMessage } from "../../base/error.ts";
import { repeat } from "../../base/io/coalesced-wait.ts";
import { formatAddressRepair, type MissingAddress } from "../../model/node/missing-address.ts";
import { SkeinError } from "../../model/shared/error.ts";
import type { Addresses } from "../host/address.ts";
import {
  type AddressChange,
  applyAddressChange,
  findMissingAddresses,
  locateAddresses,
} from "../host/address-change.ts";
import type { InterfaceAddress } from "../host/address-source.ts";
import type { Logger } from "../log.ts";
import type { IdentityStore } from "../state/identity-store.ts";

export interface AddressMonitorOptions {
  readonly identity: IdentityStore;
  readonly listHostAddresses: () => Promise<readonly InterfaceAddress[]>;
  /** The value of skeind's --advertise-addr. */
  readonly preferred: string;
  readonly isOnlyNode: () => Promise<boolean>;
  /** Stores the addresses, and restarts the components that use them. */
  readonly moveTo: (addresses: Addresses) => Promise<void>;
  readonly log: Logger;
  readonly signal: AbortSignal;
}

const checkIntervalMs = 3_000;

/**
 * Detects that one of the node's addresses has left the host. The only node of a swarm moves to its new address. With
 * several nodes, the user decides, because firewalls and the other nodes must be able to follow.
 */
export class AddressMonitor {
  readonly #options: AddressMonitorOptions;
  #missing: readonly MissingAddress[] = [];
  #lastError: string | undefined;
  /** Resolves when the last check or change has finished. Never rejects. */
  #queue: Promise<void> = Promise.resolve();

  constructor(options: AddressMonitorOptions) {
    this.#options = options;
  }

  get missing(): readonly MissingAddress[] {
    return this.#missing;
  }

  /** Adds the missing address to a NO_LEADER error, because neither `doctor` nor an alert names it without a leader. */
  explain(error: unknown): unknown {
    const [first] = this.#missing;
    if (first === undefined || !(error instanceof SkeinError) || error.code !== "NO_LEADER") return error;
    const fix = `restore the address, or run \`${formatAddressRepair(this.#missing)}\``;
    const reason = `The swarm does not have a leader, and this node no longer has the address ${first.address}: ${fix}`;
    return new SkeinError("UNAVAILABLE", { reason }, error);
  }

  /** Runs until the signal aborts. */
  run(): Promise<void> {
    return repeat(() => this.check(), checkIntervalMs, this.#options.signal);
  }

  idle(): Promise<void> {
    return this.#queue;
  }

  /** Never rejects. A full disk, for example, only delays the check. */
  async check(): Promise<void> {
    try {
      await this.#enqueue(() => this.#check());
      this.#lastError = undefined;
    } catch (cause) {
      const error = getErrorMessage(cause);
      if (error !== this.#lastError && !this.#options.signal.aborted)
        this.#options.log.warn("failed to check this node's addresses; retrying", { error });
      this.#lastError = error;
    }
  }

  /** Throws SkeinError BAD_REQUEST. */
  change(change: AddressChange): Promise<void> {
    return this.#enqueue(() => this.#change(change));
  }

  #enqueue(work: () => Promise<void>): Promise<void> {
    const done = this.#queue.then(() => {
      this.#options.signal.throwIfAborted();
      return work();
    });
    this.#queue = done.catch(() => undefined);
    return done;
  }

  async #check(): Promise<void> {
    const { identity, listHostAddresses, preferred, isOnlyNode, log } = this.#options;
    const host = await listHostAddresses();
    const missing = findMissingAddresses(identity.current, host, preferred);
    if (missing.length > 0 && missing.every(({ replacement }) => replacement !== undefined) && (await isOnlyNode()))
      return await this.#change(Object.fromEntries(missing.map(({ flag, replacement }) => [flag, replacement])));
    if (missing.length > 0 && !isDeepStrictEqual(missing, this.#missing)) {
      log.error("this node's address has left the host, so other nodes cannot reach it", {
        address: missing.map(({ address }) => address).join(" "),
        fix: formatAddressRepair(missing),
      });
    }
    this.#missing = missing;
    const addressOrigins = locateAddresses(identity.current, host);
    if (!isDeepStrictEqual(addressOrigins, identity.current.addressOrigins ?? {}))
      await identity.update((current) => ({ ...current, addressOrigins }));
  }

  async #change(change: AddressChange): Promise<void> {
    const { identity, listHostAddresses, moveTo, log } = this.#options;
    const addresses = await applyAddressChange(identity.current, change, await listHostAddresses());
    log.warn("changing this node's address", { from: identity.current.advertiseAddress, ...addresses });
    this.#missing = [];
    await moveTo(addresses);
  }
}
