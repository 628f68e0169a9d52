import { assertPresent } from "../../../base/assert.ts";
import type { Command } from "../../../model/cluster/command.ts";
import type { Observation } from "../../../model/cluster/observation.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getVolumeStoreId, type VolumeContent, volumeStoreLabel } from "../../../model/cluster/volume.ts";
import type { Service } from "../../../model/service/service.ts";
import { asId } from "../../../model/shared/id.ts";
import { findMove } from "../../../model/volume/switch.ts";
import type { TestLeader } from "./leader.ts";

/** Simulates the status report of a node whose version supports reporting volumes. */
export function storeStatus(world: TestLeader, name: string, host: { storeId: string; hostname: string }): Observation {
  const nodeId = asId<"node">(name);
  const before = assertPresent(world.state.node(nodeId)?.description, `the description of ${name}`);
  const description = { ...before, hostname: host.hostname, engineLabels: { [volumeStoreLabel]: host.storeId } };
  return { kind: "nodeStatus", nodeId, state: "ready", message: "", description };
}

/**
 * The times of the reported marks. A node's mark on its own copy predates the scenario's decisions. A claim about
 * another copy must be newer than that copy.
 */
const markTimes = { by: 1, of: 1_000_001 };

/** Reports exactly these volumes for the node, for example `data`, `logs:empty` or `data:data:by=w2`. */
export function volumeReport(world: TestLeader, name: string, args: readonly string[]): Command {
  const nodeId = asId<"node">(name);
  const volumes = args.map((arg) => {
    const [volume = "", content = "data", mark] = arg.split(":");
    const [relation, other = ""] = mark?.split("=") ?? [];
    const decision =
      relation === "by"
        ? { at: markTimes.by, isSuperseded: true, replacedBy: other }
        : { at: markTimes.of, replaces: [other] };
    // The cast trusts the value in the scenario file.
    return { name: volume, content: content as VolumeContent, ...(mark && { mark: decision }) };
  });
  const storeId = getVolumeStoreId(world.state.node(nodeId)) ?? name;
  return { kind: "reportVolumes", nodeId, inventory: { storeId, volumes } };
}

/** Starts a move (`NODE [SLOT]`), or submits a step that the leader would submit (`stop`, `commit` or `fail`). */
export function moveCommand(view: View, { id }: Service, [argument = "", slot]: readonly string[]): Command {
  const steps = {
    stop: { kind: "stop" },
    commit: { kind: "commit", fingerprints: [] },
    fail: { kind: "fail", error: "failed" },
  } as const;
  const [, step] = Object.entries(steps).find(([name]) => name === argument) ?? [];
  if (step !== undefined) return { kind: "advanceMove", id, moveId: findMove(view, id)?.id ?? "", step };
  return { kind: "moveService", id, nodeId: asId(argument), ...(slot !== undefined && { slot: Number(slot) }) };
}
