import { isEngineError } from "../../../base/docker/error.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { composeLabel } from "../../../model/labels/compose.ts";
import { type ComposeContainer, toDormantPolicy, toServiceKey } from "../../../model/stack/compose-takeover.ts";
import type { TaskItem } from "../../../model/task/assignment.ts";
import type { ComposeEngine, Engine } from "../../engine/engine.ts";

/**
 * Waits for the starts of the replaced containers that are in progress, which can take seconds at boot. The engine lists
 * such a container as stopped, but responds to its inspection only after the start.
 */
export async function awaitReplacedStarts(engine: Engine, task: TaskItem): Promise<void> {
  for (const { id, labels } of await engine.list(composeLabel.configHash)) {
    const name = `${task.serviceLabels[stackLabel]}_${toServiceKey(labels[composeLabel.service] ?? "")}`;
    if (labels[composeLabel.project] !== task.composeProject || name !== task.serviceName) continue;
    await engine.inspect(id).catch((error: unknown) => {
      // A damaged container cannot start, and must not block the task.
      if (!isEngineError(error, "refused")) throw error;
    });
  }
}

/**
 * Stops the containers of the Compose service that the task has replaced. They run if a systemd unit recreates them with
 * `docker compose up` at boot, before the task starts. The task is not running yet, so a clean shutdown is safe.
 */
export async function stopReplacedContainers(
  compose: ComposeEngine,
  { composeProject, serviceName, serviceLabels }: TaskItem,
  writerIds: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const project = (await compose.listProjects()).find(({ name }) => name === composeProject);
  const isReplaced = ({ id, service }: ComposeContainer): boolean =>
    writerIds.includes(id) && serviceName === `${serviceLabels[stackLabel]}_${service}`;
  for (const container of project?.containers.filter(isReplaced) ?? []) {
    await compose.setRestartPolicy(container.id, toDormantPolicy(container));
    await compose.stop(container.id, signal);
    await compose.blockStart(container.id, serviceLabels[stackLabel] ?? "");
  }
}
