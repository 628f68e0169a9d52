/**
 * Network label that `skein takeover` sets to the ID of the Docker Swarm network with the same name. Both networks
 * exist until the takeover is finished, so Skein's network is created under a different name on each Docker Engine.
 */
export const takeoverLabel = "skein.takeover";

/** The service label that marks a spec as temporary while the service is switched to the other orchestrator. */
export const switchLabel = "skein-takeover";
