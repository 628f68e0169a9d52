import { assertPresent } from "../../../base/assert.ts";
import type { TestLeader } from "../../../manager/plan/scenario/leader.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { type ExistingVolumes, getKeptVolumeName, type MoveOperation } from "../../../model/volume/move-protocol.ts";
import { createUnreachableError } from "./simulated-leader.ts";
import type { SimulatedNode } from "./simulated-node.ts";

/**
 * Performs the nodes' part of volume moves. A volume's version serves as its fingerprint. The nodes do not check whether a
 * container uses a volume, so the leader must be safe on its own.
 */
export class SimulatedMover {
  readonly #world: TestLeader;
  readonly #disks: ReadonlyMap<NodeId, SimulatedNode>;
  /** The versions that each move has copied to the staging volumes on its target. */
  readonly #staged = new Map<string, readonly number[]>();
  readonly #installedMoves = new Set<string>();

  constructor(world: TestLeader, disks: ReadonlyMap<NodeId, SimulatedNode>) {
    this.#world = world;
    this.#disks = disks;
  }

  run(nodeId: NodeId, operation: MoveOperation): unknown {
    const disk = assertPresent(this.#disks.get(nodeId), `the disk of ${nodeId}`);
    const { volumes } = disk;
    switch (operation.kind) {
      case "inspect":
        return { volumes: this.getVersions(nodeId, operation.names).map(() => ({})) };
      case "prepare":
        return null;
      case "copy":
        if (this.#world.state.node(operation.to)?.status.state !== "ready") throw createUnreachableError();
        this.#staged.set(operation.moveId, this.getVersions(nodeId, operation.names));
        return null;
      case "install": {
        const { moveId, names } = operation;
        clearForInstall(volumes, operation);
        for (const [index, name] of names.entries()) {
          volumes.set(name, assertPresent(this.#staged.get(moveId)?.[index], "the staging volume"));
          disk.renew(name);
        }
        this.#installedMoves.add(moveId);
        return null;
      }
      case "verify": {
        const versions = this.getVersions(nodeId, operation.names);
        if (versions.join() === this.#staged.get(operation.moveId)?.join()) return versions.map(String);
        throw new SkeinError("PRECONDITION", { reason: "the source changed after the last copy" });
      }
      case "discard": {
        const version = volumes.get(operation.name);
        if (version === undefined) return "absent";
        if (!this.#installedMoves.has(operation.moveId)) return "unrelated";
        if (operation.isLastCopy || !this.#staged.get(operation.moveId)?.includes(version)) return "modified";
        volumes.delete(operation.name);
        return "absent";
      }
      case "expire":
        if (`${volumes.get(operation.name)}` === operation.fingerprint) volumes.delete(operation.name);
        return volumes.has(operation.name) ? "modified" : "absent";
    }
  }

  getVersions(nodeId: NodeId, names: readonly string[]): readonly number[] {
    return names.map((name) => {
      const version = this.#disks.get(nodeId)?.volumes.get(name);
      if (version === undefined) throw new SkeinError("PRECONDITION", { reason: `volume ${name} does not exist` });
      return version;
    });
  }
}

/** Renames the old copies that must be kept, and throws if the node has any other data under these names. */
export function clearForInstall(
  volumes: Map<string, number>,
  { moveId, names, replaceable, namesToKeep = [] }: ExistingVolumes & { moveId: string; names: readonly string[] },
): void {
  const isReplaceable = (name: string): boolean => [...replaceable, "0"].includes(`${volumes.get(name) ?? 0}`);
  if (!names.every((name) => namesToKeep.includes(name) || isReplaceable(name)))
    throw new SkeinError("PRECONDITION", { reason: "the target has other data" });
  for (const name of namesToKeep) {
    const [version, keptName] = [volumes.get(name), getKeptVolumeName(name, moveId)];
    if (version !== undefined && !volumes.has(keptName)) volumes.set(keptName, version);
  }
}
