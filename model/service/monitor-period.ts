import { nanosPerMs } from "../../base/clock.ts";
import { times } from "../shared/limit.ts";
import type { Service } from "./service.ts";
import type { UpdateConfig } from "./spec.ts";

/** Returns how long a new task must keep running before its update counts it as successful. */
export function getMonitorMs(config: UpdateConfig = {}): number {
  return config.Monitor === undefined ? times.updateMonitorMs : config.Monitor / nanosPerMs;
}

/** Returns the monitor period of the service's latest update or rollback. */
export function getCurrentMonitorMs({ spec, updateStatus }: Service): number {
  return getMonitorMs(updateStatus?.state.startsWith("rollback") === true ? spec.RollbackConfig : spec.UpdateConfig);
}
