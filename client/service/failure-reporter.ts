import type { Task } from "../../model/api/responses.ts";
import type { Crash } from "../../model/api/rollout-responses.ts";
import { ignoreNotFound } from "../api/api.ts";
import type { ClientContext } from "../context.ts";
import { escapeLine } from "../text/escape.ts";
import type { Rollout } from "./rollout.ts";
import { describeTaskOutput } from "./task-output.ts";

const explainTimeoutMs = 5_000;

/** Prints the output of failed tasks to stderr while a command waits for services. */
export class FailureReporter {
  readonly #context: ClientContext;
  /** For each service, the failure that was printed last. */
  readonly #printed = new Map<string, Crash & { readonly output: string }>();

  constructor(context: ClientContext) {
    this.#context = context;
  }

  /** Prints each service's first failure. Returns whether it printed anything. */
  async printFirst(views: readonly Rollout[]): Promise<boolean> {
    const count = this.#printed.size;
    await this.printLatest(views.filter(({ name }) => !this.#printed.has(name)));
    return this.#printed.size > count;
  }

  /** Prints each service's current failure if it differs from the first, for example because its database is now up. */
  async printLatest(views: readonly Rollout[]): Promise<void> {
    await Promise.all(
      views.map(async ({ name, Replicas, Outcome }) => {
        const slot =
          Outcome === "converged" || Outcome === "monitoring"
            ? undefined
            : Replicas.find(({ Crash }) => Crash !== undefined);
        if (slot?.Crash !== undefined) await this.#print(name, `${slot.Name} failed`, slot.Crash);
      }),
    );
  }

  /**
   * Prints the failure that ended the wait. The managers are asked for the failed task, because the command does not
   * list canary tasks, or the tasks of an update that was rolled back.
   */
  async printCause(view: Rollout): Promise<void> {
    if (view.Replicas.some(({ Crash }) => Crash !== undefined)) return this.printLatest([view]);
    const { api, signal } = this.#context;
    const path = `/skein/v1/services/${encodeURIComponent(view.name)}/explain` as const;
    const explanation = await api
      .poll(path, {}, AbortSignal.any([signal, AbortSignal.timeout(explainTimeoutMs)]))
      .catch(() => signal.throwIfAborted()); // The caller reports the failure itself in any case.
    const [failure] = explanation?.Failures ?? [];
    if (failure !== undefined)
      await this.#print(view.name, failure.Title, { TaskID: failure.TaskID, Error: failure.Cause });
  }

  /** Prints the task that the managers have named as the cause of a failure, unless they have already deleted that task. */
  async printTask(service: string, taskId: string): Promise<void> {
    const task = await ignoreNotFound(this.#context.api.get<Task>(`/tasks/${encodeURIComponent(taskId)}`));
    if (task === undefined) return;
    const { State, Err } = task.Status;
    // A task without an error has failed its update only by its checks, and may still be running.
    const error = Err || (State === "complete" ? "the task exited with code 0" : "the task was not ready");
    await this.#print(service, `${service}${task.Slot ? `.${task.Slot}` : ""} failed`, {
      TaskID: taskId,
      Error: error,
    });
  }

  async #print(service: string, title: string, crash: Crash): Promise<void> {
    const previous = this.#printed.get(service);
    if (previous?.TaskID === crash.TaskID) return;
    const output = await describeTaskOutput(this.#context, crash.TaskID);
    this.#printed.set(service, { ...crash, output });
    if (previous?.output !== output || previous.Error !== crash.Error)
      this.#context.terminal.warn(`${escapeLine(`${title}: ${crash.Error}`)}\n${output}`);
  }
}
