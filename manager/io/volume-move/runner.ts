import { assertPresent } from "../../../base/assert.ts";
import { nanosPerMs } from "../../../base/clock.ts";
import { getErrorMessage } from "../../../base/error.ts";
import type { NodeId, ServiceId } from "../../../base/id.ts";
import { abortable } from "../../../base/io/abortable.ts";
import { wait } from "../../../base/io/wait.ts";
import { times } from "../../../base/limit.ts";
import { volumeId } from "../../../model/cluster/volume.ts";
import { getHostname } from "../../../model/node/description.ts";
import { sanitizeText } from "../../../model/parse/node-message.ts";
import { getServingService } from "../../../model/release/hold.ts";
import { getAuthForImage } from "../../../model/service/registry-auth.ts";
import type { Service } from "../../../model/service/service.ts";
import type { TaskItem } from "../../../model/task/assignment.ts";
import { type ActiveMove, isMoveActive, type MoveStep } from "../../../model/volume/move.ts";
import type { SourceReport } from "../../../model/volume/move-protocol.ts";
import { withStoredImage } from "../../assign/image-items.ts";
import { createPlacementCheck } from "../../plan/explain.ts";
import { getTaskSpec } from "../../plan/reconcile/outdated.ts";
import { getNextTask } from "../../volume/copies.ts";
import { findMoveProblem, hasSlotStopped, mayStopSlot } from "../../volume/move-checks.ts";
import { parseFingerprints, parseSourceReport } from "../../volume/move-replies.ts";
import { acceptsMoves, isInterruption, type MovePort, runOperation } from "./port.ts";

/**
 * The limits for copying the volume while the task is still running. The data is copied in repeated passes. The passes
 * end when a pass takes less than `shortMs`, when a pass is not much faster than the previous pass, or after `max`
 * passes.
 */
const copyPassLimits = { shortMs: 1_000, minGain: 0.75, max: 6 } as const;
/**
 * The retry count and delay for resuming a copy after a node or connection failure. The destination keeps the data that
 * it has already received.
 */
const resumeLimits = { max: 5, delayMs: 1_000 } as const;
const connectTimeoutMs = 60_000;
/**
 * The interval for polling whether a node has connected. Watching commits is not enough, because a new session causes
 * no commit if the stored node is unchanged.
 */
const sessionCheckMs = 250;

/**
 * Performs one volume move on the leader. The service switches to the new copy only in the `commit` step. If the move
 * ends before that step, the task restarts on the source node. This also applies if the leader changes after the task
 * has stopped.
 */
export class MoveRunner {
  readonly #port: MovePort;
  readonly #serviceId: ServiceId;
  readonly #move: ActiveMove;
  readonly #stop = new AbortController();
  readonly #signal: AbortSignal;
  #nextCommit = Promise.withResolvers<void>();

  constructor(port: MovePort, serviceId: ServiceId, move: ActiveMove) {
    this.#port = port;
    this.#serviceId = serviceId;
    this.#move = move;
    this.#signal = AbortSignal.any([port.signal, this.#stop.signal]);
  }

  /** Resolves when the move has ended. Rejects if its failure could not be committed. */
  async run(): Promise<void> {
    const stopListening = this.#port.onCommit(() => this.#checkConditions());
    try {
      this.#checkConditions();
      // Fail the move, so that the task restarts on the source node. This is faster and more reliable than determining
      // how far the previous leader got.
      if (this.#move.state === "switching") throw new Error("the leader changed while the task was stopped");
      await this.#switchNodes(await this.#copyWhileRunning());
    } catch (error) {
      if (this.#port.signal.aborted) return;
      await this.#advance({ kind: "fail", error: sanitizeText(getErrorMessage(this.#stop.signal.reason ?? error)) });
    } finally {
      stopListening();
    }
  }

  async #copyWhileRunning(): Promise<SourceReport> {
    for (let attempt = 0; ; attempt += 1) {
      try {
        const source = await this.#prepare();
        await this.#copyUntilConverged();
        return source;
      } catch (error) {
        if (!isInterruption(error) || attempt === resumeLimits.max) throw error;
        await wait(resumeLimits.delayMs, this.#signal);
      }
    }
  }

  async #prepare(): Promise<SourceReport> {
    const { from, to } = this.#move;
    // Check both the session and the stored status, because after a leader change a node's session opens before its
    // status is committed.
    const isReady = (id: NodeId): boolean =>
      acceptsMoves(this.#port, id) && this.#port.view().node(id)?.status.state === "ready";
    await this.#waitUntil(() => isReady(from) && isReady(to), {
      ms: connectTimeoutMs,
      error: "the source or target node is not connected to the leader, or runs an older version",
    });
    this.#requireEligibleTarget();
    const source = parseSourceReport(await this.#run(from, { kind: "inspect" }));
    await this.#run(to, { kind: "prepare", task: this.#buildTaskItem(), ...this.#describeIncomingVolumes(source) });
    return source;
  }

  async #copyUntilConverged(): Promise<void> {
    const { slot } = this.#move;
    const mayStop = (): boolean => mayStopSlot(this.#port.view(), this.#service, slot);
    for (let pass = 1, previousMs = Number.POSITIVE_INFINITY; ; pass += 1) {
      const startedAt = this.#port.clock.monotonic();
      await this.#run(this.#move.from, { kind: "copy", to: this.#move.to, isFinal: false });
      const ms = this.#port.clock.monotonic() - startedAt;
      const hasConverged =
        pass > 1 &&
        (ms < copyPassLimits.shortMs || ms > previousMs * copyPassLimits.minGain || pass >= copyPassLimits.max);
      previousMs = ms;
      if (!hasConverged) continue;
      if (mayStop()) return;
      await this.#waitUntil(mayStop);
    }
  }

  async #switchNodes(source: SourceReport): Promise<void> {
    const { from, to, slot } = this.#move;
    const { StopGracePeriod = times.stopGraceMs * nanosPerMs } = getServingService(this.#service).spec.TaskTemplate
      .ContainerSpec;
    await this.#stopTask();
    await this.#waitUntil(() => hasSlotStopped(this.#port.view(), this.#service, slot), {
      ms: StopGracePeriod / nanosPerMs + 2 * times.unkillableMs,
      error: "the task did not stop",
    });
    await this.#run(from, { kind: "copy", to, isFinal: true });
    await this.#run(to, { kind: "install", ...this.#describeIncomingVolumes(source) });
    const fingerprints = parseFingerprints(await this.#run(from, { kind: "verify" }));
    this.#requireEligibleTarget();
    await this.#advance({ kind: "commit", fingerprints });
  }

  async #stopTask(): Promise<void> {
    for (;;) {
      this.#requireEligibleTarget();
      await this.#advance({ kind: "stop" });
      if (this.#service.move?.state === "switching") return;
      // A backup or a release command started just before the step was committed.
      await this.#copyUntilConverged();
    }
  }

  get #service(): Service {
    return assertPresent(this.#port.view().service(this.#serviceId), "the service that is being moved");
  }

  #checkConditions(): void {
    const view = this.#port.view();
    const service = view.service(this.#serviceId);
    const move = service?.move;
    const isCurrent = service !== undefined && isMoveActive(move) && move.id === this.#move.id;
    try {
      const problem = isCurrent ? findMoveProblem(view, service, move) : "the move is no longer in progress";
      if (problem !== undefined) this.#stop.abort(new Error(problem));
    } catch (error) {
      this.#stop.abort(error); // Abort instead of throwing, because this method runs while a Raft entry is being applied.
    }
    this.#nextCommit.resolve();
    this.#nextCommit = Promise.withResolvers();
  }

  /** Throws unless the scheduler would place the task on the target now. */
  #requireEligibleTarget(): void {
    const node = assertPresent(this.#port.view().node(this.#move.to), "the target node of a volume move");
    const reasons = createPlacementCheck(this.#port.view(), this.#service)(node);
    if (reasons.length > 0) throw new Error(`the task cannot run on ${getHostname(node)}: ${reasons.join("; ")}`);
  }

  async #waitUntil(condition: () => boolean, timeout?: { readonly ms: number; readonly error: string }): Promise<void> {
    const startedAt = this.#port.clock.monotonic();
    for (this.#signal.throwIfAborted(); !condition(); this.#signal.throwIfAborted()) {
      if (timeout !== undefined && this.#port.clock.monotonic() - startedAt > timeout.ms)
        throw new Error(timeout.error);
      const timer = setTimeout(() => this.#checkConditions(), sessionCheckMs);
      await abortable(this.#nextCommit.promise, this.#signal).finally(() => clearTimeout(timer));
    }
  }

  #run(node: NodeId, step: OperationParams): Promise<unknown> {
    const { id: moveId, volumes: names } = this.#move;
    return runOperation(this.#port, node, { ...step, moveId, serviceId: this.#serviceId, names }, this.#signal);
  }

  async #advance(step: MoveStep): Promise<void> {
    await this.#port.submit(
      { kind: "advanceMove", id: this.#serviceId, moveId: this.#move.id, step },
      this.#port.signal,
    );
  }

  #describeIncomingVolumes(source: SourceReport): {
    readonly source: SourceReport;
    readonly replaceable: readonly string[];
  } {
    const { to, volumes } = this.#move;
    return {
      source,
      replaceable: volumes.flatMap((name) => this.#port.view().volume(volumeId(to, name))?.fingerprint ?? []),
    };
  }

  /**
   * Builds a partial assignment for the task that will run in this slot after the move. It contains only the fields
   * that determine the task's image.
   */
  #buildTaskItem(): TaskItem {
    const [view, service] = [this.#port.view(), this.#service];
    const spec = getTaskSpec(getServingService(service));
    const registryAuth = service.registryAuth && getAuthForImage(service.registryAuth, spec.ContainerSpec.Image);
    return withStoredImage(view, assertPresent(view.node(this.#move.to), "the target node of a volume move"), {
      ...getNextTask(getServingService(service), this.#move.slot),
      kind: "task",
      spec,
      desiredState: "ready",
      attachments: [],
      gatewayAddress: "",
      ports: [],
      ...(registryAuth !== undefined && { registryAuth }),
    });
  }
}

/** An operation without the fields that identify the move. */
type OperationParams<Operation = Parameters<typeof runOperation>[2]> = Operation extends { readonly names: unknown }
  ? Omit<Operation, "moveId" | "serviceId" | "names">
  : never;
