import { AdaptiveDebounce } from "../../base/adaptive-debounce.ts";
import { SkeinError } from "../../base/error.ts";
import type { NodeId } from "../../base/id.ts";
import type { CommittedChange } from "../api/port.ts";
import type { Assigner } from "../assign/assigner.ts";
import { Broadcast } from "./broadcast.ts";
import { Drains } from "./drains.ts";
import { LockedManagerSession, Session, type SessionCall, type SessionPort } from "./session.ts";

/** The sessions of all workers with this leader, one per node. */
export class Sessions {
  readonly #port: SessionPort;
  readonly #assigner: Assigner;
  readonly #sessions = new Map<NodeId, Session>();
  #waiting = new Set<NodeId>();
  #due: NodeJS.Immediate | undefined;
  /** Nodes with news that can wait, and when they are told. */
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
   * A node's new session replaces its former one: a worker has only one, so the former connection has broken without
   * notice.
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

  /**
   * Updates all workers: something besides the assignments has changed for all of them, or the rows are up to date only
   * now.
   */
  updateAll(): void {
    if (!this.#closed) this.#broadcast.request("soon");
  }

  get(node: NodeId): Session | undefined {
    return this.#sessions.get(node);
  }

  /** Ends the session of a node whose lease is over: when the node comes back, it has to register again. */
  expire(node: NodeId): void {
    this.#sessions.get(node)?.end(new SkeinError("UNAVAILABLE", { reason: "no sign of life for too long" }));
  }

  /**
   * Tells the workers concerned, once for all entries that are committed in one turn of the event loop. While more and
   * more tasks start, those who need not know at once are told of many together. Changes that concern all workers alike (a peer, an ingress port) are sent less often, or the leader of thousands would do
   * nothing else.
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
      this.#patient.delete(node); // It is told everything.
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

/** How long nodes may not know of more tasks of a service that serves them already. */
const patienceMs = { firstMs: 20, mostMs: 1_000 } as const;
