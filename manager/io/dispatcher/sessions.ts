import { AdaptiveDebounce } from "../../../base/adaptive-debounce.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import type { CommittedChange } from "../../api/backend.ts";
import type { Assigner } from "../../assign/assigner.ts";
import { Broadcast } from "./broadcast.ts";
import { DrainCoordinator } from "./drains.ts";
import { LockedManagerSession, Session, type SessionCall, type SessionPort } from "./session.ts";

/** The leader's worker sessions, at most one per node. */
export class Sessions {
  readonly #port: SessionPort;
  readonly #assigner: Assigner;
  readonly #sessions = new Map<NodeId, Session>();
  #urgentNodes = new Set<NodeId>();
  #urgentFlush: NodeJS.Immediate | undefined;
  /** The nodes with delayed updates. A timer sends these updates later. */
  #deferredNodes = new Set<NodeId>();
  #deferredTimer: NodeJS.Timeout | undefined;
  readonly #debounce = new AdaptiveDebounce(deferralMs);
  readonly #broadcast: Broadcast;
  readonly #drains: DrainCoordinator;
  #closed = false;

  readonly #onClosed: (node: NodeId) => void;

  constructor(port: SessionPort, assigner: Assigner, onClosed: (node: NodeId) => void) {
    this.#port = port;
    this.#assigner = assigner;
    this.#onClosed = onClosed;
    this.#broadcast = new Broadcast(
      () => this.listNodes(),
      (node) => this.#sessions.get(node)?.update(),
    );
    this.#drains = new DrainCoordinator({
      assigner,
      queryClientOf: (node) => this.#sessions.get(node)?.queryClient,
      update: (node) => this.#sessions.get(node)?.update(),
    });
  }

  /**
   * Opens a session and replaces the node's previous session, if any. A worker opens only one session at a time, so the
   * previous connection must have failed without the leader noticing.
   */
  open(node: NodeId, call: SessionCall, { isLocked = false } = {}): void {
    const session = new (isLocked ? LockedManagerSession : Session)(node, call, this.#port, (ended) => {
      if (this.#sessions.get(node) !== ended) return;
      this.#sessions.delete(node);
      this.#onClosed(node);
    });
    this.#sessions.get(node)?.end(new SkeinError("CONFLICT", { reason: `node ${node} has opened another session` }));
    this.#sessions.set(node, session);
  }

  /** Updates all workers. Used when the manager list changes, and when a new leader has caught up. */
  updateAll(): void {
    if (!this.#closed) this.#broadcast.request("soon");
  }

  listNodes(): NodeId[] {
    return [...this.#sessions.keys()];
  }

  /** Returns undefined unless the node has a session that can handle requests. */
  get(node: NodeId): Session | undefined {
    const session = this.#sessions.get(node);
    return session?.isUnsupported === true ? undefined : session;
  }

  /** Closes the session of a node whose heartbeat timed out. The node must register again when it reconnects. */
  expire(node: NodeId): void {
    this.#sessions.get(node)?.end(new SkeinError("UNAVAILABLE", { reason: "heartbeat timeout" }));
  }

  /**
   * Sends updates to the affected workers. All entries committed in the same event loop iteration share one update.
   * Changes that can wait, such as new load balancer backends, are batched. Changes that affect all workers, such as a
   * new node or ingress port, are rate limited so that they cannot saturate the leader of a large cluster.
   */
  onCommit(changes: readonly CommittedChange[]): void {
    if (this.#closed) return;
    const {
      nodes,
      deferrable: deferrableNodes,
      affectsAll: affectsAllNodes,
      canWait,
    } = this.#assigner.onCommit(changes);
    this.#drains.onCommit(changes);
    for (const node of nodes) (deferrableNodes.has(node) ? this.#deferredNodes : this.#urgentNodes).add(node);
    if (this.#urgentNodes.size > 0) this.#urgentFlush ??= setImmediate(() => this.#flushUrgent());
    if (this.#deferredNodes.size > 0)
      this.#deferredTimer ??= setTimeout(() => this.#flushDeferred(), this.#debounce.begin(performance.now()));
    if (affectsAllNodes) this.#broadcast.request(canWait ? "later" : "soon");
  }

  close(error: unknown): void {
    this.#closed = true;
    clearImmediate(this.#urgentFlush);
    clearTimeout(this.#deferredTimer);
    this.#broadcast.stop();
    this.#drains.close();
    for (const session of this.#sessions.values()) session.end(error);
    this.#sessions.clear();
  }

  #flushUrgent(): void {
    this.#urgentFlush = undefined;
    const nodes = this.#urgentNodes;
    this.#urgentNodes = new Set();
    for (const node of nodes) {
      this.#deferredNodes.delete(node); // This update includes the deferred changes.
      this.#sessions.get(node)?.update();
    }
  }

  #flushDeferred(): void {
    this.#deferredTimer = undefined;
    const nodes = this.#deferredNodes;
    this.#deferredNodes = new Set();
    for (const node of nodes) this.#sessions.get(node)?.update();
  }
}

/** The delay before a new load balancer backend is sent to workers. There is no delay for a service's first backend. */
const deferralMs = { firstMs: 20, maxMs: 1_000 } as const;
