import type { Task } from "./task.ts";

/** Docker's prefix for the error of a failed start. Workers of every version report it, so it must not change. */
const startErrorPrefix = "starting container failed: ";

/** Whether the node failed to create or to start the task's container. The application itself has then never run. */
export function isStartFailure({ status: { state, error = "" } }: Pick<Task, "status">): boolean {
  return state === "rejected" || (state === "failed" && error.startsWith(startErrorPrefix));
}

/** Errors that name a part of the spec. A healthy node can lack an image, a path, a device, a plugin or a free port. */
const specErrors =
  /container init|exec: |\b(mounting|bind|mount source|shared( or slave)? mount|volume|ports?|address(es)?|user|group|device driver|custom device|CDI|sysctl|rlimits?|memory limit|logging|apparmor|hook|plugin|network \S+ not found)\b/i;

/** Most rejections concern the image or a mount, so only these errors point to the node. */
const creationErrors = /read-only file system|input\/output error|data plane on this node/i;

/**
 * Whether the error of a failed start points to the node instead of the task's spec. The engine has no error codes for
 * these causes, and derives even the exit code from the text.
 */
export function isNodeFault(task: Pick<Task, "status">): boolean {
  const { state, error = "" } = task.status;
  return isStartFailure(task) && !specErrors.test(error) && (state === "failed" || creationErrors.test(error));
}

/** The limit for a start that hangs, and the error of the task. */
export const startTimeout = { ms: 60_000, message: "the container runtime did not respond for 60 seconds" } as const;
