import type { Labels } from "../../model/cluster/meta.ts";
import type * as stored from "../../model/service/spec.ts";

/*
 * A service's spec as this command sends it. It is the spec of model/service/spec.ts with two liberties: the command
 * hands a user's words on as they are, since the managers say which words they know; and the managers fill in some
 * members that a request lacks. A spec that is read, changed and sent back keeps every other field, because changes are
 * made by copy.
 */

/** Members that the managers fill in. */
type FilledIn = "Protocol" | "TargetPort" | "PublishMode" | "Runtime";

/** A type of the model as a request has it. */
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
/** The request that creates a service. If it has no name, the daemon makes one up. */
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
/** The managers refuse ImageOptions with an error that names it, so their model does not have it. */
export type Mount = Sent<stored.Mount> & { readonly ImageOptions?: { readonly Subpath?: string } };

/** A credential spec with the fields that Docker's client always sends. */
export function wholeCredentialSpec(given: CredentialSpec): CredentialSpec {
  return { Config: given.Config ?? "", File: given.File ?? "", Registry: given.Registry ?? "" };
}

type Loose<Shape> = { readonly [Key in keyof Shape]: Shape[Key] | undefined };

/**
 * The object without the values that Docker's client would not send: undefined, "", 0, false and empty lists. Objects
 * stay, even if they are empty.
 */
export function omitEmpty<Shape extends object>(fields: Loose<Shape>): Shape {
  const kept = Object.entries(fields).filter(([, value]) => {
    if (value === undefined || value === "" || value === 0 || value === false) return false;
    return !Array.isArray(value) || value.length > 0;
  });
  return Object.fromEntries(kept) as Shape; // Only optional members may be empty here.
}

/** The map, or nothing if it has no entry: an empty map would be sent as {}. */
export function someLabels(labels: Labels | undefined): Labels | undefined {
  return labels === undefined || Object.keys(labels).length === 0 ? undefined : labels;
}
