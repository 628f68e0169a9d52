import { assertPresent } from "../../../base/assert.ts";
import { SkeinError } from "../../../base/error.ts";
import type { NodeId } from "../../../base/id.ts";
import { chooseMoveTarget, findDrainedSlot, getNextAttempt } from "../../../manager/plan/drain-moves.ts";
import type { TestLeader } from "../../../manager/plan/scenario/leader.ts";
import { findMoveProblem, hasSlotStopped, mayStopSlot } from "../../../manager/volume/move-checks.ts";
import { getStartLimitsMs, getStartState } from "../../../manager/volume/move-start.ts";
import type { Command } from "../../../model/cluster/command.ts";
import { mayHoldLocalData, type Volume, volumeId } from "../../../model/cluster/volume.ts";
import { getServingService } from "../../../model/release/hold.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import {
  type ActiveMove,
  isMoveActive,
  isMoveInProgress,
  isMoveStarting,
  type MoveStep,
  type StartingMove,
} from "../../../model/volume/move.ts";
import { movesVolumesOnDrain } from "../../../model/volume/move-labels.ts";
import type { SimulatedNode } from "./simulated-node.ts";

/**
 * Takes the steps of `MoveLoop` and `MoveRunner` one at a time, because those classes use real timers. The checks and the
 * commands are the real ones. The runner's own placement check is left out, and the nodes copy and delete without asking,
 * so the commands must be safe on their own.
 */
export class MoveDriver {
  readonly #world: TestLeader;
  readonly #disks: ReadonlyMap<NodeId, SimulatedNode>;
  /** The moves whose task the current leader has stopped. */
  readonly #stopped = new Set<string>();
  /** The state of each committed move's new task, and the time since which the current leader has seen it. */
  readonly #startStates = new Map<string, { readonly kind: string; readonly since: number }>();
  /** The versions that each move has installed on its target. */
  readonly #installed = new Map<string, readonly number[]>();

  constructor(world: TestLeader, disks: ReadonlyMap<NodeId, SimulatedNode>) {
    this.#world = world;
    this.#disks = disks;
  }

  changeLeader(): void {
    this.#stopped.clear();
    this.#startStates.clear();
  }

  /** Returns false if nothing can be done now. */
  step(): boolean {
    const { state } = this.#world;
    const services = [...state.services()].map(getServingService);
    return (
      services.some((service) => this.#stepService(service)) ||
      state.find("volume", "superseded", "yes").some((copy) => this.#cleanUp(copy))
    );
  }

  #stepService(service: ConfiguredService): boolean {
    const { move } = service;
    if (isMoveStarting(move)) return this.#monitorStart(service, move);
    return isMoveActive(move) ? this.#advance(service, move) : this.#drain(service);
  }

  #monitorStart(service: ConfiguredService, move: StartingMove): boolean {
    const { state, now } = this.#world;
    const start = getStartState(state, service, move);
    const last = this.#startStates.get(move.id);
    const since = last?.kind === start.kind ? last.since : now;
    this.#startStates.set(move.id, { kind: start.kind, since });
    if (now - since < getStartLimitsMs(service)[start.kind]) return false;
    const step: MoveStep = "reason" in start ? { kind: "fail", error: start.reason } : { kind: "confirm" };
    return this.#submit({ kind: "advanceMove", id: service.id, moveId: move.id, step });
  }

  #advance({ id }: ConfiguredService, move: ActiveMove): boolean {
    const { state } = this.#world;
    const service = assertPresent(state.service(id), "the service");
    const submit = (step: MoveStep): boolean =>
      this.#submit({ kind: "advanceMove", id, moveId: move.id, step }) || fail(`the step ${step.kind} was rejected`);
    const fail = (error: string): boolean =>
      this.#submit({ kind: "advanceMove", id, moveId: move.id, step: { kind: "fail", error } });
    const problem = findMoveProblem(state, service, move);
    if (problem !== undefined) return fail(problem);
    if (move.state === "switching" && !this.#stopped.has(move.id) && move.returnOf === undefined)
      return fail("the leader changed");
    if (!this.#isReady(move.from) || !this.#isReady(move.to)) return false;
    if (move.state === "switching" && !hasSlotStopped(state, service, move.slot)) return false;
    if (move.state === "copying") {
      this.#stopped.add(move.id);
      if (mayStopSlot(state, service, move.slot)) return submit({ kind: "stop" });
      return this.#world.now > move.startedAt + 3_600_000 && fail("the task was not allowed to stop within an hour");
    }
    if (move.volumes.some((name) => !this.#getDisk(move.from).volumes.has(name))) return fail("a volume was deleted");
    const versions = move.volumes.map((name) => this.#getDisk(move.from).volumes.get(name) ?? 0);
    const installed = this.#installed.get(move.id);
    if (installed === undefined) return this.#install(move, versions) || fail("the target has other data");
    if (installed.join() !== versions.join()) return fail("the source changed after the last copy");
    const fingerprints = versions.map(String);
    return submit({ kind: "commit", fingerprints, pendingStart: { fingerprints } });
  }

  #install({ id, to, volumes: names }: ActiveMove, versions: readonly number[]): boolean {
    const { volumes } = this.#getDisk(to);
    const isReplaceable = (name: string): boolean =>
      [this.#world.state.volume(volumeId(to, name))?.fingerprint, "0"].includes(`${volumes.get(name) ?? 0}`);
    if (!names.every(isReplaceable)) return false;
    for (const [index, name] of names.entries()) volumes.set(name, versions[index] ?? 0);
    for (const name of names) this.#getDisk(to).marks.delete(name);
    this.#installed.set(id, versions);
    return true;
  }

  #drain(service: ConfiguredService): boolean {
    const { state, now } = this.#world;
    if (!movesVolumesOnDrain(service.spec) || service.removedAt !== undefined) return false;
    const drained = findDrainedSlot(state, service);
    if (drained === undefined) return false;
    const { attempt, at } = getNextAttempt(state, service.move, drained);
    const target = at > now ? undefined : chooseMoveTarget(state, service, { ...drained, attempt });
    if (target === undefined || "error" in target) return false;
    return this.#submit({ kind: "moveService", id: service.id, slot: drained.slot, ...target, drainAttempt: attempt });
  }

  /** Deletes the data of a failed move, or an old copy that has expired. */
  #cleanUp({ id, name, nodeId, reservedBy: moveId, expiresAt, fingerprint }: Volume): boolean {
    const { state, now } = this.#world;
    if (!this.#isReady(nodeId)) return false;
    const { volumes } = this.#getDisk(nodeId);
    if (moveId === undefined) {
      const hasCopy = [...state.volumesNamed(name)].some(
        (copy) => mayHoldLocalData(copy) && this.#isReady(copy.nodeId),
      );
      const isNeededForReturn = [...state.services()].some(
        ({ move }) => isMoveInProgress(move) && move.from === nodeId,
      );
      if (isNeededForReturn || expiresAt === undefined || expiresAt > now || !hasCopy) return false;
      if (`${volumes.get(name)}` === fingerprint) volumes.delete(name);
      return this.#submit({ kind: "releaseVolume", id, outcome: volumes.has(name) ? "modified" : "absent" });
    }
    if ([...state.services()].some(({ move }) => isMoveActive(move) && move.id === moveId)) return false;
    if (this.#installed.has(moveId)) volumes.delete(name);
    return this.#submit({ kind: "releaseVolume", id, moveId, outcome: volumes.has(name) ? "unrelated" : "absent" });
  }

  #submit(command: Command): boolean {
    return !(this.#world.turn([command]).results[0] instanceof SkeinError);
  }

  #isReady(id: NodeId): boolean {
    return this.#world.state.node(id)?.status.state === "ready";
  }

  #getDisk(id: NodeId): SimulatedNode {
    return assertPresent(this.#disks.get(id), `the disk of ${id}`);
  }
}
