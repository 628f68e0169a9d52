import { stackLabel } from "../../../model/labels/affinity.ts";
import { type ComposeContainer, toDormantPolicy } from "../../../model/stack/compose-takeover.ts";
import type { TaskItem } from "../../../model/task/assignment.ts";
import type { ComposeEngine } from "../../engine/engine.ts";

/**
 * Stops the containers of the Compose service that the task has replaced. They run again if a systemd unit calls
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
  }
}
