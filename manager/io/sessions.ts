import { AdaptiveDebounce } from "../../base/adaptive-debounce.ts";
import { SkeinError } from "../../base/error.ts";
import type { NodeId } from "../../base/id.ts";
import type { CommittedChange } from "../api/backend.ts";
import type { Assigner } from "../assign/assigner.ts";
import { Broadcast } from "./broadcast.ts";
import { Drains } from "./drains.ts";
import { LockedManagerSession, Session, type SessionCall, type SessionPort } from "./session.ts";

/** The leader's worker sessions, at most one per node. */
export class Sessions {
  readonly #port: SessionPort;
  readonly #assigner: Assigner;
  readonly #sessions = new Map<NodeId, Session>();
  #waiting = new Set<NodeId>();
  #due: NodeJS.Immediate | undefined;
  /** Nodes with deferrable changes, and the timer that flushes them. */
  #patient = new Set<NodeId>();
  #later: NodeJS.Timeout | undefined;
  readonly #pause = new AdaptiveDebounce(patienceMs);
  readonly #broadcast: Broadcast;
  readonly #drains: Drains;
  #closed = false;

  readonly #onGone: (node: NodeId) => void;

  constructor(port: SessionPort, assigner: Assigner, onGone: (node: NodeId) => void) {
    this.#port = port;
    this.#assigner = assigner;
    this.#onGone = onGone;
    this.#broadcast = new Broadcast(
      () => [...this.#sessions.keys()],
      (node) => this.#sessions.get(node)?.update(),
    );
    this.#drains = new Drains({
      assigner,
      questionsOf: (node) => this.#sessions.get(node)?.questions,
      update: (node) => this.#sessions.get(node)?.update(),
    });
  }

  /**
   * A new session replaces the node's previous session. A worker opens only one session at a time, so the previous
   * connection must have failed silently.
   */
  open(node: NodeId, call: SessionCall, { isLocked = false } = {}): void {
    const session = new (isLocked ? LockedManagerSession : Session)(node, call, this.#port, (ended) => {
      if (this.#sessions.get(node) !== ended) return;
      this.#sessions.delete(node);
      this.#onGone(node);
    });
    this.#sessions.get(node)?.end(new SkeinError("CONFLICT", { reason: `node ${node} has opened another session` }));
    this.#sessions.set(node, session);
  }

  /** Updates all workers. Used when the manager list changes, and when a new leader has caught up. */
  updateAll(): void {
    if (!this.#closed) this.#broadcast.request("soon");
  }

  get(node: NodeId): Session | undefined {
    return this.#sessions.get(node);
  }

  /** Closes the session of a node whose lease expired. The node must register again when it reconnects. */
  expire(node: NodeId): void {
    this.#sessions.get(node)?.end(new SkeinError("UNAVAILABLE", { reason: "heartbeat timeout" }));
  }

  /**
   * Updates the affected workers, once for all entries committed in the same event loop iteration. Deferrable changes,
   * such as new backends, are batched. Changes for all workers (a peer, an ingress port) are rate limited, because they
   * would otherwise saturate the leader of a large cluster.
   */
  committed(changes: readonly CommittedChange[]): void {
    if (this.#closed) return;
    const { nodes, patient, everybody, canWait } = this.#assigner.committed(changes);
    this.#drains.committed(changes);
    for (const node of nodes) (patient.has(node) ? this.#patient : this.#waiting).add(node);
    if (this.#waiting.size > 0) this.#due ??= setImmediate(() => this.#tellWaiting());
    if (this.#patient.size > 0)
      this.#later ??= setTimeout(() => this.#tellPatient(), this.#pause.begin(performance.now()));
    if (everybody) this.#broadcast.request(canWait ? "later" : "soon");
  }

  close(error: unknown): void {
    this.#closed = true;
    clearImmediate(this.#due);
    clearTimeout(this.#later);
    this.#broadcast.stop();
    this.#drains.close();
    for (const session of this.#sessions.values()) session.end(error);
    this.#sessions.clear();
  }

  #tellWaiting(): void {
    this.#due = undefined;
    const nodes = this.#waiting;
    this.#waiting = new Set();
    for (const node of nodes) {
      this.#patient.delete(node); // This update includes the deferred changes.
      this.#sessions.get(node)?.update();
    }
  }

  #tellPatient(): void {
    this.#later = undefined;
    const nodes = this.#patient;
    this.#patient = new Set();
    for (const node of nodes) this.#sessions.get(node)?.update();
  }
}

/** How long to defer announcing additional backends of a service that already has backends. */
const patienceMs = { firstMs: 20, mostMs: 1_000 } as const;
