import { isFenced } from "../../manager/plan/reconcile/down-node.ts";
import type { State } from "../../manager/store/state.ts";
import { slotName } from "./entry-invariants.ts";
import { assertDistinct } from "./invariant.ts";
import type { Worker } from "./worker.ts";

/**
 * Checks that a service with skein.on-lost=fence never has two active containers in the same replica slot. The check
 * includes containers that have not been reported to the leader yet. It ignores removed nodes, because by removing a
 * node, the user declares that nothing runs on it.
 */
export function checkSingleWriterPerSlot(state: State, workers: Iterable<Worker>): void {
  const places: string[] = [];
  for (const worker of workers) {
    if (state.node(worker.id) === undefined) continue;
    for (const id of worker.activeTasks()) {
      const task = state.task(id);
      const service = task === undefined ? undefined : state.service(task.serviceId);
      if (task === undefined || service === undefined || !isFenced(service)) continue;
      places.push(`${service.spec.Name} slot ${slotName(service, task)}`);
    }
  }
  assertDistinct(places, "fenced slot");
}
