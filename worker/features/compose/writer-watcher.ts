import { isEngineError } from "../../../base/docker/error.ts";
import { getErrorMessage } from "../../../base/error.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { composeLabel } from "../../../model/labels/compose.ts";
import { volumeSharingLabel } from "../../../model/labels/volume-sharing.ts";
import { type ComposeContainer, toDormantPolicy, toServiceKey } from "../../../model/stack/compose-takeover.ts";
import type { TaskItem } from "../../../model/task/assignment.ts";
import type { ContainerEvent } from "../../engine/engine.ts";
import type { TaskRecord } from "../../io/executor/task-record.ts";
import type { FeatureHost } from "../../io/feature.ts";
import { findSharedData } from "../../io/volumes/writers.ts";
import { label } from "../../naming.ts";

/**
 * Kills a container of Docker Compose that starts on the data of the task that has replaced it. A takeover blocks the
 * start of the project's containers, but `docker compose up` creates new containers if the file or an image has changed.
 */
export class ComposeWriterWatcher {
  readonly #host: FeatureHost;
  #watching: Promise<void> | undefined;
  #scanning: Promise<void> | undefined;

  constructor(host: FeatureHost) {
    this.#host = host;
  }

  /** Subscribes to the engine's events, unless the previous subscription still works. */
  ensureWatching(): void {
    this.#watching ??= this.#watch()
      .catch((error: unknown) => this.#logFailure("failed to watch the containers of Docker Compose", error))
      .finally(() => {
        this.#watching = undefined;
      });
  }

  /** Finds the starts that no subscription has seen, for example while skeind was down. */
  scan(): void {
    this.#scanning ??= this.#checkRunning()
      .catch((error: unknown) => this.#logFailure("failed to check the containers of Docker Compose", error))
      .finally(() => {
        this.#scanning = undefined;
      });
  }

  async idle(): Promise<void> {
    await Promise.all([this.#watching, this.#scanning]);
  }

  /** Covers only projects that a stack has taken over, because another container may have started before the task. */
  async #checkRunning(): Promise<void> {
    const isReplacing = ({ context: { item, container } }: TaskRecord): boolean =>
      item?.composeProject !== undefined && container?.state === "running";
    if (![...this.#host.listTasks()].some(isReplacing)) return;
    for (const { id, labels } of await this.#host.engine.listRunning())
      if (labels[composeLabel.oneOff] === "False")
        await this.#check(
          { containerId: id, labels },
          (task) => isReplacing(task) && task.context.item?.composeProject === labels[composeLabel.project],
        );
  }

  async #watch(): Promise<void> {
    const { engine, signal } = this.#host;
    const checks = new Set<Promise<unknown>>();
    try {
      for await (const event of await engine.events(composeLabel.oneOff, signal)) {
        if (event.action !== "start" || event.labels[composeLabel.oneOff] !== "False") continue;
        // Compose starts several containers at once, and none may wait for the kill of another.
        const check: Promise<unknown> = this.#check(event, mayBeWriting)
          .catch((error: unknown) => this.#logFailure("failed to check a container of Docker Compose", error))
          .finally(() => checks.delete(check));
        checks.add(check);
      }
    } finally {
      await Promise.all(checks);
    }
  }

  async #check(
    { containerId, labels }: Pick<ContainerEvent, "containerId" | "labels">,
    isWriter: (task: TaskRecord) => boolean,
  ): Promise<void> {
    const { engine } = this.#host;
    if (label.taskId in labels) return;
    const key = toServiceKey(labels[composeLabel.service] ?? "");
    for (const task of [...this.#host.listTasks()]) {
      const { item, container } = task.context;
      if (item === undefined || container === undefined) continue;
      if (item.serviceName !== `${item.serviceLabels[stackLabel]}_${key}`) continue;
      const data = isWriter(task) ? await findSharedData(engine, item, container.id, containerId) : undefined;
      if (data !== undefined) return await this.#kill(containerId, item, data);
    }
  }

  async #kill(containerId: string, task: TaskItem, data: string): Promise<void> {
    const { engine, log } = this.#host;
    // A database that shuts down cleanly writes its outdated state.
    await engine.signal(containerId, "SIGKILL");
    const isKilled = ({ id }: ComposeContainer): boolean => id === containerId;
    const project = (await engine.compose.listProjects()).find(({ containers }) => containers.some(isKilled));
    const killed = project?.containers.find(isKilled);
    log("warn", "killed a container of Docker Compose, because a task writes to the same data", {
      container: killed?.name ?? containerId,
      service: task.serviceName,
      data,
      fix: `disable the job that runs "docker compose up", remove the stack first, or set the label ${volumeSharingLabel}=on if both may write`,
    });
    if (project === undefined || killed === undefined) return;
    // After a reboot, the container would start first, and the task would wait for it.
    await engine.compose.setRestartPolicy(containerId, toDormantPolicy({ ...killed, isRunning: true }));
    // Only the end of a takeover lifts the block.
    if (task.composeProject === project.name)
      await engine.compose.blockStart(containerId, task.serviceLabels[stackLabel] ?? "");
  }

  #logFailure(message: string, error: unknown): void {
    if (!this.#host.signal.aborted && !isEngineError(error, "away") && !isEngineError(error, "absent"))
      this.#host.log("warn", message, { reason: getErrorMessage(error) });
  }
}

/**
 * A task that is starting may already have checked for other writers. After a reboot, its container stays "exited" until
 * the engine has finished the start.
 */
function mayBeWriting({ context: { item, container }, abortController }: TaskRecord): boolean {
  const isStarting = container?.state === "created" || abortController !== undefined;
  return container?.state === "running" || (isStarting && item?.desiredState === "running");
}
