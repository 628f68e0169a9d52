/**
 * The swarm label that holds the cluster's display name. A label is needed because Docker requires the name in the
 * swarm spec to be "default".
 */
export const clusterNameLabel = "skein.name";

const maxNameLength = 63;

/** Returns the reason why the name is invalid, or undefined if it is valid. */
export function findClusterNameError(name: string): string | undefined {
  if (name.length > maxNameLength) return `the name must be at most ${maxNameLength} characters long`;
  return /\p{Cc}/u.test(name) ? "the name must not contain control characters" : undefined;
}
