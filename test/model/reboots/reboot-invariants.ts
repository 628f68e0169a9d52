import type { State } from "../../../manager/store/state.ts";
import { isReplica } from "../../../model/release/hold.ts";
import { classifyMount } from "../../../model/service/mount-kind.ts";
import type { TaskItem } from "../../../model/task/assignment.ts";
import { replacesLostTask } from "../../../model/task/origin.ts";
import { isAttempt, isAvailable, type Task } from "../../../model/task/task.ts";
import { assertInvariant } from "../invariant.ts";
import type { Worker } from "../worker.ts";

/** Checks the rule that a task whose container was stopped by its host or its engine has not exited. */
export class RebootInvariants {
  readonly #reached: Set<string>;

  constructor(reached = new Set<string>()) {
    this.#reached = reached;
  }

  /** A task never starts again next to a replacement that can write to the same files. */
  checkResume(state: State, { id, slot, serviceId, spec, localRestart }: TaskItem, workers: Iterable<Worker>): void {
    const task = state.task(id);
    if (task?.away === undefined || slot === 0) return;
    if (!spec.ContainerSpec.Mounts?.some((mount) => classifyMount(mount) === "external-data")) return;
    // Without the blocker, the user has declared the data disposable, or has ruled out a replacement.
    if (localRestart?.blockedBy === undefined) return;
    const rival = [...workers]
      .flatMap((worker) => worker.activeTasks().flatMap((other) => state.task(other) ?? []))
      .filter((other) => other.serviceId === serviceId && other.slot === slot && replacesLostTask(other))
      .find((other) => other.meta.createdAt > task.meta.createdAt);
    assertInvariant(rival === undefined, `${id} started again next to its replacement ${rival?.id}`);
    this.#reached.add("a lost task with a bind mount resumes");
  }

  /** Compares the tasks with those of the idle cluster before the reboot. */
  checkReboot(state: State, before: readonly Task[], mayBeReplaced: boolean): void {
    const known = new Set(before.map(({ id }) => id));
    const attempt = [...state.tasks()].find((task) => !known.has(task.id) && isAttempt(task));
    assertInvariant(attempt === undefined, `a reboot used an attempt for ${attempt?.id}`);
    for (const old of before.filter((task) => isAvailable(task) && isReplica(task))) {
      const task = state.task(old.id);
      // An update that was waiting may continue.
      const isOutdated = old.specVersion !== state.service(old.serviceId)?.specVersion;
      if (old.spec.RestartPolicy?.Condition === "none" || isOutdated) continue;
      const isKept = task !== undefined && isAvailable(task);
      assertInvariant(isKept || mayBeReplaced, `${old.id} did not run again after a reboot`);
      this.#reached.add(isKept ? "a task is kept" : "a replaced task stays down");
    }
  }
}
