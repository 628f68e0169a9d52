import { assertPresent } from "../../../base/assert.ts";
import type { TestLeader } from "../../../manager/plan/scenario/leader.ts";
import type { AppliedChange } from "../../../manager/store/state.ts";
import type { VolumeInventory } from "../../../model/cluster/volume.ts";
import type { Service } from "../../../model/service/service.ts";
import { precondition } from "../../../model/shared/error.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { getKeptVolumeName } from "../../../model/volume/move-protocol.ts";
import type { RefreshCount } from "../../../model/volume/refresh-count.ts";
import type { StandbyOperation, StorageReport } from "../../../model/volume/standby-protocol.ts";
import { assertInvariant } from "../invariant.ts";
import type { DataInvariant } from "./data-invariant.ts";
import { createUnreachableError } from "./simulated-leader.ts";
import { clearForInstall } from "./simulated-mover.ts";
import type { SimulatedNode } from "./simulated-node.ts";

/** The versions of a standby's volumes in each place. */
interface Files {
  snapshot?: readonly number[];
  received?: readonly number[];
  current?: {
    readonly disk: SimulatedNode;
    readonly names: readonly string[];
    readonly versions: readonly number[];
    readonly capturedAt: number;
    readonly refreshCounts: readonly RefreshCount[];
  };
  installed?: { readonly disk: SimulatedNode; readonly names: readonly string[] } | undefined;
}

/** Performs the nodes' part of refreshes and failovers. Like `SimulatedMover`, it relies on the leader for safety. */
export class SimulatedStandbys {
  readonly #world: TestLeader;
  readonly #data: DataInvariant;
  readonly #files = new Map<string, Files>();

  constructor(world: TestLeader, data: DataInvariant) {
    this.#world = world;
    this.#data = data;
  }

  run(nodeId: NodeId, disk: SimulatedNode, operation: StandbyOperation): unknown {
    const { id, names } = operation;
    const files = this.#files.get(id) ?? {};
    this.#files.set(id, files);
    const readVersions = (): readonly number[] => {
      const versions = names.map((name) => disk.volumes.get(name) ?? 0);
      if (versions.includes(0)) throw precondition("a volume is empty or missing");
      return versions;
    };
    switch (operation.kind) {
      case "stage":
        return { volumes: readVersions().map(() => ({ isEmpty: false })) };
      case "capture":
        files.snapshot = readVersions();
        return {};
      case "send":
        for (const count of operation.refreshCounts ?? []) disk.counts.set(count.name, count);
        if (this.#world.state.node(operation.to)?.status.state !== "ready") throw createUnreachableError();
        files.received = assertPresent(files.snapshot, "the snapshot");
        return null;
      case "publish":
        if (files.installed !== undefined) throw precondition("a failover is using the standby copy");
        files.current = {
          disk,
          names,
          versions: assertPresent(files.received, "the data"),
          capturedAt: operation.capturedAt,
          refreshCounts: operation.refreshCounts ?? [],
        };
        disk.standbyCopies.set(
          id,
          new Map(files.current.versions.map((version, index) => [`${names[index]}`, version])),
        );
        return null;
      case "install":
        return {
          capturedAt: this.#install(disk, files, operation),
          keptVolumes: names.map((name) => getKeptVolumeName(name, id)).filter((name) => disk.volumes.has(name)),
        };
      case "revert":
        if (
          files.installed !== undefined &&
          names.some((name) => (!operation.isInPlace && disk.marks.has(name)) || !disk.volumes.has(name))
        )
          return false;
        for (const name of files.installed?.names ?? []) disk.volumes.delete(name);
        if (operation.isInPlace) for (const name of names) restoreKeptVolume(disk, name, id);
        files.installed = undefined;
        return files.current !== undefined;
      case "remove": {
        const standby = this.#world.state.standby(id);
        if (standby?.to !== nodeId && files.current?.disk !== disk) return null;
        const isDiscarded = standby?.to === nodeId ? standby.capturedAt === undefined : files.installed !== undefined;
        assertInvariant(isDiscarded, `standby ${id} was deleted while a failover could use it`);
        this.#files.delete(id);
        return null;
      }
      case "open":
        return "";
      case "confirm":
      case "pull":
        return null;
    }
  }

  report(disk: SimulatedNode): Pick<VolumeInventory, "standbyIds"> {
    const standbyIds = [...this.#files].flatMap(([id, { current }]) => (current?.disk === disk ? [id] : []));
    return standbyIds.length === 0 ? {} : { standbyIds };
  }

  describe(id: string): StorageReport {
    const { current, installed } = this.#files.get(id) ?? {};
    if (current === undefined || installed !== undefined) return {};
    const { capturedAt, names, refreshCounts } = current;
    return { copy: { capturedAt, volumes: names.map((name) => ({ name })), refreshCounts } };
  }

  listVersions(): readonly number[] {
    return [...this.#files.values()].flatMap(({ current }) => current?.versions ?? []);
  }

  /** Takes a snapshot of the node's standby copies, and returns a function that restores it. */
  save(disk: SimulatedNode): () => void {
    const listOwn = () => [...this.#files].filter(([, { current }]) => current?.disk === disk);
    const saved = listOwn().map(([id, files]) => ({ id, files: { ...files } }));
    return () => {
      for (const [id] of listOwn()) this.#files.delete(id);
      for (const { id, files } of saved) this.#files.set(id, { ...files });
    };
  }

  /** Deletes the complete copies, as `docker volume prune --all` does. */
  prune(): void {
    for (const files of this.#files.values()) if (files.installed === undefined) delete files.current;
  }

  hasCopy(id: string): boolean {
    return this.#files.get(id)?.current !== undefined;
  }

  /** A user has accepted the loss of the source's data only once the failover is committed. */
  checkEntry(changes: readonly AppliedChange[]): void {
    for (const { change, before } of changes) {
      const failover = change.table === "service" ? change.row?.failover : undefined;
      const old = before as Service | undefined; // The cast is safe because only a service has a failover.
      if (failover?.state !== "completed" || old === undefined || old.failover !== undefined) continue;
      const { installed, current } = this.#files.get(failover.standbyId) ?? {};
      assertInvariant(installed !== undefined, `${old.spec.Name} was switched to a copy that is not installed`);
      assertInvariant(failover.capturedAt <= (current?.capturedAt ?? 0), "the copy is older than reported");
      if (installed !== undefined) for (const name of installed.names) this.#data.decide(installed.disk, name);
    }
  }

  #install(disk: SimulatedNode, files: Files, operation: StandbyOperation & { kind: "install" }): number {
    const { id, names } = operation;
    if (files.current === undefined) throw precondition("the standby copy no longer exists");
    if (files.installed !== undefined) return files.current.capturedAt;
    const isMounted = [...disk.containers.values()].flat().some((name) => names.includes(name));
    assertInvariant(!(operation.isInPlace && isMounted), `standby ${id} replaced the volumes of a running task`);
    clearForInstall(disk.volumes, { ...operation, moveId: id });
    for (const [index, name] of names.entries()) {
      this.#data.installStandby(disk, name, assertPresent(files.current.versions[index], "the captured version"));
      disk.renew(name);
    }
    files.installed = { disk, names };
    return files.current.capturedAt;
  }
}

function restoreKeptVolume({ volumes }: SimulatedNode, name: string, id: string): void {
  const version = volumes.get(getKeptVolumeName(name, id));
  if (version !== undefined) volumes.set(name, version);
  volumes.delete(getKeptVolumeName(name, id));
}
