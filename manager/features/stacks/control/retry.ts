import type { Instant } from "../../../../base/clock.ts";
import type { Draft } from "../../../store/draft.ts";
import { listServices } from "../history.ts";

/** Keeps the Raft entry small. The remaining tasks wait for their backoff. */
const maxRetriedTasks = 20;

/** A user who deploys again may have fixed a cause outside the compose file, such as a missing directory. */
export function retryFailedTasks(draft: Draft, stack: string, now: Instant): void {
  const delayed = listServices(draft, stack)
    .flatMap(({ id }) => draft.tasksOfService(id))
    .filter(({ desiredState, restart, startAfter = 0 }) => desiredState === "ready" && restart && startAfter > now);
  for (const task of delayed.slice(0, maxRetriedTasks)) draft.put("task", { ...task, startAfter: now });
}
