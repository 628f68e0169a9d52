import { listRouteReferences } from "../http/claims.ts";
import { getServiceSettings } from "../labels/settings.ts";
import type { ServiceSpec } from "./spec.ts";

/** Returns the names of the secrets or configs that the service's tasks mount, or that its routes use. */
export function listUsedFiles(spec: ServiceSpec, kind: "secret" | "config"): ReadonlySet<string> {
  const { Secrets = [], Configs = [] } = spec.TaskTemplate.ContainerSpec;
  const references = listRouteReferences(getServiceSettings(spec).routes).filter((each) => each.kind === kind);
  return new Set([
    ...(kind === "secret" ? Secrets.map(({ SecretName }) => SecretName) : Configs.map(({ ConfigName }) => ConfigName)),
    ...references.map(({ name }) => name),
  ]);
}
