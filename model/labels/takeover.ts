/**
 * Network label that `skein takeover` sets to the ID of the Docker Swarm network with the same name. Both networks exist
 * until the takeover is finished, so Skein's network gets a different name on the engines.
 */
export const takeoverLabel = "skein.takeover";
