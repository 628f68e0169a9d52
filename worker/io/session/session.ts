import { isDeepStrictEqual } from "node:util";
import type * as grpc from "@grpc/grpc-js";
import { assertPresent } from "../../../base/assert.ts";
import { never, type Random } from "../../../base/clock.ts";
import { getErrorMessage } from "../../../base/error.ts";
import { abortable } from "../../../base/io/abortable.ts";
import { waitCoalesced } from "../../../base/io/coalesced-wait.ts";
import { wait } from "../../../base/io/wait.ts";
import type { Generation } from "../../../model/cluster/generation.ts";
import type { NodeDescription } from "../../../model/node/node.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import type { TaskId } from "../../../model/shared/id.ts";
import { limits } from "../../../model/shared/limit.ts";
import type { Assignments, TaskReport } from "../../../model/task/assignment.ts";
import type { AssignmentBucket } from "../../../model/task/assignment-bucket.ts";
import { taskStates } from "../../../model/task/task.ts";
import { parseManagerAddress } from "../../../proto/leader-relay.ts";
import { AssignmentReader } from "../../assignment-set.ts";
import { type DialRequest, LeaderSearch } from "../../leader-search.ts";
import { Outbox } from "../../outbox.ts";
import type { Log } from "../log.ts";
import { createLeaderClient, type LeaderListener, LeaderStream, type StreamEnd } from "./leader-stream.ts";

export interface SessionOptions {
  readonly managers: readonly string[];
  /** The address of the last known leader, if any. It is dialed first. */
  readonly leader?: string | undefined;
  /** The newest generation that this node has followed before this start. */
  readonly generation?: Generation | undefined;
  onGenerationChange?(): void;
  readonly dataPathAddress: string;
  readonly random: Random;
  readonly log: Log;
  readonly signal: AbortSignal;
  /** Called for every connection, because certificates are renewed while the process runs. */
  credentials(): grpc.ChannelCredentials;
  describe(): Promise<NodeDescription>;
  /** Returns the current assignments. Deltas from the leader are applied to these assignments. */
  assignments(): Assignments;
  /** Returns the bucket digests of these assignments. */
  bucketDigests(assignments: Assignments): readonly AssignmentBucket[];
  /** The newest report of every task. */
  currentReports(): readonly TaskReport[];
  /**
   * Called with the new assignments. `payloadsFollow` is true if the leader has not sent all secrets and configs for
   * these tasks yet.
   */
  onAssignments(assignments: Assignments, complete: boolean, payloadsFollow: boolean): void;
  onManagers(addresses: readonly string[]): void;
  /** Called when a manager rejects this node's certificate. */
  onCertificateRejected?(): void;
  /** Called when a manager reports that this node is not part of the swarm. */
  onAccessDenied?(): void;
  /** Called when the node starts or stops searching for a leader. */
  onSearching?(isSearching: boolean): void;
  readonly logs: Pick<LeaderListener, "onLogRequest" | "onLogCancel">;
  readonly topics?: LeaderListener["topics"];
}

/**
 * An attempt to open a session with one manager. The attempt becomes the current session when the manager sends its
 * welcome message.
 */
interface SessionAttempt {
  readonly address: string;
  readonly client: grpc.Client;
  readonly stream: LeaderStream;
  /** The node description that was sent to the manager. Undefined if the node reported that it cannot run tasks. */
  readonly description: NodeDescription | undefined;
  readonly abortController: AbortController;
}

const descriptionRefreshMs = 20_000;
const describeRetryMs = 500;
const maxSleepMs = 60_000;
/**
 * How long task status reports are batched before they are sent. Batching matters because each message adds a Raft
 * entry on every manager. The delay depends on the kind of report:
 * - `awaited`: managers are waiting for the report.
 * - `started`: a container has started. If it opens its ports within this time, one report is enough instead of two.
 * - `together`: a task is running, and one other task is still starting.
 * - `all`: a task is running and several other tasks are still starting, or a task is in an intermediate state.
 *   Short-lived intermediate states are therefore never reported.
 */
const flushDelayMs = { awaited: 10, started: 50, together: 500, all: 2_000 } as const;
type ReportBatchKind = keyof typeof flushDelayMs;

/**
 * Maintains this node's session with the leader, and searches for a new leader when the session is lost. If the leader
 * misses heartbeats, the session stays open while other managers are tried. The first manager that sends a welcome
 * message gets the session.
 */
export class Session {
  readonly #options: SessionOptions;
  readonly #search: LeaderSearch;
  readonly #outbox = new Outbox();
  #commitSignal = Promise.withResolvers<void>();
  readonly #attempts = new Map<string, SessionAttempt>();
  /**
   * Open connections to followers. These connections are kept after a follower rejects a session, so that the next
   * attempt needs no new handshake.
   */
  readonly #idleClients = new Map<string, grpc.Client>();
  #currentAttempt: SessionAttempt | undefined;
  /**
   * The assignment reader of the current or previous session. It holds the items that were received during an
   * interrupted transfer.
   */
  #reader: AssignmentReader | undefined;
  #lastDescription: { readonly description: NodeDescription; readonly at: number } | undefined;
  /** The description last sent to the leader, as JSON. */
  #sentDescription = "";
  /** The kinds of report batches that are currently waiting for their timer (see `flushDelayMs`). */
  readonly #pendingFlushes = new Set<ReportBatchKind>();
  /**
   * Workers spread their reconnection attempts randomly over this many milliseconds. The value comes from the leader of
   * the previous session.
   */
  #spreadMs = 0;
  /**
   * Set while this node cannot run tasks. The node then has no session, and contacts the leader only to report the
   * reason.
   */
  #suspension: { readonly reason: string; readonly isReported: boolean } | undefined;
  #generation: Generation | undefined;
  /** Until the next session, this leader may have any generation. */
  #selectedLeader: string | undefined;
  #wake: () => void = () => undefined;

  constructor(options: SessionOptions) {
    this.#options = options;
    this.#search = new LeaderSearch(options.managers, options.random);
    if (options.leader !== undefined) this.#search.confirmLeader(options.leader);
    this.#selectedLeader = options.leader;
    this.#generation = options.generation;
  }

  /** The newest generation that this node has followed. No leader of an older generation accepts the node. */
  get generation(): Generation | undefined {
    return this.#generation;
  }

  /** The address of the current session's leader. Undefined without a session. */
  get leader(): string | undefined {
    return this.#currentAttempt?.address;
  }

  /** The current session's leader, and a signal that aborts when the session ends. Undefined without a session. */
  get current(): { readonly address: string; readonly signal: AbortSignal } | undefined {
    const attempt = this.#currentAttempt;
    return attempt && { address: attempt.address, signal: attempt.abortController.signal };
  }

  /** The connection of the current session. Undefined without a session. */
  get client(): grpc.Client | undefined {
    return this.#currentAttempt?.client;
  }

  get managers(): readonly string[] {
    return this.#search.known;
  }

  /**
   * Immediately opens a session with the given leader. Called when the Raft member on this node reports a new leader.
   */
  switchLeader(leader: string): void {
    if (parseManagerAddress(this.leader ?? "").target === leader) return;
    // The node's own manager or a user has selected this leader, which is how a mistaken recovery is undone.
    this.#selectedLeader = leader;
    // Also add the address to the list of managers, so that it is dialed again if the first attempt fails. A hint alone
    // would be tried only once. That is not enough after `swarm reconnect`, because no other manager could then
    // redirect the worker to this address.
    this.#search.setManagers([...new Set([...this.#search.known, leader])]);
    this.#search.hint(leader);
    this.#currentAttempt?.stream.close(`${leader} is the leader`);
    this.#wake();
  }

  /**
   * Closes the session, and reports to the leader why this node cannot run tasks. No session starts until `resume` is
   * called.
   */
  suspend(reason: string): void {
    if (this.#suspension !== undefined) return;
    this.#suspension = { reason, isReported: this.#currentAttempt !== undefined };
    this.#options.log("error", "suspending the session with the leader until this node can run tasks again", {
      reason,
    });
    this.#currentAttempt?.stream.leave(reason);
    this.#cancelAttempts([...this.#attempts.values()], reason);
    this.#wake();
  }

  /**
   * Notifies the leader that this process is exiting, and whether the node's containers will keep running. Call this
   * method before aborting the signal.
   */
  announceShutdown({ containersStay }: { readonly containersStay: boolean }): void {
    if (containersStay) this.#currentAttempt?.stream.leave("skeind is shutting down", { restarting: {} });
    else this.#currentAttempt?.stream.leave("the node has left the swarm");
  }

  resume(): void {
    if (this.#suspension === undefined) return;
    this.#suspension = undefined;
    this.#cancelAttempts([...this.#attempts.values()], "this node can run tasks again");
    this.#wake();
  }

  /** Updates some fields of the node's description immediately, without waiting for the next periodic refresh. */
  updateDescription(part: Partial<NodeDescription>): void {
    if (this.#lastDescription === undefined) return;
    this.#lastDescription = {
      ...this.#lastDescription,
      description: { ...this.#lastDescription.description, ...part },
    };
    this.#sendDescription();
  }

  /**
   * Sends the report to the leader, now or in the next session. `starting` is the number of tasks that are still
   * starting and will send a report soon.
   */
  report(report: TaskReport, { starting = 0 }: { readonly starting?: number } = {}): void {
    if (this.#currentAttempt === undefined) return; // Do not queue the report if there is no session. Every new session begins by sending the current report of every task.
    this.#outbox.add(report);
    const isStarted = report.isStarted === true;
    if (starting > 0 && (isStarted || report.state === "running")) this.#flushSoon(starting === 1 ? "together" : "all");
    else if (isStarted) this.#flushSoon("started");
    else this.#flushSoon(isReportAwaitedByManagers(report) ? "awaited" : "all");
  }

  /** Waits until the leader has committed the task's last report. Returns immediately if there is no session. */
  async untilCommitted(id: TaskId, signal: AbortSignal): Promise<void> {
    if (this.#outbox.has(id)) this.#flush("awaited");
    while (this.#currentAttempt !== undefined && this.#outbox.has(id))
      await abortable(this.#commitSignal.promise, signal);
  }

  /** Maintains the session until the signal aborts. */
  async run(): Promise<void> {
    const { signal } = this.#options;
    const initialDescriptionFetch = this.#fetchInitialDescription().then(() => this.#wake());
    signal.addEventListener("abort", () => this.#wake(), { once: true });
    for (let isSearching = false; !signal.aborted; ) {
      const before: boolean = isSearching;
      isSearching = this.#isSearching;
      if (isSearching !== before) this.#options.onSearching?.(isSearching);
      if (isSearching && !before) this.#search.begin(performance.now(), this.#spreadMs);
      if (!isSearching) this.#closeIdleClients();
      await this.#sleep(isSearching ? this.#dial() : never);
    }
    const ended = [...this.#attempts.values()].map(({ stream }) => stream.ended);
    this.#cancelAttempts([...this.#attempts.values()], "the node is shutting down");
    this.#closeIdleClients();
    await Promise.all([initialDescriptionFetch, ...ended]);
  }

  get #isSearching(): boolean {
    if (this.#suspension !== undefined) return !this.#suspension.isReported;
    return (
      this.#lastDescription !== undefined &&
      (this.#currentAttempt === undefined || this.#currentAttempt.stream.isLeaderSuspect)
    );
  }

  /** Connects to every manager that is due for a connection attempt, and returns the time at which to check again. */
  #dial(): number {
    for (;;) {
      const { dial, wakeAt } = this.#search.next(performance.now());
      if (dial === undefined) return wakeAt;
      this.#startAttempt(dial);
    }
  }

  #startAttempt({ address, timeoutMs }: DialRequest): void {
    const { credentials, dataPathAddress, assignments, bucketDigests } = this.#options;
    const client = this.#idleClients.get(address) ?? createLeaderClient(address, credentials());
    this.#idleClients.delete(address);
    const localAssignments = this.#reader?.withPartiallyReceivedItems(assignments()) ?? assignments();
    const listener = this.#createListener(() => attempt, new AssignmentReader(localAssignments));
    const generation = parseManagerAddress(address).target === this.#selectedLeader ? undefined : this.#generation;
    const stream = new LeaderStream({ address, client, timeoutMs, listener, generation });
    const description = this.#suspension === undefined ? this.#lastDescription?.description : undefined;
    const attempt: SessionAttempt = { address, client, stream, description, abortController: new AbortController() };
    this.#attempts.set(address, attempt);
    if (description === undefined)
      stream.sendNotReadyHello(assertPresent(this.#suspension, "the reason why the node cannot run tasks").reason);
    else stream.hello(description, dataPathAddress, bucketDigests(localAssignments));
    void stream.ended.then((end) => this.#onAttemptEnded(attempt, end));
  }

  #onAttemptEnded(
    attempt: SessionAttempt,
    { kind, reason, leaderAddress, isCertificateRejected: isStranger, isAccessDenied }: StreamEnd,
  ): void {
    const { address, client } = attempt;
    attempt.abortController.abort(new SkeinError("UNAVAILABLE", { reason: "the session with the leader has ended" }));
    if (isStranger === true) this.#options.onCertificateRejected?.();
    if (isAccessDenied === true) this.#options.onAccessDenied?.();
    const isTracked = this.#attempts.get(address) === attempt;
    if (isTracked && kind === "refused" && parseManagerAddress(address).relay === undefined)
      this.#idleClients.set(address, client);
    else client.close();
    if (!isTracked) return; // Ignore the result if this worker canceled the attempt itself.
    this.#attempts.delete(address);
    if (kind === "silent") this.#search.markTimedOut(address, performance.now());
    else if (kind === "refused") this.#search.markRefused(address, leaderAddress, performance.now());
    else this.#search.markFailed(address, performance.now(), { hasResponded: this.#currentAttempt === attempt });
    const level = this.#currentAttempt === attempt ? "warn" : "debug";
    if (this.#currentAttempt === attempt) {
      this.#currentAttempt = undefined;
      this.#spreadMs = attempt.stream.spreadMs;
    }
    this.#options.log(level, "no session with the leader", { manager: address, reason });
    this.#wake();
  }

  #cancelAttempts(attempts: readonly SessionAttempt[], reason: string): void {
    for (const { address, stream } of attempts) {
      this.#attempts.delete(address);
      this.#search.markCanceled(address, performance.now());
      stream.close(reason);
    }
    if (this.#currentAttempt !== undefined && attempts.includes(this.#currentAttempt)) this.#currentAttempt = undefined;
  }

  #listOtherAttempts(attempt: SessionAttempt): readonly SessionAttempt[] {
    return [...this.#attempts.values()].filter((other) => other !== attempt);
  }

  #createListener(attempt: () => SessionAttempt, reader: AssignmentReader): LeaderListener {
    const { logs, topics = {}, onManagers, onAssignments, assignments } = this.#options;
    return {
      ...logs,
      topics,
      onWelcome: () => this.#onWelcome(attempt(), reader),
      onGeneration: (generation) => {
        if (isDeepStrictEqual(generation, this.#generation)) return;
        this.#generation = generation;
        this.#options.onGenerationChange?.();
      },
      onLeaderSuspect: () => this.#wake(),
      // A relayed attempt would reach the same leader and replace the session, which would interrupt its channels.
      onLeaderRecovered: () => {
        // A direct attempt continues, because it may already have replaced the session.
        const relayed = this.#listOtherAttempts(attempt()).filter(
          ({ address }) => parseManagerAddress(address).relay !== undefined,
        );
        this.#cancelAttempts(relayed, "the leader is responding again");
        this.#wake();
      },
      onAssignments: (part) => {
        const next = reader.read(assignments(), part);
        if (next !== undefined) onAssignments(next, part.complete, part.payloadsFollow === true);
      },
      onReportsCommitted: (sequence) => {
        this.#outbox.acknowledge(sequence);
        this.#commitSignal.resolve();
        this.#commitSignal = Promise.withResolvers();
      },
      onManagers: (addresses) => {
        this.#search.setManagers(addresses);
        onManagers(this.#search.known);
      },
    };
  }

  #onWelcome(attempt: SessionAttempt, reader: AssignmentReader): void {
    const { log, currentReports } = this.#options;
    const { address, description, abortController } = attempt;
    if (description === undefined) {
      this.#onSuspensionReported();
      return;
    }
    this.#cancelAttempts(this.#listOtherAttempts(attempt), `${address} is the leader`);
    this.#currentAttempt = attempt;
    this.#selectedLeader = undefined;
    this.#reader = reader;
    this.#search.markConnected(performance.now());
    this.#spreadMs = 0;
    log("info", "established session with the leader", { manager: address });
    this.#outbox.restart(currentReports());
    this.#flush("all");
    void this.#refreshDescription(description, abortController.signal);
    this.#wake();
  }

  #onSuspensionReported(): void {
    if (this.#suspension !== undefined) this.#suspension = { ...this.#suspension, isReported: true };
    this.#cancelAttempts([...this.#attempts.values()], "reported to the leader that this node cannot run tasks");
    this.#wake();
  }

  /** Resolves at the given time, or when `#wake` is called. */
  async #sleep(until: number): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#wake = resolve;
    const timer = setTimeout(resolve, Math.max(0, Math.min(until - performance.now(), maxSleepMs)));
    await promise;
    clearTimeout(timer);
  }

  #closeIdleClients(): void {
    for (const client of this.#idleClients.values()) client.close();
    this.#idleClients.clear();
  }

  /**
   * Waits until the node description is available for the first time, because a session cannot start without it. Later
   * sessions reuse the last description, so they never have to wait for the engine.
   */
  async #fetchInitialDescription(): Promise<void> {
    const { signal } = this.#options;
    while (!signal.aborted && (await this.#describe()) === undefined) {
      await wait(describeRetryMs, signal).catch(() => undefined); // The wait rejects only when the worker stops, so ignore the error.
    }
  }

  /** Notifies the leader when the node's description changes, for example after an engine upgrade or a new label. */
  async #refreshDescription(before: NodeDescription, signal: AbortSignal): Promise<void> {
    this.#sentDescription = JSON.stringify(before);
    while (!signal.aborted) {
      this.#sendDescription();
      const age = performance.now() - (this.#lastDescription?.at ?? 0);
      await waitCoalesced(Math.max(0, descriptionRefreshMs - age), signal).catch(() => undefined); // The wait rejects when the session ends, so ignore the error.
      if (signal.aborted) return;
      await this.#describe();
    }
  }

  #sendDescription(): void {
    if (this.#currentAttempt === undefined || this.#lastDescription === undefined) return;
    const text = JSON.stringify(this.#lastDescription.description);
    if (text !== this.#sentDescription) this.#currentAttempt.stream.describe(this.#lastDescription.description);
    this.#sentDescription = text;
  }

  /**
   * Returns the node description. While the engine is unavailable, returns the last known description, or undefined if
   * there is none yet.
   */
  async #describe(): Promise<NodeDescription | undefined> {
    let description: NodeDescription | undefined;
    try {
      description = await this.#options.describe();
    } catch (error) {
      description = this.#lastDescription?.description;
      this.#options.log("debug", "failed to collect information about this node", { reason: getErrorMessage(error) });
    }
    // Update the timestamp even after a failure, so that the next attempt waits for the full interval.
    if (description !== undefined) this.#lastDescription = { description, at: performance.now() };
    return description;
  }

  #flushSoon(kind: ReportBatchKind): void {
    if (this.#pendingFlushes.has(kind)) return;
    this.#pendingFlushes.add(kind);
    setTimeout(() => {
      this.#pendingFlushes.delete(kind);
      this.#flush(kind);
    }, flushDelayMs[kind]);
  }

  #flush(kind: ReportBatchKind): void {
    const isDue = kind === "all" ? (): boolean => true : isReportAwaitedByManagers;
    while (this.#currentAttempt !== undefined) {
      const message = this.#outbox.next(limits.reportsPerMessageMax, isDue);
      if (message === undefined) return;
      this.#currentAttempt.stream.report(message.reports, message.sequence);
    }
  }
}

/**
 * Returns true if the managers are waiting for this report. That is the case when a task is running, has terminated, or
 * is ready to replace another task. It is also the case when a container has started, because the managers then publish
 * its DNS records.
 */
function isReportAwaitedByManagers({ state, isStarted, isInterrupted }: TaskReport): boolean {
  if (isInterrupted === true) return true; // The task must leave the load balancers.
  return isStarted === true || state === "ready" || taskStates[state] >= taskStates.running;
}
