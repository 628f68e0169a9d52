import { Duplex } from "node:stream";
import { createBackupController } from "../../../manager/features/backups/io/backup-controller.ts";
import { createMoveController } from "../../../manager/features/moves/io/move-controller.ts";
import { createPreviewController } from "../../../manager/features/previews/io/preview-controller.ts";
import { createStackController } from "../../../manager/features/stacks/io/stack-controller.ts";
import { createTakeoverController } from "../../../manager/features/stacks/io/takeover-controller.ts";
import { createStandbyController } from "../../../manager/features/standby/io/standby-controller.ts";
import type { Controller, Job, LeaderPort } from "../../../manager/io/controller/controller.ts";
import { VirtualLeader } from "../../../manager/io/controller/test/virtual-leader.ts";
import type { TestLeader } from "../../../manager/plan/scenario/leader.ts";
import type { Command } from "../../../model/cluster/command.ts";
import {
  missingPathsQuery,
  refreshCountsQuery,
  standbyCopyQuery,
  standbyStorageQuery,
} from "../../../model/parse/node-queries.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { asId, type NodeId } from "../../../model/shared/id.ts";
import { standbyOperationChannel } from "../../../model/volume/standby-protocol.ts";
import { listMoves } from "../../../model/volume/switch.ts";
import type { Random } from "../../../raft/test/random.ts";
import { assertInvariant } from "../invariant.ts";

/** Returned by a node that cannot reply yet. The request stays queued. */
export const noReply = Symbol("no reply");

/** Returns a node's reply to a query or a move operation. A SkeinError is sent to the leader. */
export type NodeHandler = (nodeId: NodeId, topic: string, body: unknown) => unknown;

interface Message extends Pick<PromiseWithResolvers<unknown>, "resolve" | "reject"> {
  /** Undefined for a command. */
  readonly nodeId: NodeId | undefined;
  readonly deliver: () => unknown;
  /** Set on the refreshes and checks of a standby. They repeat in an idle cluster, so they are not counted. */
  readonly isPeriodic: boolean;
}

/**
 * Runs the real move, stack, takeover, preview, backup and standby controllers for one term. Their commands and their requests to nodes wait in a queue
 * until the simulation delivers them, so that users and faults can act between any two of them.
 */
export class SimulatedLeader {
  readonly #world: TestLeader;
  readonly #handle: NodeHandler;
  readonly #leader: VirtualLeader;
  readonly #sessions = new Map<NodeId, { isOpen: boolean }>();
  readonly #queue = new Set<Message>();
  #loading: Promise<unknown> | undefined;

  constructor(world: TestLeader, handle: NodeHandler) {
    this.#world = world;
    this.#handle = handle;
    this.#leader = new VirtualLeader(world, (base) => {
      const port: LeaderPort = {
        ...base,
        submit: (command, signal) =>
          this.#enqueue(
            undefined,
            signal,
            () => this.#commit(command),
            command.kind === "reportStandbyCopy" ||
              (command.kind === "noteStandby" && ["refreshed", "taskChecked"].includes(command.event.kind)),
          ),
        openChannel: async (nodeId, { kind }, signal) => this.#openChannel(nodeId, kind, signal),
      };
      return [
        createMoveController(port),
        createStackController(port),
        createTakeoverController(port),
        createPreviewController(port),
        this.#trackLoading(createBackupController(port)),
        this.#trackLoading(createStandbyController(port)),
      ];
    });
    for (const { id } of world.state.nodes()) this.#updateSession(id);
    this.#leader.listeners.add((changes) => {
      for (const { change } of changes) if (change.table === "node") this.#updateSession(asId(change.id));
    });
  }

  stop(): void {
    this.#leader.stop();
  }

  /** Fires the timers that are due after `ms`, without changing the wall clock. Returns the number of new messages. */
  async elapse(ms: number): Promise<number> {
    const before = new Set(this.#queue);
    this.#world.now -= ms;
    await this.#leader.clock.skip(ms);
    if (this.#loading !== undefined) {
      await this.#loading;
      this.#loading = undefined;
      await this.#leader.clock.skip(0);
    }
    const bug = this.#leader.logs.splice(0).find(({ message }) => /^failed to (plan|load|update)/.test(message));
    assertInvariant(bug === undefined, `${bug?.message}: ${bug?.fields["error"]}`);
    return [...this.#queue].filter((message) => !before.has(message) && !message.isPeriodic).length;
  }

  /** Delivers the queued messages. With `random`, some messages stay queued. Returns the number of replies. */
  async deliver(random?: Random): Promise<number> {
    const delivered: Message[] = [];
    for (const message of [...this.#queue]) {
      if (!this.#queue.has(message) || random?.chance(0.2) === true) continue;
      try {
        const reply = message.deliver();
        if (reply === noReply) continue;
        message.resolve(reply ?? null);
      } catch (error) {
        if (!(error instanceof SkeinError)) throw error;
        message.reject(error);
      }
      this.#queue.delete(message);
      delivered.push(message);
    }
    if (delivered.length > 0) await this.elapse(0);
    return delivered.filter(({ isPeriodic }) => !isPeriodic).length;
  }

  #commit(command: Command): void {
    // A move turns every exception into a failure, which would hide a bug in the runner.
    const error = command.kind === "advanceMove" && command.step.kind === "fail" ? command.step.error : "";
    assertInvariant(!/is not (defined|a function)|Cannot read|invalid JSON/.test(error), `a move failed: ${error}`);
    if (command.kind === "noteStandby" || command.kind === "endFailover")
      assertInvariant(
        !/is not (defined|a function)|Cannot read|invalid JSON/.test(JSON.stringify(command)),
        JSON.stringify(command),
      );
    this.#world.mustRun(command);
    // Submit the report twice, as a leader does if it cannot determine whether the first entry was committed.
    if (command.kind === "reportBackupJob") this.#world.mustRun(command);
  }

  /** A node has a session while its status is "ready". */
  #updateSession(nodeId: NodeId): void {
    const previous = this.#sessions.get(nodeId);
    if ((this.#world.state.node(nodeId)?.status.state === "ready") === (previous !== undefined)) return;
    if (previous !== undefined) {
      previous.isOpen = false;
      this.#sessions.delete(nodeId);
      this.#leader.setSession(nodeId, undefined);
      for (const message of this.#queue)
        if (message.nodeId === nodeId && this.#queue.delete(message)) message.reject(createUnreachableError());
      return;
    }
    const session = { isOpen: true };
    this.#sessions.set(nodeId, session);
    this.#leader.setSession(nodeId, {
      supports: () => session.isOpen,
      sendQuery: (topic, body, signal) =>
        this.#enqueue(
          nodeId,
          signal,
          () => this.#handle(nodeId, topic, body),
          topic === standbyCopyQuery.topic ||
            topic === standbyStorageQuery.topic ||
            topic === refreshCountsQuery.topic ||
            (topic === missingPathsQuery.topic && listMoves(this.#world.state).length === 0),
        ),
    });
  }

  #openChannel(nodeId: NodeId, kind: string, signal: AbortSignal): Duplex {
    const channel = new Duplex({
      read: () => undefined,
      write: (line, _, done) => {
        const run = (): unknown => this.#handle(nodeId, kind, JSON.parse(String(line)));
        this.#enqueue(
          nodeId,
          signal,
          run,
          kind === standbyOperationChannel && !/"kind":"(install|revert|remove)"/.test(String(line)),
        ).then((reply) => {
          channel.push(JSON.stringify(reply));
          channel.push(null);
        }, done);
      },
    });
    return channel;
  }

  async #enqueue(
    nodeId: NodeId | undefined,
    signal: AbortSignal,
    deliver: () => unknown,
    isPeriodic = false,
  ): Promise<unknown> {
    signal.throwIfAborted();
    if (nodeId !== undefined && !this.#sessions.has(nodeId)) throw createUnreachableError();
    const { promise, resolve, reject } = Promise.withResolvers<unknown>();
    const message: Message = { nodeId, deliver, isPeriodic, resolve, reject };
    const abort = (): void => {
      this.#queue.delete(message);
      reject(signal.reason);
    };
    this.#queue.add(message);
    signal.addEventListener("abort", abort);
    return await promise.finally(() => signal.removeEventListener("abort", abort));
  }

  /** Loading a module takes real time. The simulation waits for it, so that a seed always gives the same history. */
  #trackLoading(controller: Controller): Controller {
    const track = (job: Job): Job => {
      const run = (signal: AbortSignal): Promise<unknown> => {
        const loading = job.run(signal);
        this.#loading = Promise.all([this.#loading, loading]);
        return loading;
      };
      return job.key === "load" ? { ...job, run } : job;
    };
    return {
      ...controller,
      plan: (context) => {
        const plan = controller.plan?.(context) ?? { jobs: [] };
        return { ...plan, jobs: plan.jobs.map(track) };
      },
    };
  }
}

export function createUnreachableError(): SkeinError {
  return new SkeinError("UNAVAILABLE", { reason: "the node is not reachable" });
}
