/**
 * Network label that `skein takeover` sets. The value is the ID of the Docker Swarm network with the same name. Both
 * networks exist until the takeover is finished, so each Docker Engine creates Skein's network under a different name.
 * A deploy that takes over a project of Docker Compose sets the label for the same reason, with the project's name.
 */
export const takeoverLabel = "skein.takeover";

/** The service label that marks a spec as temporary while the service is switched to the other orchestrator. */
export const switchLabel = "skein-takeover";

/** Service label: with `true`, the user confirms that a task which has exited is a one-off task, and not a server. */
export const oneOffLabel = `${switchLabel}.one-off`;

/** The service label that records the slots which the takeover has removed. See `model/service/finished-tasks.ts`. */
export const finishedLabel = `${switchLabel}.finished`;
