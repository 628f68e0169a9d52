import { useEffect, useMemo, useState } from "react";
import type { Resources } from "../../../../../model/service/spec.ts";
import type { NodeUsageSummary } from "../../../../../model/usage/usage.ts";
import { callApi } from "../../data/api.ts";
import { useNode } from "../../data/lookup.ts";
import type { Threshold } from "./chart.tsx";

/** Returns the reference lines by chart title: a node's capacity, or the total limits and reservations of tasks. */
export function useThresholds(
  nodeId: string | undefined,
  resources: Resources | undefined,
  taskCount: number,
): Readonly<Record<string, readonly Threshold[]>> {
  const { cpus = 0, memory = 0 } = useNode(nodeId ?? "") ?? {};
  const diskSize = useDiskSize(nodeId);
  const { NanoCPUs: cpuLimit = 0, MemoryBytes: memoryLimit = 0 } = resources?.Limits ?? {};
  const { NanoCPUs: cpuReserved = 0, MemoryBytes: memoryReserved = 0 } = resources?.Reservations ?? {};
  return useMemo(() => {
    const buildThresholds = (capacity: number, limit: number, reserved: number): readonly Threshold[] =>
      (
        [
          { name: "Capacity", value: capacity },
          { name: "Reservation", value: reserved * taskCount },
          { name: "Limit", value: limit * taskCount },
        ] as const
      ).filter(({ value }) => value > 0);
    return {
      CPU: buildThresholds(cpus, cpuLimit / 1e9, cpuReserved / 1e9),
      Memory: buildThresholds(memory, memoryLimit, memoryReserved),
      "Disk space": buildThresholds(diskSize, 0, 0),
    };
  }, [cpus, memory, diskSize, cpuLimit, memoryLimit, cpuReserved, memoryReserved, taskCount]);
}

/** Returns 0 if the size is unknown. The chart then has no capacity line. */
function useDiskSize(nodeId: string | undefined): number {
  const [nodes, setNodes] = useState<readonly NodeUsageSummary[]>([]);
  useEffect(() => {
    if (nodeId !== undefined) callApi("/skein/v1/usage/nodes").then(setNodes, () => undefined);
  }, [nodeId]);
  return nodes.find(({ id }) => id === nodeId)?.diskSize ?? 0;
}
