import type { Service } from "../../../model/service/service.ts";
import type { Task } from "../../../model/task/task.ts";
import type { Draft } from "../../store/draft.ts";
import type { ClusterIndex } from "./cluster-index.ts";
import { getSlotKey } from "./slot.ts";
import type { SlotKey } from "./slot-index.ts";

/** A service's tasks grouped by slot (or by node, for a global service). The grouping is computed on first use. */
export class TasksBySlot {
  readonly #draft: Draft;
  readonly #service: Service;
  readonly #clusterIndex: ClusterIndex;
  #tasksBySlot: ReadonlyMap<unknown, readonly Task[]> | undefined;

  constructor(draft: Draft, service: Service, clusterIndex: ClusterIndex) {
    this.#draft = draft;
    this.#service = service;
    this.#clusterIndex = clusterIndex;
  }

  /** Returns the current versions of a slot's tasks. */
  in(slotKey: SlotKey): readonly Task[] {
    return this.#getTaskIds(slotKey).flatMap((id) => this.#draft.task(id) ?? []);
  }

  #getTaskIds(slotKey: SlotKey): readonly Task["id"][] {
    // Do not use the slot index for slot number 0. The index assumes that tasks with this number belong to a global
    // service, and stores them by node ID. That is wrong for a replicated job, whose first slot also has the number 0.
    const slotIndex = slotKey === 0 ? undefined : this.#clusterIndex.knownSlotIndex(this.#service.id);
    if (slotIndex !== undefined) return slotIndex.tasksIn([slotKey]);
    this.#tasksBySlot ??= Map.groupBy(this.#draft.tasksOfService(this.#service.id), (task) =>
      getSlotKey(this.#service, task),
    );
    return (this.#tasksBySlot.get(slotKey) ?? []).map(({ id }) => id);
  }
}
