import type { Clock } from "../../../base/clock.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { getActiveAssignments } from "../../active-assignments.ts";
import type { DataPlane } from "../../data-plane.ts";
import type { Log } from "../log.ts";
import { StateStore } from "../state/store.ts";
import { DataPlaneSync } from "./data-plane-sync.ts";

export interface RestoreDataPlaneOptions {
  readonly nodeId: NodeId;
  /** The state directory of the previous worker. */
  readonly stateDir: string;
  readonly dataplane: DataPlane;
  readonly clock: Clock;
  readonly log: Log;
}

/**
 * Applies the worker's last saved assignments to the data plane, without contacting the swarm. Returns the manager
 * addresses that the worker had saved.
 */
export async function restoreDataPlane(
  options: RestoreDataPlaneOptions,
): Promise<{ readonly managers: readonly string[]; readonly stop: () => Promise<void> }> {
  const { assignments, reports, managers } = await new StateStore(options.stateDir, options.nodeId).load();
  const abort = new AbortController();
  const sync = new DataPlaneSync({ ...options, signal: abort.signal, onChange: () => undefined });
  // Do not apply an empty state, which is normal after a reboot. Empty assignments would break the containers that the
  // engine has restarted.
  if (assignments.size > 0) sync.set(getActiveAssignments(assignments, reports), 1);
  return {
    managers,
    stop: async () => {
      abort.abort(new Error("the node is shutting down"));
      await sync.idle();
    },
  };
}
