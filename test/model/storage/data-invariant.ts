import type { NodeId } from "../../../model/shared/id.ts";
import { assertInvariant } from "../invariant.ts";
import type { SimulatedNode } from "./simulated-node.ts";
import { getStack } from "./users.ts";

/**
 * Tracks the latest data of every volume, without reading the cluster state. Each write gives the volume a version number
 * that no other write has, and copies keep that number. An empty volume has the version 0.
 */
export class DataInvariant {
  readonly #disks: ReadonlyMap<NodeId, SimulatedNode>;
  readonly #latest = new Map<string, number>();
  /** The volumes whose latest data a user has deleted. */
  readonly #deleted = new Set<string>();
  /** The target of each volume's last move, until the next write. The source has an old copy with the same version. */
  readonly #movedTo = new Map<string, SimulatedNode>();
  /** The volumes whose latest data is left only in such an old copy. */
  readonly #deletedAfterMove = new Set<string>();
  /** The volumes of which a user has ever deleted a copy. */
  readonly withDeletedCopy = new Set<string>();
  /** The volumes whose data a user has abandoned, until a task starts or the user selects a copy. */
  readonly #abandoned = new Set<string>();
  /** The versions that only a user may delete, although they are not the latest. */
  readonly #protected = new Set<number>();
  /** The stack that wrote each version. */
  readonly #owners = [""];

  /** The versions that were once the latest. */
  readonly #lineage = new Set<number>();
  /** The number of times that a user has selected a copy, or has failed over. */
  decisions = 0;

  /** The version that each installed standby copy had on its source. */
  readonly #origins = new Map<number, number>();

  constructor(disks: ReadonlyMap<NodeId, SimulatedNode>) {
    this.#disks = disks;
  }

  getOwner(version: number): string {
    return this.#owners[version] ?? "";
  }

  /** A container on a node that was replaced by a recovery keeps writing, but only to its abandoned copy. */
  write(disk: SimulatedNode, name: string): void {
    const isLatest = (disk.volumes.get(name) ?? 0) === (this.#latest.get(name) ?? 0);
    disk.volumes.set(name, this.#owners.push(getStack(name)) - 1);
    if (isLatest) this.choose(disk, name);
  }

  /** Makes this copy the latest data, because a user has restored it. */
  choose(disk: SimulatedNode, name: string): void {
    this.#latest.set(name, disk.volumes.get(name) ?? 0);
    this.#lineage.add(disk.volumes.get(name) ?? 0);
    this.#deleted.delete(name);
    this.#movedTo.delete(name);
    this.#deletedAfterMove.delete(name);
  }

  /** Like `choose`, for a user's choice between this copy and other copies. */
  decide(disk: SimulatedNode, name: string): void {
    this.decisions += 1;
    this.choose(disk, name);
  }

  /** The disk with the latest data has been restored from a snapshot, which may lack the volume. */
  rewind(disk: SimulatedNode, name: string): void {
    this.choose(disk, name);
    this.withDeletedCopy.add(name);
    if (!disk.volumes.has(name)) this.#deleted.add(name);
  }

  getLatest(name: string): number | undefined {
    return this.#latest.get(name);
  }

  wasLatest(version: number): boolean {
    return this.#lineage.has(version);
  }

  /** Like `decide`, for a copy that may have the same version as the copy that it replaces. */
  select(disk: SimulatedNode, name: string): void {
    this.#protected.delete(disk.volumes.get(name) ?? 0);
    this.#abandoned.delete(name);
    this.renumber(disk, name);
    this.decide(disk, name);
  }

  abandon(name: string): void {
    this.#abandoned.add(name);
  }

  protect(disk: SimulatedNode, name: string): void {
    this.#protected.add(disk.volumes.get(name) ?? 0);
  }

  recordMove(target: SimulatedNode, name: string): void {
    this.#movedTo.set(name, target);
    this.#deletedAfterMove.delete(name);
  }

  /** Deletes a copy as a user would. */
  delete(disk: SimulatedNode, name: string): void {
    this.#protected.delete(disk.volumes.get(name) ?? 0);
    disk.volumes.delete(name);
    this.withDeletedCopy.add(name);
    if (this.locate(name).length === 0) this.#deleted.add(name);
    if (this.#movedTo.get(name) === disk) this.#deletedAfterMove.add(name);
  }

  /** Unlike `delete`, this does not excuse the loss of the latest data, unless a user has abandoned that data. */
  removeSpare(disk: SimulatedNode, name: string): void {
    if (this.#abandoned.has(name)) this.delete(disk, name);
    this.#protected.delete(disk.volumes.get(name) ?? 0);
    disk.volumes.delete(name);
  }

  /** Whether a user has deleted the copy that tasks would mount. An old copy may still have the same data. */
  isCurrentCopyDeleted(name: string): boolean {
    return this.isDeleted(name) || this.#deletedAfterMove.has(name);
  }

  isDeleted(name: string): boolean {
    return this.#deleted.has(name);
  }

  /** Gives a restored copy its own version, so that it cannot be mistaken for the copy that was backed up. */
  renumber(disk: SimulatedNode, name: string): void {
    disk.volumes.set(name, this.#owners.push(getStack(name)) - 1);
  }

  /** Like `renumber`, but the copy still counts as a survivor of the version that was captured. */
  installStandby(disk: SimulatedNode, name: string, capturedVersion: number): void {
    this.renumber(disk, name);
    this.#origins.set(this.#owners.length - 1, capturedVersion);
  }

  checkStart(taskId: string, disk: SimulatedNode, name: string): void {
    if (this.#abandoned.delete(name)) this.choose(disk, name);
    const version = disk.volumes.get(name) ?? 0;
    const state = version === 0 ? "an empty" : "an outdated";
    assertInvariant(version === (this.#latest.get(name) ?? 0), `${taskId} started on ${state} volume ${name}`);
  }

  /** Returns the nodes that have the latest data of the volume. A move leaves two such copies until the next write. */
  locate(name: string): readonly NodeId[] {
    const version = this.#latest.get(name);
    return [...this.#disks].flatMap(([id, disk]) =>
      version !== undefined && disk.volumes.get(name) === version ? [id] : [],
    );
  }

  checkNothingLost(): void {
    // A failover keeps an old copy under another name.
    const stored = [...this.#disks.values()].flatMap(({ volumes }) => [...volumes.values()]);
    const survivors = new Set(stored.flatMap((version) => [version, this.#origins.get(version)]));
    for (const version of this.#protected)
      assertInvariant(survivors.has(version), "the only copy of a recreated volume's data was deleted");
    for (const [name, version] of this.#latest)
      assertInvariant(this.isDeleted(name) || survivors.has(version), `the latest data of volume ${name} was deleted`);
  }
}
