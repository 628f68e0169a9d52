import { assertPresent } from "../../../../base/assert.ts";
import { getErrorMessage } from "../../../../base/error.ts";
import { abortable } from "../../../../base/io/abortable.ts";
import { volumeId } from "../../../../model/cluster/volume.ts";
import type { NodeQuery } from "../../../../model/node/query.ts";
import { parseFingerprints, parseSourceReport, parseStrings } from "../../../../model/parse/move-message.ts";
import { sanitizeText } from "../../../../model/parse/node-message.ts";
import { fingerprintsQuery, moveProgressQuery } from "../../../../model/parse/node-queries.ts";
import { getServingService } from "../../../../model/release/hold.ts";
import { getStopGraceMs } from "../../../../model/service/data-priority.ts";
import type { Service } from "../../../../model/service/service.ts";
import type { NodeId, ServiceId } from "../../../../model/shared/id.ts";
import { times } from "../../../../model/shared/limit.ts";
import { getOldCopy } from "../../../../model/volume/copy-state.ts";
import type { MoveStep } from "../../../../model/volume/move.ts";
import type { ExistingVolumes, SourceReport, VolumesQuery } from "../../../../model/volume/move-protocol.ts";
import { listCompleteStandbys } from "../../../../model/volume/standby.ts";
import { findMove, findSwitch, isMoveActive, type MoveSwitch } from "../../../../model/volume/switch.ts";
import type { LeaderPort } from "../../../io/controller/controller.ts";
import { isInterruption, longOperationMs, runQuery, withDeadline } from "../../../io/controller/node-operations.ts";
import { buildImageTask } from "../../../io/volumes/image-task.ts";
import { checkSource } from "../../../io/volumes/source-check.ts";
import {
  describeEmptiedVolume,
  findMoveProblem,
  hasSlotStopped,
  listOldCopiesToKeep,
  mayStopSlot,
} from "../../../volume/move-checks.ts";
import { findNodeProblem, listConfigs } from "./node-checks.ts";
import { acceptsMoves, runMoveOperation } from "./port.ts";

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
const minStallMs = 5 * 60_000;
const stopPermissionTimeout = {
  ms: longOperationMs,
  error: "another operation or the label skein.min-available did not allow the task to stop within an hour",
} as const;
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
  readonly #port: LeaderPort;
  readonly #serviceId: ServiceId;
  readonly #move: MoveSwitch;
  readonly #stop = new AbortController();
  readonly #signal: AbortSignal;
  #listingMs = 0;
  #nextCommit = Promise.withResolvers<void>();

  constructor(port: LeaderPort, serviceId: ServiceId, move: MoveSwitch) {
    this.#port = port;
    this.#serviceId = serviceId;
    this.#move = move;
    this.#signal = AbortSignal.any([port.signal, this.#stop.signal]);
  }

  /** Resolves when the move has failed or has been committed. Rejects if its failure could not be committed. */
  async run(): Promise<void> {
    const stopListening = this.#port.onCommit(() => this.#checkConditions());
    try {
      this.#checkConditions();
      const { phase, returnOf } = this.#move;
      // Fail the move, so that the task restarts on the source node. This is faster and more reliable than determining
      // how far the previous leader got. A return starts over instead, because the task cannot run on its source.
      if (phase === "switching" && returnOf === undefined)
        throw new Error("the leader changed while the task was stopped");
      if (returnOf === undefined) await this.#switchNodes(await this.#resume(() => this.#copyWhileRunning()));
      else await this.#resume(() => this.#returnData(returnOf.fingerprints));
    } catch (error) {
      if (this.#port.signal.aborted) return;
      await this.#advance({ kind: "fail", error: sanitizeText(getErrorMessage(this.#stop.signal.reason ?? error)) });
    } finally {
      stopListening();
    }
  }

  /** Repeats the work if it was interrupted by a connection failure. */
  async #resume<Result>(work: () => Promise<Result>): Promise<Result> {
    for (let attempt = 0; ; attempt += 1) {
      try {
        await this.#awaitNodes();
        return await work();
      } catch (error) {
        if (!isInterruption(error) || attempt === resumeLimits.max) throw error;
        await this.#port.clock.sleep(resumeLimits.delayMs, this.#signal);
      }
    }
  }

  async #awaitNodes(): Promise<void> {
    const { from, to } = this.#move;
    // Check both the session and the stored status, because after a leader change a node's session opens before its
    // status is committed.
    const isReady = (id: NodeId): boolean =>
      acceptsMoves(this.#port, id) && this.#port.view().node(id)?.status.state === "ready";
    await this.#waitUntil(() => isReady(from) && isReady(to), {
      ms: connectTimeoutMs,
      error: "the source or target node is not connected to the leader",
    });
  }

  /** Copies the data until the task has been asked to stop. */
  async #copyWhileRunning(): Promise<SourceReport> {
    for (;;) {
      const { specVersion } = this.#service;
      await this.#checkNodes();
      const source = await this.#prepare();
      await this.#copyUntilConverged();
      // Copying can take hours, during which the volumes, the nodes and the service may change.
      await this.#protectStandbyFiles();
      await this.#checkNodes();
      if (this.#service.specVersion === specVersion && (await this.#requestStop())) return source;
    }
  }

  async #checkNodes(): Promise<void> {
    const problem = await findNodeProblem(this.#port.view(), this.#service, this.#move, (node, query, request) =>
      this.#query(node, query, request),
    );
    if (problem !== undefined) throw new Error(problem);
  }

  async #prepare(): Promise<SourceReport> {
    const { from, to, returnOf } = this.#move;
    const startedAt = this.#port.clock.monotonic();
    const source = parseSourceReport(await this.#run(from, { kind: "inspect" }));
    this.#listingMs = this.#port.clock.monotonic() - startedAt;
    const configs = listConfigs(this.#service);
    const standbys = listCompleteStandbys(this.#port.view(), this.#serviceId, this.#move.slot);
    if (returnOf === undefined) await this.#protectStandbyFiles(source);
    const standbyId = standbys.find((standby) => standby.to === to)?.id;
    for (const service of returnOf === undefined ? configs : configs.slice(0, 1))
      await this.#run(to, {
        kind: "prepare",
        task: buildImageTask(this.#port.view(), { stored: this.#service, service }, this.#move),
        ...(standbyId !== undefined && { standbyId }),
        ...this.#describeIncomingVolumes(source),
      });
    return source;
  }

  /** The standby copy is deleted after a move, so it must not be the only place that still has a volume's files. */
  async #protectStandbyFiles(recent?: SourceReport): Promise<void> {
    const { from, slot, volumes } = this.#move;
    const standby = listCompleteStandbys(this.#port.view(), this.#serviceId, slot).find((each) => each.from === from);
    if (standby === undefined) return;
    const { problem } = await checkSource(this.#port, this.#move, this.#signal);
    if (problem !== undefined) throw new Error(problem);
    const source = recent ?? parseSourceReport(await this.#run(from, { kind: "inspect" }));
    const emptyNames = volumes.filter((_, index) => source.volumes[index]?.isEmpty === true);
    const lost = emptyNames.find((name) => standby.filledVolumes?.includes(name));
    if (lost !== undefined && emptyNames.length === volumes.length)
      throw new Error(describeEmptiedVolume(this.#port.view(), this.#service, { name: lost, from, copy: standby }));
  }

  async #copyUntilConverged(): Promise<void> {
    for (let pass = 1, previousMs = Number.POSITIVE_INFINITY; ; pass += 1) {
      const startedAt = this.#port.clock.monotonic();
      await this.#run(this.#move.from, { kind: "copy", to: this.#move.to, isFinal: false });
      const ms = this.#port.clock.monotonic() - startedAt;
      const hasConverged =
        pass > 1 &&
        (ms < copyPassLimits.shortMs || ms > previousMs * copyPassLimits.minGain || pass >= copyPassLimits.max);
      previousMs = ms;
      if (!hasConverged) continue;
      if (this.#mayStop()) return;
      await this.#waitUntil(() => this.#mayStop(), stopPermissionTimeout);
    }
  }

  #mayStop(): boolean {
    return mayStopSlot(this.#port.view(), this.#service, this.#move);
  }

  /** Returns false if another operation started, or another replica failed, just before the step was committed. */
  async #requestStop(): Promise<boolean> {
    await this.#advance({ kind: "stop" });
    return this.#isSwitching;
  }

  get #isSwitching(): boolean {
    return findSwitch(this.#port.view(), this.#move.id)?.phase === "switching";
  }

  async #awaitStop(): Promise<void> {
    const { ContainerSpec } = getServingService(this.#service).spec.TaskTemplate;
    await this.#waitUntil(() => hasSlotStopped(this.#port.view(), this.#service, this.#move), {
      ms: getStopGraceMs(ContainerSpec, true) + 2 * times.unkillableMs,
      error: "the task did not stop",
    });
  }

  async #switchNodes(source: SourceReport): Promise<void> {
    const { from, to } = this.#move;
    await this.#awaitStop();
    const keptVolumes = await this.#install(source);
    const [reply, installed] = await Promise.all([this.#run(from, { kind: "verify" }), this.#readFingerprints(to)]);
    // The task may have written outside its volumes while it was shutting down.
    await this.#checkNodes();
    const fingerprints = parseFingerprints(reply);
    await this.#advance({ kind: "commit", fingerprints, keptVolumes, pendingStart: { fingerprints: installed } });
  }

  /**
   * Keeps the replaced data if it is from before a failed move, because the task that failed may have damaged its copy.
   * Returns the names of the volumes with that data.
   */
  async #install(source: SourceReport): Promise<readonly string[]> {
    const { from, to, volumes } = this.#move;
    await this.#run(from, { kind: "copy", to, isFinal: true });
    const keepsOldCopies = volumes.some(
      (name) => getOldCopy(this.#port.view().volume(volumeId(to, name)))?.keptFor !== undefined,
    );
    const reply = await this.#run(to, { kind: "install", keepsOldCopies, ...this.#describeIncomingVolumes(source) });
    return parseStrings(reply ?? [])
      .slice(0, volumes.length)
      .map((name) => sanitizeText(name));
  }

  /** Moves the data back. Nothing is copied if both copies are still as the previous move left them. */
  async #returnData(installed: readonly string[]): Promise<void> {
    const { from, to, volumes } = this.#move;
    while (!this.#isSwitching) {
      await this.#waitUntil(() => this.#mayStop(), stopPermissionTimeout);
      await this.#requestStop();
    }
    await this.#awaitStop();
    const isUnchanged = async (node: NodeId, expected: readonly (string | undefined)[]): Promise<boolean> => {
      // If a volume cannot be listed, for example because it was deleted, the full copy handles or reports that.
      const found = await this.#readFingerprints(node).catch(() => []);
      return found.length === volumes.length && found.join() === expected.join();
    };
    const original = volumes.map(
      (name) => getOldCopy(this.#port.view().volume(volumeId(to, name)))?.expiry?.fingerprint,
    );
    if ((await isUnchanged(from, installed)) && (await isUnchanged(to, original)))
      return await this.#advance({ kind: "commit", fingerprints: installed });
    const keptVolumes = await this.#install(await this.#prepare());
    const fingerprints = parseFingerprints(await this.#run(from, { kind: "verify" }));
    await this.#advance({ kind: "commit", fingerprints, keptVolumes });
  }

  async #readFingerprints(node: NodeId): Promise<readonly string[]> {
    return (await this.#query(node, fingerprintsQuery, this.#volumesQuery)) ?? [];
  }

  get #volumesQuery(): VolumesQuery {
    return { serviceId: this.#serviceId, names: this.#move.volumes };
  }

  get #service(): Service {
    return assertPresent(this.#port.view().service(this.#serviceId), "the service that is being moved");
  }

  #checkConditions(): void {
    const view = this.#port.view();
    const service = view.service(this.#serviceId);
    const move = findMove(view, this.#serviceId);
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

  async #waitUntil(condition: () => boolean, timeout: { readonly ms: number; readonly error: string }): Promise<void> {
    const startedAt = this.#port.clock.monotonic();
    for (this.#signal.throwIfAborted(); !condition(); this.#signal.throwIfAborted()) {
      if (this.#port.clock.monotonic() - startedAt > timeout.ms) throw new Error(timeout.error);
      const timer = new AbortController();
      this.#port.clock.sleep(sessionCheckMs, timer.signal).then(
        () => this.#checkConditions(),
        () => undefined,
      );
      await abortable(this.#nextCommit.promise, this.#signal).finally(() => timer.abort());
    }
  }

  #run(node: NodeId, step: OperationParams): Promise<unknown> {
    const { id: moveId, volumes: names } = this.#move;
    const operation = { ...step, moveId, serviceId: this.#serviceId, names };
    const readProgress = async (signal: AbortSignal): Promise<string> =>
      JSON.stringify(await runQuery(this.#port, node, { query: moveProgressQuery, request: moveId }, signal));
    const ms = step.kind === "inspect" || step.kind === "prepare" ? longOperationMs : this.#stallMs;
    const deadline = { ms, signal: this.#signal, ...(step.kind === "copy" && { readProgress }) };
    return withDeadline(this.#port, node, deadline, (signal) => runMoveOperation(this.#port, node, operation, signal));
  }

  #query<Request, Reply>(node: NodeId, query: NodeQuery<Request, Reply>, request: Request): Promise<Reply | undefined> {
    return withDeadline(this.#port, node, { ms: this.#stallMs, signal: this.#signal }, (signal) =>
      runQuery(this.#port, node, { query, request }, signal),
    );
  }

  /** How long a node may show no progress. Most steps list the volumes, which takes long if they have many files. */
  get #stallMs(): number {
    return minStallMs + 3 * this.#listingMs;
  }

  async #advance(step: MoveStep): Promise<void> {
    await this.#port.submit(
      { kind: "advanceMove", id: this.#serviceId, moveId: this.#move.id, step },
      this.#port.signal,
    );
  }

  #describeIncomingVolumes(source: SourceReport): ExistingVolumes & { readonly source: SourceReport } {
    const { to, volumes } = this.#move;
    return {
      namesToKeep: listOldCopiesToKeep(this.#port.view(), this.#move),
      source,
      replaceable: volumes.flatMap(
        (name) => getOldCopy(this.#port.view().volume(volumeId(to, name)))?.expiry?.fingerprint ?? [],
      ),
    };
  }
}

/** An operation without the fields that identify the move. */
type OperationParams<Operation = Parameters<typeof runMoveOperation>[2]> = Operation extends { readonly names: unknown }
  ? Omit<Operation, "moveId" | "serviceId" | "names">
  : never;
