/**
 * Network label that `skein takeover` sets. The value is the ID of the Docker Swarm network with the same name. Both
 * networks exist until the takeover is finished, so each Docker Engine creates Skein's network under a different name.
 */
export const takeoverLabel = "skein.takeover";

/** The service label that marks a spec as temporary while the service is switched to the other orchestrator. */
export const switchLabel = "skein-takeover";
