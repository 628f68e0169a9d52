/** Config label: the config is a file that a deploy has uploaded for a bind mount. The value is its path in the project. */
export const uploadLabel = "skein.upload-of";

/** Service label: the comma-separated keys of the services in `depends_on`. The name is Docker Compose's. */
export const dependsOnLabel = "com.docker.compose.depends_on";

/**
 * Service label: the `container_name`, which is a DNS alias on the networks of the service's stack. An alias in the task
 * template would restart the services that `docker stack deploy` has created.
 */
export const containerNameLabel = "compose.container-name";

/** Service and container label: a digest of the project files that the service mounts from its node. */
export const mountedFilesLabel = "compose.mounted-files";

/** Service label: the names and states of the variables that the compose file uses for the service. It has no values. */
export const variablesLabel = "compose.variables";

/** The labels that a deploy may add to a service from `docker stack deploy`, although its compose file is unchanged. */
export const recordedLabels: readonly string[] = [
  dependsOnLabel,
  containerNameLabel,
  mountedFilesLabel,
  variablesLabel,
];

export function isContainerName(name: string): boolean {
  return /^[a-z0-9][\w.-]{0,252}$/i.test(name);
}
