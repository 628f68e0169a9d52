import { assertPresent } from "../../../base/assert.ts";
import { asId } from "../../../base/id.ts";
import type { Command } from "../../../model/cluster/command.ts";
import type { Observation } from "../../../model/cluster/observation.ts";
import { getVolumeStoreId, type VolumeContent, volumeStoreLabel } from "../../../model/cluster/volume.ts";
import type { World } from "./world.ts";

/** The node opens a session as a version that reports volumes. */
export function storeStatus(world: World, name: string, host: { storeId: string; hostname: string }): Observation {
  const nodeId = asId<"node">(name);
  const before = assertPresent(world.state.node(nodeId)?.description, `the description of ${name}`);
  const description = { ...before, hostname: host.hostname, engineLabels: { [volumeStoreLabel]: host.storeId } };
  return { kind: "nodeStatus", nodeId, state: "ready", message: "", description };
}

/** The node reports these volumes and no others: `data`, `logs:empty`. */
export function volumeReport(world: World, name: string, words: readonly string[]): Command {
  const nodeId = asId<"node">(name);
  const volumes = words.map((word) => {
    const [volume = "", content = "data"] = word.split(":");
    return { name: volume, content: content as VolumeContent }; // Scenarios are trusted.
  });
  const storeId = getVolumeStoreId(world.state.node(nodeId)) ?? name;
  return { kind: "reportVolumes", nodeId, inventory: { storeId, volumes } };
}
