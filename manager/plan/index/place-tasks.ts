import type { Service } from "../../../model/service/service.ts";
import type { Task } from "../../../model/task/task.ts";
import type { Draft } from "../../store/draft.ts";
import type { ClusterIndex } from "./cluster-index.ts";
import { placeOf } from "./slot.ts";
import type { SlotKey } from "./slot-index.ts";

/** The tasks of one service by the place (slot or node) that they fill, grouped on first use. */
export class PlaceTasks {
  readonly #draft: Draft;
  readonly #service: Service;
  readonly #clusterIndex: ClusterIndex;
  #byPlace: ReadonlyMap<unknown, readonly Task[]> | undefined;

  constructor(draft: Draft, service: Service, clusterIndex: ClusterIndex) {
    this.#draft = draft;
    this.#service = service;
    this.#clusterIndex = clusterIndex;
  }

  /** The tasks of a place, as their rows are now. */
  in(place: SlotKey): readonly Task[] {
    return this.#idsIn(place).flatMap((id) => this.#draft.task(id) ?? []);
  }

  #idsIn(place: SlotKey): readonly Task["id"][] {
    // The slot index does not know a job's first place by its number, which is 0, but by the node of each task.
    const slotIndex = place === 0 ? undefined : this.#clusterIndex.knownSlotIndex(this.#service.id);
    if (slotIndex !== undefined) return slotIndex.tasksIn([place]);
    this.#byPlace ??= Map.groupBy(this.#draft.tasksOfService(this.#service.id), (task) => placeOf(this.#service, task));
    return (this.#byPlace.get(place) ?? []).map(({ id }) => id);
  }
}
