import { getRepository } from "../service/registry-auth.ts";
import type { Mount, ServiceSpec } from "../service/spec.ts";

type ServerSpec = Pick<ServiceSpec, "Name" | "TaskTemplate">;

export function getPostgresDirectory({ TaskTemplate }: ServerSpec): string | undefined {
  return TaskTemplate.ContainerSpec.Env?.find((variable) => variable.startsWith("PGDATA="));
}

/** Recognizes the data directories of the official and the Bitnami images. */
export function isDatabaseDirectory(spec: ServerSpec, { Target = "" }: Pick<Mount, "Target">): boolean {
  const path = Target.replace(/\/*$/, "/");
  if (`${getPostgresDirectory(spec)}/`.startsWith(`PGDATA=${path}`)) return true;
  if (/^\/(var\/lib|bitnami)\/(postgresql|mysql|mariadb|mongodb|redis|valkey)\//.test(path)) return true;
  return /^\/data\/(db\/)?$/.test(path) && /^(redis|valkey|mongo)$/.test(getImageName(spec));
}

/** Ignores the tag, the registry and the service's name, which is part of the name of an image that a deploy builds. */
export function getImageName({ Name, TaskTemplate }: ServerSpec): string {
  const name = getRepository(TaskTemplate.ContainerSpec.Image).split("/").at(-1) ?? "";
  return name.replaceAll("-", "_") === Name.toLowerCase().replaceAll("-", "_") ? "" : name;
}
