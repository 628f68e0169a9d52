/**
 * Network label that `skein takeover` sets to the ID of the Docker Swarm network with the same name. Both networks
 * exist until the takeover is finished, so Skein's network is created under a different name on each Docker Engine.
 */
export const takeoverLabel = "skein.takeover";
