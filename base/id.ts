/** The id of one object of kind `Kind`. The compiler refuses a task id where a node id is expected. */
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

/** Brands a string that is known to be an id of that kind, for example one that was read from a row, a label or a route parameter. */
export function asId<Kind extends string>(text: string): Id<Kind> {
  return text as Id<Kind>; // The only place where a string becomes an id.
}

export const idLength = 25;
const alphabet = "0123456789abcdefghijklmnopqrstuvwxyz";

/**
 * Makes an id of 25 characters [0-9a-z], like Swarm's, from 25 random bytes. The remainder favours some characters slightly, which is
 * harmless: nothing relies on ids being hard to guess.
 */
export function idFrom<Kind extends string>(random: Uint8Array): Id<Kind> {
  let text = "";
  for (let position = 0; position < idLength; position += 1) text += alphabet[(random[position] ?? 0) % 36];
  return asId<Kind>(text);
}
