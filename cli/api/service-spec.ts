import type { Labels } from "../../model/cluster/meta.ts";
import type * as stored from "../../model/service/spec.ts";

/*
 * Service spec types for requests. They differ from the stored types in two ways: enum fields accept any string,
 * because the managers validate them, and fields that the managers default are optional. Updates copy the existing
 * spec, so unknown fields are preserved.
 */

/** Fields that the managers default. */
type FilledIn = "Protocol" | "TargetPort" | "PublishMode" | "Runtime";

/** The request form of a model type. */
export type Sent<Value> = Value extends string
  ? string
  : Value extends readonly (infer Item)[]
    ? readonly Sent<Item>[]
    : Value extends object
      ? { readonly [Key in keyof Value as Exclude<Key, FilledIn>]: Sent<Value[Key]> } & {
          readonly [Key in keyof Value as Extract<Key, FilledIn>]?: Sent<Value[Key]>;
        }
      : Value;

export type ServiceSpec = Sent<stored.ServiceSpec>;
/** A service create request. The daemon generates a name if none is given. */
export type NewServiceSpec = Omit<ServiceSpec, "Name"> & Partial<Pick<ServiceSpec, "Name">>;
export type ServiceMode = Sent<stored.ServiceMode>;
export type UpdateConfig = Sent<stored.UpdateConfig>;
export type PortConfig = Sent<stored.PortConfig>;
export type TaskSpec = Sent<stored.TaskSpec>;
export type Resources = Sent<stored.Resources>;
export type GenericResource = Sent<stored.GenericResource>;
export type RestartPolicy = Sent<stored.RestartPolicy>;
export type Placement = Sent<stored.Placement>;
export type NetworkAttachment = Sent<stored.NetworkAttachmentConfig>;
export type ContainerSpec = Sent<stored.ContainerSpec>;
type Privileges = Sent<stored.Privileges>;
export type CredentialSpec = NonNullable<Privileges["CredentialSpec"]>;
export type SecretReference = Sent<stored.SecretReference>;
export type ConfigReference = Sent<stored.ConfigReference>;
export type Healthcheck = Sent<stored.Healthcheck>;
/** ImageOptions is not in the model, because managers reject it with an explicit error. */
export type Mount = Sent<stored.Mount> & { readonly ImageOptions?: { readonly Subpath?: string } };

/** Fills in the credential spec fields that the docker CLI always sends. */
export function wholeCredentialSpec(given: CredentialSpec): CredentialSpec {
  return { Config: given.Config ?? "", File: given.File ?? "", Registry: given.Registry ?? "" };
}

type Loose<Shape> = { readonly [Key in keyof Shape]: Shape[Key] | undefined };

/** Drops the values that the docker CLI omits: undefined, "", 0, false and empty arrays. Empty objects are kept. */
export function omitEmpty<Shape extends object>(fields: Loose<Shape>): Shape {
  const kept = Object.entries(fields).filter(([, value]) => {
    if (value === undefined || value === "" || value === 0 || value === false) return false;
    return !Array.isArray(value) || value.length > 0;
  });
  return Object.fromEntries(kept) as Shape; // Only optional fields can be empty here.
}

/** Returns undefined for an empty map, which would otherwise be sent as {}. */
export function someLabels(labels: Labels | undefined): Labels | undefined {
  return labels === undefined || Object.keys(labels).length === 0 ? undefined : labels;
}
