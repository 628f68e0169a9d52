import type { Instant } from "../base/clock.ts";
import type { Task } from "../model/task/task.ts";
import { getRejectionReasons, type Requirements, type Tolerance } from "./filter.ts";
import type { Fleet } from "./fleet.ts";
import type { Host } from "./host.ts";
import { type Group, type HostSelector, place } from "./place.ts";
import type { ServiceLoad } from "./service-load.ts";

const tolerances: readonly Tolerance[] = ["none", "nonEvacuating", "all"];

/**
 * Returns the position in `tolerances` of the worst node conditions that the task accepts. The successor of a task that
 * still runs gains nothing on a node that it would have to leave again.
 */
function getMaxLevel({ replaces }: Task): number {
  return tolerances.indexOf(replaces?.reason === "evacuation" ? "nonEvacuating" : "all");
}

/** Returns the tolerance with which the next task is placed. This is slow, and serves only to explain a placement. */
export function findTolerance(requirements: Requirements, fleet: Fleet, waiting: readonly Task[]): Tolerance {
  const allowed = tolerances.filter((_, level) => waiting.every((task) => level <= getMaxLevel(task)));
  const hasHost = (tolerance: Tolerance): boolean =>
    [...fleet.all()].some((host) => getRejectionReasons({ ...requirements, tolerance }, host).length === 0);
  return allowed.find(hasHost) ?? allowed.at(-1) ?? "all";
}

/** Selects hosts for a group's tasks, and falls back to nodes with worse conditions when no better node is left. */
export class LastResortSelector {
  readonly #place: (tolerance: Tolerance) => HostSelector;
  #level = 0;
  #selector: HostSelector;

  constructor(group: Group, fleet: Fleet, serviceLoad: ServiceLoad, now: Instant) {
    this.#place = (tolerance) => place({ ...group, tolerance }, fleet, serviceLoad, now);
    this.#selector = this.#place("none");
  }

  best(task: Task): Host | undefined {
    while (this.#level <= getMaxLevel(task)) {
      const host = this.#selector.best();
      const next = tolerances[this.#level + 1];
      if (host !== undefined || next === undefined) return host;
      this.#level += 1;
      this.#selector = this.#place(next);
    }
    return undefined;
  }

  /** Call after assigning a task to the best host and updating the host and service loads. */
  taken(): void {
    this.#selector.taken();
  }
}
