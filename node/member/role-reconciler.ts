import { getErrorMessage } from "../../base/error.ts";
import { wait } from "../../base/io/wait.ts";
import type { Role } from "../../model/node/node.ts";
import { SkeinError } from "../../model/shared/error.ts";
import type { IssuedIdentity } from "../certificates/enroll.ts";
import type { CertificateManager } from "../certificates/manager.ts";
import type { Logger } from "../log.ts";
import {
  applyRoleEvent,
  type CurrentRole,
  chooseTransition,
  createInitialRoleState,
  getNextRoleAction,
  type RoleEvent,
  type RoleState,
} from "../role/state-machine.ts";

export interface RoleReconcilerOptions {
  readonly certificates: CertificateManager;
  readonly currentRole: () => CurrentRole;
  /**
   * Whether the worker is running. Role changes wait for the worker to start, because the worker has the latest manager
   * addresses.
   */
  readonly isWorkerRunning: () => boolean;
  readonly joinRaft: (signal: AbortSignal) => Promise<void>;
  readonly promote: (issued: IssuedIdentity) => Promise<void>;
  readonly demote: (issued: IssuedIdentity) => Promise<void>;
  readonly onFatal: (error: unknown) => void;
  readonly log: Logger;
  /** Aborts when this node's swarm components stop. */
  readonly signal: AbortSignal;
}

const retryMs = 1_000;

/** Runs the actions of the role state machine, one at a time, until the node has its desired role. */
export class RoleReconciler {
  readonly #options: RoleReconcilerOptions;
  #state: RoleState;
  #isRunning = false;
  #loop: Promise<void> = Promise.resolve();
  #joinAttempt = new AbortController();

  constructor(role: Role, options: RoleReconcilerOptions) {
    this.#options = options;
    this.#state = createInitialRoleState(role);
  }

  /** Applies an event to the role state machine without starting a role change. */
  record(event: RoleEvent): void {
    this.#state = applyRoleEvent(this.#state, event);
  }

  /** Sets the desired role, and starts the role change unless a change is already in progress. */
  reconcile(role: Role = this.#state.desired): void {
    this.record({ kind: "assigned", role });
    if (!this.#options.isWorkerRunning() || this.#isRunning || this.#nextAction() === "none") return;
    this.#loop = this.#run().catch(this.#options.onFatal);
  }

  /** Cancels the current attempt to join Raft, so that the next attempt uses new manager addresses. */
  restartJoin(): void {
    this.#joinAttempt.abort(new Error("the leader's address has changed"));
  }

  /** Resolves when the current reconciliation has finished or has been aborted. */
  async idle(): Promise<void> {
    await this.#loop;
  }

  #nextAction(): ReturnType<typeof getNextRoleAction> {
    return getNextRoleAction(this.#state, this.#options.currentRole());
  }

  /** Retries indefinitely, because a failure (such as loss of quorum) may be temporary. */
  async #run(): Promise<void> {
    const { certificates, joinRaft, log, signal } = this.#options;
    this.#isRunning = true;
    try {
      for (let action = this.#nextAction(); action !== "none"; action = this.#nextAction()) {
        this.#joinAttempt = new AbortController();
        try {
          if (action === "joinRaft") await joinRaft(AbortSignal.any([signal, this.#joinAttempt.signal]));
          else await certificates.runExclusive(() => this.#changeRole());
        } catch (error) {
          signal.throwIfAborted();
          const isRejected = error instanceof SkeinError && error.code === "UNAUTHENTICATED";
          if (isRejected) certificates.renewal.onCertificateRejected();
          const message =
            action === "joinRaft" ? "failed to join the managers; retrying" : "failed to change role; retrying";
          log.warn(message, { wanted: this.#state.desired, error: getErrorMessage(error) });
          await wait(retryMs, signal);
        }
      }
    } finally {
      this.#isRunning = false;
    }
  }

  async #changeRole(): Promise<void> {
    const { certificates, currentRole, promote, demote, log } = this.#options;
    log.info("changing role", { from: currentRole().role, to: this.#state.desired });
    this.record({ kind: "certificateRequested" });
    const issued = await certificates.requestForRoleChange();
    this.record({ kind: "certificateIssued", role: issued.role });
    const transition = chooseTransition(this.#state, currentRole(), issued.role);
    if (transition === "none") return;
    await (transition === "promote" ? promote(issued) : demote(issued));
    log.info("changed role", { role: currentRole().role });
  }
}
