import { RaftCore } from "../../core/raft-core.ts";
import { type CoreOptions, type Entry, nobody, type Proposal, type Ready } from "../../core/types.ts";
import { AppendThread } from "./append-thread.ts";
import { ApplyLimit } from "./apply-limit.ts";
import { applyThread, describeReady, describeView, formatMemberId, type MessageView, toView } from "./describe.ts";
import type { Envelope } from "./envelope.ts";
import type { Network } from "./network.ts";
import { CommandError, ScenarioError } from "./scenario-error.ts";
import type { Storage } from "./storage.ts";

export interface MemberOptions {
  readonly core: CoreOptions;
  /** Whether saving and applying run as separate steps on two simulated threads. */
  readonly async: boolean;
  /** etcd's lease-based read option. Its only effect here is that the member ignores `forget-leader`. */
  readonly leaseBased: boolean;
}

const dropped = "raft proposal dropped";

/** A member in a scenario. It uses the real core, and a driver that performs one step per command. */
export class Member {
  readonly id: number;
  readonly options: MemberOptions;
  readonly storage: Storage;
  readonly #network: Network;
  #core: RaftCore;
  #appendThread: AppendThread;
  #applyLimit: ApplyLimit;
  #applyWork: (readonly Entry[])[] = [];
  /** Requests that this member forwards to the leader without involving its core. */
  #forwarded: readonly Envelope[] = [];
  #ticks = 0;
  /** The election timeout that the scenario has set. It applies until the core would pick a new timeout. */
  #randomizedTimeout: number | undefined;

  constructor(options: MemberOptions, storage: Storage, network: Network) {
    this.id = options.core.id;
    this.options = options;
    this.storage = storage;
    this.#network = network;
    [this.#core, this.#appendThread, this.#applyLimit] = this.#start();
  }

  /**
   * The member's core. Use it directly to read state and for simple calls. Use `act` for calls that may change the role
   * or term.
   */
  get core(): RaftCore {
    return this.#core;
  }

  /** Restarts the member from its saved state. */
  restart(): void {
    [this.#core, this.#appendThread, this.#applyLimit] = this.#start();
    this.#applyWork = [];
    this.#forwarded = [];
    this.#randomizedTimeout = undefined;
  }

  act<T>(call: (core: RaftCore) => T): T {
    const { term } = this.#core.hard;
    const { role } = this.#core.soft;
    const result = call(this.#core);
    const after = this.#core.soft.role;
    // Clear the scenario's election timeout when the term or role changes. Starting a pre-vote is an exception, because
    // a pre-vote does not change the term.
    if (term !== this.#core.hard.term || (role !== after && after !== "pre-candidate"))
      this.#randomizedTimeout = undefined;
    return result;
  }

  setElectionTimeout(ticks: number): void {
    this.#randomizedTimeout = ticks;
    this.#core.setPatience(ticks);
  }

  tick(times: number): void {
    for (let tick = 0; tick < times; tick += 1) {
      this.#ticks += 1;
      this.act((core) => core.tick(this.#randomizedTimeout ?? this.options.core.electionTicks));
    }
  }

  /** Returns this member's time in ticks. `late` adds ticks that have elapsed but have not been processed yet. */
  now(late: number): number {
    return this.#ticks + late;
  }

  /**
   * Submits a proposal. A rejected configuration change becomes an empty entry, because etcd's scenarios expect that
   * behavior.
   */
  propose(proposal: Proposal, from = this.id): void {
    const result = this.act((core) => core.propose([proposal]));
    if (result.kind === "appended") return;
    const { leader, role } = this.#core.soft;
    switch (result.refusal) {
      case "change-pending":
      case "invalid":
        this.act((core) => core.propose([{ kind: "normal", data: new Uint8Array(0) }]));
        break;
      case "not-leader":
        if (role !== "follower" || leader === nobody) throw new CommandError(dropped);
        this.#forwarded = [...this.#forwarded, { kind: "proposal", from, to: leader, proposal }];
        break;
      default:
        throw new CommandError(dropped);
    }
  }

  transferLeadership(successor: number): void {
    const { leader, role } = this.#core.soft;
    if (role === "leader") this.act((core) => core.transferLeadership(successor));
    if (role !== "follower" || leader === nobody) return;
    const { term } = this.#core.hard;
    this.#forwarded = [...this.#forwarded, { kind: "transfer", from: successor, to: leader, term }];
  }

  get busy(): boolean {
    return this.#core.hasReady() || this.#forwarded.length > 0;
  }

  get appending(): boolean {
    return this.#appendThread.busy;
  }

  get applying(): boolean {
    return this.#applyWork.length > 0;
  }

  /** Takes the core's Ready. In synchronous mode, also saves and applies its contents. */
  processReady(): readonly string[] {
    const ready = sendVotesImmediately(this.#core.ready());
    this.#applyLimit.recordReady(ready);
    const now = [...ready.messages.map((message): Envelope => ({ kind: "message", message })), ...this.#forwarded];
    this.#forwarded = [];
    if (this.options.async) return this.#processAsync(ready, now);
    const later = ready.messagesAfterSave.map((message): Envelope => ({ kind: "message", message }));
    this.storage.save(ready);
    this.#apply(ready.committed);
    this.#network.send([...now, ...later]);
    this.act((core) => core.saved(ready.sequence));
    this.#applied(ready.committed);
    return describeReady(ready, [...now, ...later].map(toView));
  }

  processAppendThread(): readonly string[] {
    const work = this.#appendThread.take();
    if (work === undefined) return ["no append work to perform"];
    this.storage.save(work);
    this.#network.send(work.responses);
    const { responses, ...request } = this.#appendThread.view(this.id, work);
    return describeProcessing(request, responses);
  }

  processApplyThread(): readonly string[] {
    const entries = this.#applyWork.shift();
    if (entries === undefined) return ["no apply work to perform"];
    this.#apply(entries);
    this.#network.send([{ kind: "applied", to: this.id, entries }]);
    const { responses, ...request } = this.#toApplyView(entries);
    return describeProcessing(request, responses);
  }

  /** Delivers a message to this member. Returns the error message if the member rejects it. */
  receive(envelope: Envelope): string | undefined {
    try {
      return this.#receive(envelope);
    } catch (error) {
      if (error instanceof CommandError) return error.message;
      throw error;
    }
  }

  #receive(envelope: Envelope): string | undefined {
    switch (envelope.kind) {
      case "message": {
        const { saves } = envelope;
        const result = this.act((core) => core.step(envelope.message));
        if (saves !== undefined) this.act((core) => core.saved(saves));
        return result === "stepped" ? undefined : "raft: cannot step as peer not found";
      }
      case "proposal":
        this.propose(envelope.proposal, envelope.from);
        return undefined;
      case "transfer":
        if (envelope.term > this.#core.hard.term)
          throw new ScenarioError("a follower forwarded a transfer request to a stale leader");
        if (envelope.term === this.#core.hard.term) this.transferLeadership(envelope.from);
        return undefined;
      case "saved":
        this.act(() => this.#appendThread.handleResponse(envelope));
        return undefined;
      case "applied":
        this.#applied(envelope.entries);
        return undefined;
    }
  }

  #processAsync(ready: Ready, now: readonly Envelope[]): readonly string[] {
    this.#network.send(now);
    const views: MessageView[] = now.map(toView);
    const work = this.#appendThread.accept(this.id, ready);
    if (work !== undefined) views.push(this.#appendThread.view(this.id, work));
    if (ready.committed.length > 0) {
      this.#applyWork.push(ready.committed);
      views.push(this.#toApplyView(ready.committed));
    }
    return describeReady(ready, views);
  }

  #start(): [RaftCore, AppendThread, ApplyLimit] {
    const saved = this.storage.load();
    const limit = new ApplyLimit(this.options.core.maxApplyBytes, saved.applied);
    // The core reads its options on every use, so this option can be a getter.
    const core: RaftCore = new RaftCore(
      {
        ...this.options.core,
        get maxApplyBytes() {
          return limit.forCore((index) => core.entriesFrom(index), applicableTo());
        },
      },
      saved,
    );
    const thread = new AppendThread(core);
    const applicableTo = (): number =>
      this.options.async ? Math.min(core.hard.commit, thread.savedTo) : core.hard.commit;
    return [core, thread, limit];
  }

  #applied(entries: readonly Entry[]): void {
    this.#applyLimit.applied(entries);
    this.act((core) => core.applied(entries));
  }

  #toApplyView(entries: readonly Entry[]): MessageView {
    const responses = [toView({ kind: "applied", to: this.id, entries })];
    return { from: formatMemberId(this.id), to: applyThread, type: "MsgStorageApply", term: 0, entries, responses };
  }

  #apply(entries: readonly Entry[]): void {
    for (const entry of entries) {
      if (entry.kind === "change") this.act((core) => core.applyChange(entry.change));
      this.#core.snapshotTaken(this.storage.apply(entry, this.#core.config));
    }
  }
}

/**
 * Sends vote requests immediately, because etcd does so and its scenario files expect it. Our core normally requests
 * votes only after saving its own vote.
 */
function sendVotesImmediately(ready: Ready): Ready {
  const voteRequests = ready.messagesAfterSave.filter(({ kind }) => kind === "vote");
  if (voteRequests.length === 0) return ready;
  return {
    ...ready,
    messages: [...ready.messages, ...voteRequests],
    messagesAfterSave: ready.messagesAfterSave.filter(({ kind }) => kind !== "vote"),
    promises: ready.promises.filter(({ kind }) => kind !== "vote"),
  };
}

function describeProcessing(request: MessageView, responses: readonly MessageView[] = []): readonly string[] {
  const responseLines = responses.flatMap((response) => describeView(response));
  return ["Processing:", ...describeView(request), "Responses:", ...responseLines];
}
