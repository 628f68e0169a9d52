import type { Volume } from "../../../model/cluster/volume.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { isBehindCopy } from "../../../model/volume/copy-state.ts";
import { assertInvariant } from "../invariant.ts";
import type { DataInvariant } from "./data-invariant.ts";
import type { SimulatedNode } from "./simulated-node.ts";
import type { SimulatedStandbys } from "./simulated-standbys.ts";

const name = "shop_data";

/**
 * Restores the disks of nodes from snapshots. If the latest data is lost that way, the newest surviving copy must outlast
 * everything but a user's decision, and no task may start on older data before that decision.
 */
export class DiskSnapshots {
  readonly #disks: ReadonlyMap<NodeId, SimulatedNode>;
  readonly #data: DataInvariant;
  readonly #standbys: SimulatedStandbys;
  readonly #reached: Set<string> | undefined;
  readonly #snapshots = new Map<NodeId, () => void>();
  /** The version of the newest surviving copy, and the number of decisions that had been made before it was needed. */
  #newest: { readonly version: number; readonly decisions: number } | undefined;
  #hasRestored = false;
  /** An older cluster state may start a task before the node with the newer copy has reported. */
  isStateRestored = false;

  constructor(
    disks: ReadonlyMap<NodeId, SimulatedNode>,
    data: DataInvariant,
    standbys: SimulatedStandbys,
    reached: Set<string> | undefined,
  ) {
    this.#disks = disks;
    this.#data = data;
    this.#standbys = standbys;
    this.#reached = reached;
  }

  take(nodeId: NodeId): void {
    const disk = this.#disks.get(nodeId);
    if (disk === undefined) return;
    const parts = [disk.save(), this.#standbys.save(disk)];
    this.#snapshots.set(nodeId, () => {
      for (const restore of parts) restore();
    });
  }

  has(nodeId: NodeId): boolean {
    return this.#snapshots.has(nodeId);
  }

  restore(nodeId: NodeId): void {
    const disk = this.#disks.get(nodeId);
    if (disk === undefined) return;
    const hadLatest = this.#data.locate(name).includes(nodeId);
    const [hadNewest, before] = [this.#awaited !== undefined, disk.volumes.get(name)];
    this.#snapshots.get(nodeId)?.();
    this.#hasRestored = true;
    const survivors = this.#listVersions().filter((version) => this.#data.wasLatest(version));
    const version = Math.max(0, ...survivors);
    const restored = disk.volumes.get(name);
    if (hadLatest && restored !== before) this.#data.rewind(disk, name);
    if (!hadLatest && !hadNewest) return void this.#reached?.add("another node is restored");
    const isNewer = version > (this.#data.getLatest(name) ?? 0);
    this.#newest = isNewer ? { version, decisions: this.#data.decisions } : undefined;
    this.#reached?.add(isNewer ? "a newer copy survives" : "no newer copy survives");
  }

  /** The version that must survive until a user has made a decision. */
  get #awaited(): number | undefined {
    return this.#newest?.decisions === this.#data.decisions ? this.#newest.version : undefined;
  }

  checkNothingLost(): void {
    const version = this.#awaited;
    assertInvariant(
      version === undefined || this.#listVersions().includes(version),
      "a copy that is newer than a restored disk was overwritten or deleted",
    );
  }

  checkStart(taskId: string): void {
    assertInvariant(this.#awaited === undefined, `${taskId} started on a restored disk although a newer copy exists`);
  }

  checkCopy(copy: Volume): void {
    if (!isBehindCopy(copy)) return;
    assertInvariant(this.#hasRestored || this.#data.withDeletedCopy.has(copy.name), `${copy.id} is wrongly outdated`);
    this.#reached?.add("a copy is behind");
  }

  #listVersions(): readonly number[] {
    return [
      ...[...this.#disks.values()].flatMap(({ volumes }) => [...volumes.values()]),
      ...this.#standbys.listVersions(),
    ];
  }
}
