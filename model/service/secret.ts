import type { Labels, Meta } from "../cluster/meta.ts";
import type { ConfigId, SecretId } from "../shared/id.ts";

export interface Secret {
  readonly id: SecretId;
  readonly meta: Meta;
  readonly spec: SecretOrConfigSpec;
}

/** A secret that a user has removed. The ID is the secret's, and `meta.createdAt` is the time of the removal. */
export type RemovedSecret = Secret;

export interface Config {
  readonly id: ConfigId;
  readonly meta: Meta;
  readonly spec: SecretOrConfigSpec;
}

/**
 * Uses Docker's field names. `Data` is standard base64. Managers send a secret's data only to the nodes that need it.
 */
export interface SecretOrConfigSpec {
  readonly Name: string;
  readonly Labels: Labels;
  readonly Data?: string;
  readonly Driver?: { readonly Name: string; readonly Options?: Labels };
  readonly Templating?: { readonly Name: string; readonly Options?: Labels };
}
