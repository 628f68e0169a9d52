/** The ID of an object of kind `Kind`. The brand makes it a compile error to pass a task ID as a node ID. */
export type Id<Kind extends string> = string & { readonly __kind: Kind };

export type ClusterId = Id<"cluster">;
export type NodeId = Id<"node">;
export type ServiceId = Id<"service">;
export type TaskId = Id<"task">;
export type NetworkId = Id<"network">;
export type SecretId = Id<"secret">;
export type ConfigId = Id<"config">;
export type GrantId = Id<"grant">;
export type AlertId = Id<"alert">;

/**
 * Casts a string to an ID of this kind, without validation. Use it for known IDs, such as a value from a stored object,
 * a label or a route parameter.
 */
export function asId<Kind extends string>(text: string): Id<Kind> {
  return text as Id<Kind>; // This is the only cast from a string to an ID.
}

export const idLength = 25;
const alphabet = "0123456789abcdefghijklmnopqrstuvwxyz";

/**
 * Creates a Swarm-style ID of 25 characters [0-9a-z] from 25 random bytes. The modulo operation makes some characters
 * slightly more likely. This is harmless, because IDs do not need to be hard to guess.
 */
export function idFromBytes<Kind extends string>(random: Uint8Array): Id<Kind> {
  let text = "";
  for (let position = 0; position < idLength; position += 1) text += alphabet[(random[position] ?? 0) % 36];
  return asId<Kind>(text);
}
