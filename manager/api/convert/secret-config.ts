import type * as answer from "../../../model/api/responses.ts";
import type { Config, Secret } from "../../../model/service/secret.ts";
import { convertMeta } from "./meta.ts";

/** Converts a secret to Docker's API format. The API never returns a secret's data. */
export function convertSecret(secret: Secret): answer.SecretOrConfig {
  const { Data: _, ...spec } = secret.spec;
  return { ...convertMeta(secret.id, secret.meta), Spec: spec };
}

export function convertConfig(config: Config): answer.SecretOrConfig {
  return { ...convertMeta(config.id, config.meta), Spec: config.spec };
}
