import { getErrorMessage } from "../../base/error.ts";
import { CoalescedJob } from "../../base/io/coalesced-job.ts";
import { wait } from "../../base/io/wait.ts";
import type { CommittedChange } from "../../manager/api/backend.ts";
import { getManagerAddresses } from "../../manager/io/membership/addresses.ts";
import type { Store } from "../../manager/io/store.ts";
import { getActiveUnlockKeys } from "../../model/cluster/unlock-keys.ts";
import type { Node } from "../../model/node/node.ts";
import { SkeinError } from "../../model/shared/error.ts";
import type { Logger } from "../log.ts";
import type { DiskLock, Identity } from "../state/identity.ts";

/** The manager whose state on disk is encrypted by autolock. */
export interface AutolockTarget {
  readonly identity: Identity;
  /**
   * Encrypts this manager's state with the given keys, and stores the other managers' addresses (`managers`). While
   * this manager is locked, it uses those addresses to request a previous unlock key.
   */
  lockWith(lock: DiskLock, managers: readonly string[]): Promise<void>;
}

type WatchableStore = Pick<Store, "state" | "onCommit">;

const retryMs = 1_000;
const pollMs = 50;

/** Encrypts or decrypts a manager's on-disk state to match the cluster's autolock settings. */
export class Autolock {
  readonly #member: AutolockTarget;
  readonly #log: Logger;
  readonly #stopSignal: AbortSignal;
  readonly #job = new CoalescedJob(() => this.#reconcile());
  #store: WatchableStore | undefined;
  #unsubscribe: () => void = () => undefined;

  constructor(member: AutolockTarget, log: Logger, stopSignal: AbortSignal) {
    this.#member = member;
    this.#log = log;
    this.#stopSignal = stopSignal;
  }

  /** Subscribes to changes in the local manager's copy of the cluster state. */
  follow(store: WatchableStore): void {
    this.#unsubscribe();
    this.#store = store;
    this.#unsubscribe = store.onCommit((changes) => {
      if (changes.length === 0 || changes.some(affectsAutolock)) this.#scheduleReconcile();
    });
    this.#scheduleReconcile();
  }

  /** Called when the manager stops. Resolves when pending work has finished. */
  async stop(): Promise<void> {
    this.#unsubscribe();
    this.#store = undefined;
    await this.idle();
  }

  /** Resolves when no change to the on-disk encryption is in progress. */
  async idle(): Promise<void> {
    await this.#job.idle();
  }

  /**
   * Resolves when the manager's on-disk state is encrypted with this unlock key. Throws UNAVAILABLE if the encryption
   * fails. Throws the abort reason if the signal aborts.
   */
  async waitUntilLocked(unlockKey: string, signal: AbortSignal): Promise<void> {
    for (;;) {
      await this.#job.request().catch((error: unknown) => {
        const reason = `cannot return the unlock key: failed to lock this manager's disk: ${getErrorMessage(error)}`;
        throw new SkeinError("UNAVAILABLE", { reason }, error);
      });
      if (this.#member.identity.lock?.unlockKeys[0] === unlockKey) return;
      await wait(pollMs, signal); // Wait and check again, because the local store may lag slightly behind the leader.
    }
  }

  #scheduleReconcile(): void {
    this.#job.request().catch(async (error: unknown) => {
      if (this.#stopSignal.aborted) return;
      this.#log.error("failed to lock or unlock this manager's disk; retrying", { error: getErrorMessage(error) });
      await wait(retryMs, this.#stopSignal).then(
        () => this.#scheduleReconcile(),
        () => undefined, // The node is shutting down.
      );
    });
  }

  async #reconcile(): Promise<void> {
    const state = this.#store?.state;
    const cluster = state?.cluster();
    if (state === undefined || cluster === undefined || this.#stopSignal.aborted) return;
    const { lock = { unlockKeys: [], version: 0 }, managers } = this.#member.identity;
    const unlockKeys = getActiveUnlockKeys(cluster);
    const { version } = cluster.meta;
    if (version < lock.version) return;
    const addresses = getManagerAddresses(state).map(({ address }) => address);
    const usesCurrentKeys = isSame(lock.unlockKeys, unlockKeys);
    if (usesCurrentKeys && (unlockKeys.length === 0 || isSame(managers.toSorted(), addresses.toSorted()))) return;
    await this.#member.lockWith(usesCurrentKeys ? lock : { unlockKeys, version }, addresses);
  }
}

function affectsAutolock({ change, before }: CommittedChange): boolean {
  if (change.table === "cluster") return true;
  if (change.table !== "node") return false;
  // The casts are safe because both objects are from the node table.
  const [row, previous] = [change.row as Node | undefined, before as Node | undefined];
  return row?.manager?.address !== previous?.manager?.address;
}

function isSame(left: readonly string[], right: readonly string[]): boolean {
  return JSON.stringify(left) === JSON.stringify(right);
}
