import { type Instant, never } from "../../../../base/clock.ts";
import { getMinimum } from "../../../../base/collections.ts";
import { getDeletionTime } from "../../../../model/cluster/clock-jump.ts";
import type { Change } from "../../../../model/cluster/view.ts";
import type { Volume } from "../../../../model/cluster/volume.ts";
import { parseRemovalOutcome } from "../../../../model/parse/move-message.ts";
import { missingVolumesQuery, volumeMarkQuery } from "../../../../model/parse/node-queries.ts";
import type { Service } from "../../../../model/service/service.ts";
import {
  getOldCopy,
  getReservation,
  getStandbyState,
  isBehindCopy,
  mayBeMounted,
  mayHoldLocalData,
} from "../../../../model/volume/copy-state.ts";
import { isHostPath } from "../../../../model/volume/data-mount.ts";
import { getMissingMark } from "../../../../model/volume/mark.ts";
import { movesVolumesOnDrain } from "../../../../model/volume/move-labels.ts";
import type { MoveOperation } from "../../../../model/volume/move-protocol.ts";
import { findMove, findSwitch, listMoves } from "../../../../model/volume/switch.ts";
import { getVolumeIds } from "../../../../model/volume/volume-ids.ts";
import {
  type Controller,
  createFailingJob,
  type Job,
  type LeaderPort,
  type Plan,
  type PlanContext,
  runWithTimeout,
} from "../../../io/controller/controller.ts";
import { isInterruption, longOperationMs, runQuery, withDeadline } from "../../../io/controller/node-operations.ts";
import { signMark } from "../../../io/volumes/mark-signature.ts";
import { chooseMoveTarget, findDrainedSlot, getNextAttempt } from "../../../plan/drain-moves.ts";
import type { IndexedView } from "../../../store/reads.ts";
import { getAvailability, isReportAwaited } from "../../../volume/copies.ts";
import {
  findLostSource,
  findSourceProblem,
  findTargetProblem,
  listReservedTogether,
} from "../../../volume/move-checks.ts";
import { findRetryableReturn, getStartState, returnDelaysMs } from "../move-start.ts";
import { acceptsMoves, runMoveOperation } from "./port.ts";
import { MoveRunner } from "./runner.ts";
import { monitorStart } from "./start-monitor.ts";

/**
 * The polling interval while the controller is waiting for a node. It waits for nodes when it moves volumes off a
 * drained node and when it cleans up.
 */
const recheckMs = 2_000;
/**
 * The polling interval while no destination node can be found for the volumes of a drained node. This interval is
 * longer, because each search for a destination reads all tasks.
 */
const blockedRecheckMs = 10_000;
const retryMs = 30_000;

/**
 * Runs the active volume moves, and starts moves for drained nodes. Also marks replaced copies on their nodes, and
 * deletes expired volume copies and the data of failed moves. All work is derived from the cluster state.
 */
export function createMoveController(port: LeaderPort): Controller {
  return {
    name: "volume moves",
    watches: (change) => affectsMoves(port.view(), change),
    plan: (context) => new MovePlanner(port, context).plan(),
  };
}

function affectsMoves(view: IndexedView, { table, row }: Change): boolean {
  if (table === "replica") return true;
  if (table === "service") return row?.move !== undefined || (row !== undefined && movesVolumesOnDrain(row.spec));
  if (table === "volume" && (!mayBeMounted(row) || row?.decidedAt !== undefined)) return true;
  if (table !== "node" && table !== "volume" && table !== "standby") return false;
  return (
    view.has("service", "trait", "movable") ||
    view.has("volume", "superseded", "yes") ||
    view.has("volume", "unmarked", "yes")
  );
}

/** Computes one plan. Each method adds its jobs, and returns the time at which it must be called again. */
class MovePlanner {
  readonly #port: LeaderPort;
  readonly #context: PlanContext;
  readonly #jobs = new Map<string, Job>();

  constructor(port: LeaderPort, context: PlanContext) {
    this.#port = port;
    this.#context = context;
  }

  plan(): Plan {
    const { view, now } = this.#context;
    const wakeTimes: Instant[] = [];
    const runGuarded = (id: string, work: () => Instant): void => {
      try {
        wakeTimes.push(work());
      } catch (error) {
        const job = { key: `error/${id}`, failure: "failed to plan a volume move", logFields: { id }, getRetryMs };
        this.#jobs.set(job.key, createFailingJob(job, error));
      }
    };
    for (const move of listMoves(view))
      if (move.phase === "starting")
        this.#addJob(`start/${move.id}`, () => monitorStart(this.#port, move.serviceId, move.id));
      else this.#addJob(move.id, () => new MoveRunner(this.#port, move.serviceId, move).run());
    const movableServices = view.find("service", "trait", "movable");
    if (movableServices.length > 0 && [...view.nodes()].some(({ spec }) => spec.Availability === "drain"))
      for (const service of movableServices) runGuarded(service.id, () => this.#drain(service, now));
    for (const copy of view.supersededVolumes()) runGuarded(copy.id, () => this.#cleanUp(copy, now));
    for (const copy of view.find("volume", "unmarked", "yes")) runGuarded(copy.id, () => this.#mark(copy, now));
    return { jobs: [...this.#jobs.values()], wakeAt: getMinimum(wakeTimes) };
  }

  /**
   * Starts the service's next volume move off a drained node. Each node is the source of at most one move at a time.
   */
  #drain(service: Service, now: Instant): Instant {
    const { view } = this.#context;
    const drainedSlot = findMove(view, service.id) ? undefined : findDrainedSlot(view, service);
    if (drainedSlot === undefined || listMoves(view).some(({ from }) => from === drainedSlot.from)) return never;
    const { attempt, at } = getNextAttempt(view, service.move, drainedSlot);
    if (at > now) return at;
    const key = `drain/${drainedSlot.from}`;
    if (this.#jobs.has(key) || this.#context.running.has(key)) return never;
    if (this.#port.queryClientOf(drainedSlot.from) === undefined) return now + recheckMs;
    const target = acceptsMoves(this.#port, drainedSlot.from)
      ? chooseMoveTarget(view, service, { ...drainedSlot, attempt }, (node) => acceptsMoves(this.#port, node))
      : { error: "the drained node cannot move volumes: unlock or upgrade that node" };
    if ("error" in target && target.error === service.move?.error) return now + blockedRecheckMs;
    const commandFields = { id: service.id, slot: drainedSlot.slot };
    const command =
      "error" in target
        ? ({ kind: "noteBlockedMove", ...commandFields, ...target } as const)
        : ({ kind: "moveService", ...commandFields, ...target, drainAttempt: attempt } as const);
    return this.#addJob(key, () => this.#port.submit(command, this.#port.signal));
  }

  #cleanUp(copy: Volume, now: Instant): Instant {
    const { id, name, nodeId } = copy;
    const [moveId, old] = [getReservation(copy)?.by, getOldCopy(copy)];
    const { at = never, fingerprint = "" } = old?.expiry ?? {};
    const { view } = this.#context;
    const expiresAt = getDeletionTime(view.cluster(), at, old?.since);
    // A failover reserves volumes like a move.
    const standby = moveId === undefined ? undefined : view.standby(moveId);
    if (standby !== undefined && getStandbyState(standby) === "installing") return never;
    if (moveId === undefined && old?.keptFor !== undefined) return this.#retryReturn(view.service(old.keptFor), now);
    if (moveId === undefined && isHostPath(name)) return never; // Only a user deletes a host path.
    if (moveId === undefined && expiresAt > now) return expiresAt;
    if (findSwitch(view, moveId) !== undefined) return never;
    if (getAvailability(view, copy) !== "available") return never;
    // The service returns to the old copy if its task does not start on the target.
    if (listMoves(view).some(({ from, volumes }) => from === nodeId && volumes.includes(name))) return never;
    // Keep an expired copy while the current copy is unavailable, because outdated data is better than no data.
    const availableCopies = [...view.volumesNamed(name)].filter(
      (other) => mayHoldLocalData(other) && getAvailability(view, other) === "available",
    );
    if (moveId === undefined && (availableCopies.length === 0 || availableCopies.some(isBehindCopy))) return never;
    // After a state restore, the reports may show that the move has succeeded, or that the other copy is gone.
    const isUncertain = [...view.volumesNamed(name)].some((other) => {
      const node = view.node(other.nodeId);
      return node?.status.state === "ready" && isReportAwaited(view, node);
    });
    if (isUncertain || !acceptsMoves(this.#port, nodeId)) return now + recheckMs;
    const isLastCopy = findLostSource(view, copy) !== undefined;
    const operation: MoveOperation =
      moveId === undefined ? { kind: "expire", name, fingerprint } : { kind: "discard", moveId, name, isLastCopy };
    const currentCopies = listReservedTogether(view, copy)
      .flatMap((reserved) => [...view.volumesNamed(reserved.name)])
      .filter((other) => other.content === "data" && mayHoldLocalData(other));
    return this.#addJob(`${id}/${moveId}`, async () => {
      // A move fails as soon as its source is gone, which is before the cluster state shows the loss.
      // Likewise, a node that was restored from a snapshot connects before it has reported its older volume.
      const needed = moveId === undefined ? availableCopies.filter(({ content }) => content === "data") : currentCopies;
      if ((moveId === undefined || !isLastCopy) && !(await this.#stillExist(needed)))
        return await this.#port.clock.sleep(recheckMs, this.#port.signal);
      const deadline = { ms: longOperationMs, signal: this.#port.signal };
      const reply = await withDeadline(this.#port, nodeId, deadline, (signal) =>
        runMoveOperation(this.#port, nodeId, operation, signal),
      );
      // The copy stays reserved for now. A volume report from before the installation would otherwise drop its record.
      if (reply === "installed") return await this.#port.clock.sleep(recheckMs, this.#port.signal);
      const outcome = parseRemovalOutcome(reply);
      await this.#port.submit({ kind: "releaseVolume", id, outcome, ...(moveId && { moveId }) }, this.#port.signal);
      this.#port.log("cleaned up after a volume move", { volume: name, nodeId, outcome });
    });
  }

  /** Asks the nodes of the copies. Throws if a node does not respond. */
  async #stillExist(copies: readonly Volume[]): Promise<boolean> {
    for (const copy of copies) {
      const { nodeId, name } = copy;
      const request = [{ name, ...getVolumeIds(copy) }];
      const missing = await withDeadline(this.#port, nodeId, { ms: retryMs, signal: this.#port.signal }, (signal) =>
        runQuery(this.#port, nodeId, { query: missingVolumesQuery, request }, signal),
      );
      if (missing?.includes(name) === true) return false;
    }
    return true;
  }

  /** Starts a failed return again once nothing prevents it, unless the task has started on the target after all. */
  #retryReturn(service: Service | undefined, now: Instant): Instant {
    const move = service && findRetryableReturn(service, now);
    if (service === undefined || move === undefined) return never;
    const { view } = this.#context;
    const retryAt = move.endedAt + (returnDelaysMs.at(-move.retriesLeft) ?? 0);
    if (now < retryAt) return retryAt;
    const { kind } = getStartState(view, service, { slot: move.slot, to: move.from });
    const hasFailed = kind === "failed" || kind === "unplaced";
    const isConnected = [move.from, move.to].every((id) => acceptsMoves(this.#port, id));
    // Wait instead of using up an attempt that is certain to fail.
    const problem = findSourceProblem(view, service, move) ?? findTargetProblem(view, service, move);
    if (!hasFailed || !isConnected || problem !== undefined) return now + recheckMs;
    return this.#addJob(`retry/${move.id}`, async () => {
      const command = { kind: "advanceMove", id: service.id, moveId: move.id, step: { kind: "retry" } } as const;
      await this.#port.submit(command, this.#port.signal);
    });
  }

  /** Stores the latest decision about the copy on its node. The node's next volume report confirms the mark. */
  #mark(copy: Volume, now: Instant): Instant {
    const { view, clock, queryClientOf, signal } = this.#port;
    const [mark, client] = [getMissingMark(copy), queryClientOf(copy.nodeId)];
    if (mark === undefined || getAvailability(view(), copy) !== "available") return never;
    if (!volumeMarkQuery.isSupportedBy(client)) return now + (client === undefined ? recheckMs : retryMs);
    return this.#addJob(`mark/${copy.id}/${mark.at}`, async () => {
      const request = { name: copy.name, mark: signMark(view(), copy, mark) };
      await runWithTimeout(clock, retryMs, signal, (timeout) => volumeMarkQuery.send(client, request, timeout));
      await clock.sleep(recheckMs, signal); // Gives the report time to arrive before the mark is sent again.
    });
  }

  /** Returns `never`, because the runtime plans again when the job has ended. */
  #addJob(key: string, run: Job["run"]): Instant {
    const failure = "a step of a volume move failed and will be retried";
    this.#jobs.set(key, { key, failure, logFields: { key }, getRetryMs, run });
    return never;
  }
}

function getRetryMs(error: unknown): number {
  return isInterruption(error) ? recheckMs : retryMs;
}
