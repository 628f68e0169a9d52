/** The labels that Docker Compose sets on its containers and volumes. */
export const composeLabel = {
  project: "com.docker.compose.project",
  directory: "com.docker.compose.project.working_dir",
  service: "com.docker.compose.service",
  number: "com.docker.compose.container-number",
  configHash: "com.docker.compose.config-hash",
  /** `True` for a container of `docker compose run`, and otherwise `False`. */
  oneOff: "com.docker.compose.oneoff",
  volume: "com.docker.compose.volume",
} as const;
