import { volumeStoreLabel } from "../../model/cluster/volume.ts";
import type { NodeDescription } from "../../model/node/node.ts";
import type { EngineInfo } from "./engine.ts";

/** Converts the engine's info to the node description that is reported to the managers. */
export function toNodeDescription(info: EngineInfo, hostname: string): NodeDescription {
  const { unsupportedLimits = [] } = info;
  return {
    hostname,
    architecture: info.architecture,
    os: info.os,
    nanoCpus: info.cpus * 1_000_000_000,
    memoryBytes: info.memoryBytes,
    ...(info.genericResources.length > 0 && { genericResources: info.genericResources }),
    engineVersion: info.version,
    engineLabels: {
      ...info.labels,
      ...(info.volumeStoreId !== undefined && { [volumeStoreLabel]: info.volumeStoreId }),
    },
    plugins: info.plugins,
    ...(unsupportedLimits.length > 0 && { unsupportedLimits }),
  };
}
