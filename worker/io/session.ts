import type * as grpc from "@grpc/grpc-js";
import { assertPresent } from "../../base/assert.ts";
import { never, type Random } from "../../base/clock.ts";
import { getErrorMessage } from "../../base/error.ts";
import type { TaskId } from "../../base/id.ts";
import { abortable } from "../../base/io/abortable.ts";
import { waitCoalesced } from "../../base/io/coalesced-wait.ts";
import { wait } from "../../base/io/wait.ts";
import { limits } from "../../base/limit.ts";
import type { NodeDescription } from "../../model/node/node.ts";
import type { Assignments, TaskReport } from "../../model/task/assignment.ts";
import type { AssignmentBucket } from "../../model/task/assignment-bucket.ts";
import { taskStates } from "../../model/task/task.ts";
import { AssignmentReader } from "../assignment-set.ts";
import { Candidates, type Dial } from "../candidates.ts";
import { Outbox } from "../outbox.ts";
import { type LeaderListener, LeaderStream, leaderClient, type StreamEnd } from "./leader-stream.ts";
import type { Log } from "./log.ts";

export interface SessionOptions {
  readonly managers: readonly string[];
  /** Address of the manager that led a moment ago, if that is known. It is asked first. */
  readonly leader?: string | undefined;
  readonly dataPathAddress: string;
  readonly random: Random;
  readonly log: Log;
  readonly signal: AbortSignal;
  /** Called for every connection, because certificates are renewed while the process runs. */
  credentials(): grpc.ChannelCredentials;
  describe(): Promise<NodeDescription>;
  /** The current assignments, to which deltas apply. */
  assignments(): Assignments;
  /** The digests of these assignments. */
  shelves(assignments: Assignments): readonly AssignmentBucket[];
  /** The newest report of every task. */
  currentReports(): readonly TaskReport[];
  /** `payloadsFollow`: the leader has yet to send secrets or configs of these tasks. */
  onAssignments(assignments: Assignments, complete: boolean, payloadsFollow: boolean): void;
  onManagers(addresses: readonly string[]): void;
  /** Called when a manager does not know this node by its certificate. */
  onStranger?(): void;
  readonly logs: Pick<LeaderListener, "onLogRequest" | "onLogCancel">;
  readonly tunnels: Pick<LeaderListener, "onTunnelRequest">;
  readonly topics?: LeaderListener["topics"];
}

/** A stream to one manager: first an attempt, and after the manager's welcome the session itself. */
interface Attempt {
  readonly address: string;
  readonly client: grpc.Client;
  readonly stream: LeaderStream;
  /** The node description that the manager got; undefined if it was told that this node can run no tasks. */
  readonly description: NodeDescription | undefined;
  readonly over: AbortController;
}

const describeMs = 20_000;
const describeRetryMs = 500;
const sleepMsMax = 60_000;
/**
 * How long reports are collected before they are sent. Managers wait for the `awaited` ones. An intermediate state is
 * reported only if the task stays in it, because each report costs every manager a row. Tasks that run while
 * several others still start wait as long, and for a single other one they wait to be reported `together`, because
 * each message costs every manager an entry. A container that opens its ports within the delay `started` costs one report instead of two.
 */
const flushMs = { awaited: 10, started: 50, together: 500, all: 2_000 } as const;
type Flush = keyof typeof flushMs;

/**
 * Keeps this node in session with the leader, and looks for the next leader when one is lost. While the leader is in
 * doubt, the session goes on and other managers are asked; the first welcome wins.
 */
export class Session {
  readonly #options: SessionOptions;
  readonly #candidates: Candidates;
  readonly #outbox = new Outbox();
  #commits = Promise.withResolvers<void>();
  readonly #attempts = new Map<string, Attempt>();
  /**
   * Open connections to managers that refused a session because they do not lead. They can be asked again without
   * another handshake.
   */
  readonly #spare = new Map<string, grpc.Client>();
  #current: Attempt | undefined;
  /** The reader of the current or last session. It holds the items of an unfinished transfer. */
  #reader: AssignmentReader | undefined;
  #described: { readonly description: NodeDescription; readonly at: number } | undefined;
  /** The description that the leader has, as JSON. */
  #said = "";
  /** The flushes that are scheduled. */
  readonly #flushes = new Set<Flush>();
  /** The `spreadMs` of the session that was lost. */
  #spreadMs = 0;
  /**
   * Set while this node can run no tasks: it has no session then, and looks for the leader only to tell it the reason.
   */
  #unable: { readonly reason: string; readonly isSaid: boolean } | undefined;
  #wake: () => void = () => undefined;

  constructor(options: SessionOptions) {
    this.#options = options;
    this.#candidates = new Candidates(options.managers, options.random);
    if (options.leader !== undefined) this.#candidates.certain(options.leader);
  }

  /** Address of the leader that this node is in session with; undefined while there is none. */
  get leader(): string | undefined {
    return this.#current?.address;
  }

  get managers(): readonly string[] {
    return this.#candidates.known;
  }

  /**
   * Moves the session to `leader` at once, whatever its state. For callers that know who leads, from this node's own
   * Raft.
   */
  reconsider(leader: string): void {
    if (this.#current?.address === leader) return;
    // A hint is dialled only once, and after `swarm reconnect` no other manager can name this leader again.
    this.#candidates.learn([...new Set([...this.#candidates.known, leader])]);
    this.#candidates.hint(leader);
    this.#current?.stream.close(`${leader} leads`);
    this.#wake();
  }

  /**
   * Ends the session and tells the leader why this node can run no tasks for now. No session begins before `resume`.
   */
  suspend(reason: string): void {
    if (this.#unable !== undefined) return;
    this.#unable = { reason, isSaid: this.#current !== undefined };
    this.#options.log("error", "no session with the leader until this node can work again", { reason });
    this.#current?.stream.leave(reason);
    this.#hangUp([...this.#attempts.values()], reason);
    this.#wake();
  }

  /** Tells the leader that this process ends, and whether its containers go on. To be called before the signal. */
  sayGoodbye({ containersStay }: { readonly containersStay: boolean }): void {
    if (containersStay) this.#current?.stream.leave("this process ends", { restarting: {} });
    else this.#current?.stream.leave("the node has left the swarm");
  }

  resume(): void {
    if (this.#unable === undefined) return;
    this.#unable = undefined;
    this.#hangUp([...this.#attempts.values()], "this node can work again");
    this.#wake();
  }

  /** Changes a part of the node's description that cannot wait for the next one. */
  amend(part: Partial<NodeDescription>): void {
    if (this.#described === undefined) return;
    this.#described = { ...this.#described, description: { ...this.#described.description, ...part } };
    this.#sendDescription();
  }

  /** Sends the report to the leader, now or with the next session. `starting` counts the tasks whose reports are about to come. */
  report(report: TaskReport, { starting = 0 }: { readonly starting?: number } = {}): void {
    if (this.#current === undefined) return; // A session begins with the current report of every task.
    this.#outbox.add(report);
    const isStarted = report.isStarted === true;
    if (starting > 0 && (isStarted || report.state === "running")) this.#flushSoon(starting === 1 ? "together" : "all");
    else if (isStarted) this.#flushSoon("started");
    else this.#flushSoon(isAwaited(report) ? "awaited" : "all");
  }

  /** Waits until the leader has committed the task's last report. Returns at once if there is no session. */
  async untilCommitted(id: TaskId, signal: AbortSignal): Promise<void> {
    if (this.#outbox.has(id)) this.#flush("awaited");
    while (this.#current !== undefined && this.#outbox.has(id)) await abortable(this.#commits.promise, signal);
  }

  /** Keeps the session until the signal. */
  async run(): Promise<void> {
    const { signal } = this.#options;
    const described = this.#describeFirst().then(() => this.#wake());
    signal.addEventListener("abort", () => this.#wake(), { once: true });
    for (let searching = false; !signal.aborted; ) {
      const before = searching;
      searching = this.#isSearching;
      if (searching && !before) this.#candidates.begin(performance.now(), this.#spreadMs);
      if (!searching) this.#closeSpare();
      await this.#sleep(searching ? this.#dial() : never);
    }
    const ended = [...this.#attempts.values()].map(({ stream }) => stream.ended);
    this.#hangUp([...this.#attempts.values()], "this node stops");
    this.#closeSpare();
    await Promise.all([described, ...ended]);
  }

  get #isSearching(): boolean {
    if (this.#unable !== undefined) return !this.#unable.isSaid;
    return this.#described !== undefined && (this.#current === undefined || this.#current.stream.isInDoubt);
  }

  /** Dials every manager that is due; returns when to check again. */
  #dial(): number {
    for (;;) {
      const { dial, wakeAt } = this.#candidates.next(performance.now());
      if (dial === undefined) return wakeAt;
      this.#attempt(dial);
    }
  }

  #attempt({ address, patienceMs }: Dial): void {
    const { credentials, dataPathAddress, assignments, shelves } = this.#options;
    const client = this.#spare.get(address) ?? leaderClient(address, credentials());
    this.#spare.delete(address);
    const held = this.#reader?.received(assignments()) ?? assignments();
    const listener = this.#listener(() => attempt, new AssignmentReader(held));
    const stream = new LeaderStream({ address, client, patienceMs, listener });
    const description = this.#unable === undefined ? this.#described?.description : undefined;
    const attempt: Attempt = { address, client, stream, description, over: new AbortController() };
    this.#attempts.set(address, attempt);
    if (description === undefined)
      stream.helloUnable(assertPresent(this.#unable, "why there is nothing to describe").reason);
    else stream.hello(description, dataPathAddress, shelves(held));
    void stream.ended.then((end) => this.#over(attempt, end));
  }

  #over(attempt: Attempt, { kind, reason, leaderAddress, isStranger }: StreamEnd): void {
    const { address, client } = attempt;
    attempt.over.abort();
    if (isStranger === true) this.#options.onStranger?.();
    const isOurs = this.#attempts.get(address) === attempt;
    if (isOurs && kind === "refused") this.#spare.set(address, client);
    else client.close();
    if (!isOurs) return; // This worker ended the attempt.
    this.#attempts.delete(address);
    if (kind === "silent") this.#candidates.silent(address, performance.now());
    else this.#candidates.failed(address, performance.now());
    if (leaderAddress !== undefined && leaderAddress !== address) this.#candidates.hint(leaderAddress);
    const level = this.#current === attempt ? "warn" : "debug";
    if (this.#current === attempt) {
      this.#current = undefined;
      this.#spreadMs = attempt.stream.spreadMs;
    }
    this.#options.log(level, "no session with the leader", { manager: address, reason });
    this.#wake();
  }

  #hangUp(attempts: readonly Attempt[], reason: string): void {
    for (const { address, stream } of attempts) {
      this.#attempts.delete(address);
      this.#candidates.dropped(address, performance.now());
      stream.close(reason);
    }
    if (this.#current !== undefined && attempts.includes(this.#current)) this.#current = undefined;
  }

  #listener(attempt: () => Attempt, reader: AssignmentReader): LeaderListener {
    const { logs, tunnels, topics = {}, onManagers, onAssignments, assignments } = this.#options;
    return {
      ...logs,
      ...tunnels,
      topics,
      onWelcome: () => this.#welcomed(attempt(), reader),
      onDoubt: () => this.#wake(),
      onAssignments: (part) => {
        const next = reader.read(assignments(), part);
        if (next !== undefined) onAssignments(next, part.complete, part.payloadsFollow === true);
      },
      onReportsTaken: (sequence) => {
        this.#outbox.taken(sequence);
        this.#commits.resolve();
        this.#commits = Promise.withResolvers();
      },
      onManagers: (addresses) => {
        this.#candidates.learn(addresses);
        onManagers(this.#candidates.known);
      },
    };
  }

  #welcomed(attempt: Attempt, reader: AssignmentReader): void {
    const { log, currentReports } = this.#options;
    const { address, description, over } = attempt;
    if (description === undefined) {
      this.#saidUnable();
      return;
    }
    const others = [...this.#attempts.values()].filter((other) => other !== attempt);
    this.#hangUp(others, `${address} leads`);
    this.#current = attempt;
    this.#reader = reader;
    this.#candidates.found(performance.now());
    this.#spreadMs = 0;
    log("info", "session with the leader", { manager: address });
    this.#outbox.restart(currentReports());
    this.#flush("all");
    void this.#keepDescribed(description, over.signal);
    this.#wake();
  }

  #saidUnable(): void {
    if (this.#unable !== undefined) this.#unable = { ...this.#unable, isSaid: true };
    this.#hangUp([...this.#attempts.values()], "the leader knows that this node can run nothing");
    this.#wake();
  }

  /** Resolves at that time, or when `#wake` is called. */
  async #sleep(until: number): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#wake = resolve;
    const timer = setTimeout(resolve, Math.max(0, Math.min(until - performance.now(), sleepMsMax)));
    await promise;
    clearTimeout(timer);
  }

  #closeSpare(): void {
    for (const client of this.#spare.values()) client.close();
    this.#spare.clear();
  }

  /**
   * Waits until the node can be described, because a session needs a description. Later the last one will do, so that
   * no session waits for the engine.
   */
  async #describeFirst(): Promise<void> {
    const { signal } = this.#options;
    while (!signal.aborted && (await this.#describe()) === undefined) {
      await wait(describeRetryMs, signal).catch(() => undefined); // Rejects only when the worker stops.
    }
  }

  /** Tells the leader when the node's description changes: an engine was upgraded, a label added. */
  async #keepDescribed(before: NodeDescription, signal: AbortSignal): Promise<void> {
    this.#said = JSON.stringify(before);
    while (!signal.aborted) {
      this.#sendDescription();
      const age = performance.now() - (this.#described?.at ?? 0);
      await waitCoalesced(Math.max(0, describeMs - age), signal).catch(() => undefined); // Rejects when the session ends.
      if (signal.aborted) return;
      await this.#describe();
    }
  }

  #sendDescription(): void {
    if (this.#current === undefined || this.#described === undefined) return;
    const text = JSON.stringify(this.#described.description);
    if (text !== this.#said) this.#current.stream.describe(this.#described.description);
    this.#said = text;
  }

  /**
   * Describes the node. While the engine does not answer, the last description counts; undefined if there is none yet.
   */
  async #describe(): Promise<NodeDescription | undefined> {
    let description: NodeDescription | undefined;
    try {
      description = await this.#options.describe();
    } catch (error) {
      description = this.#described?.description;
      this.#options.log("debug", "the node cannot be described now", { reason: getErrorMessage(error) });
    }
    // The time is updated after a failure, too, so that the next try waits as long.
    if (description !== undefined) this.#described = { description, at: performance.now() };
    return description;
  }

  #flushSoon(which: Flush): void {
    if (this.#flushes.has(which)) return;
    this.#flushes.add(which);
    setTimeout(() => {
      this.#flushes.delete(which);
      this.#flush(which);
    }, flushMs[which]);
  }

  #flush(which: Flush): void {
    const isDue = which === "all" ? (): boolean => true : isAwaited;
    while (this.#current !== undefined) {
      const message = this.#outbox.next(limits.reportsPerMessageMax, isDue);
      if (message === undefined) return;
      this.#current.stream.report(message.reports, message.sequence);
    }
  }
}

/**
 * Whether managers wait for this report: the task runs, has ended, or is prepared and stays so until the task that it
 * replaces is gone. DNS records wait for the report that a container has started.
 */
function isAwaited({ state, isStarted }: TaskReport): boolean {
  return isStarted === true || state === "ready" || taskStates[state] >= taskStates.running;
}
