import { stackLabel } from "../labels/affinity.ts";
import type { Labels } from "./meta.ts";

/* A stack such as `shop_eu` is nested in the stack `shop`: the names of its objects also have the prefix of `shop`. */

/**
 * The label that assigns a secret or config to a stack, for access control only. Unlike Docker's stack label, this
 * label does not cause `stack rm` or `stack deploy --prune` to remove the object. The label can therefore be used on
 * objects with `external: true`.
 */
export const ownerLabel = "skein.stack";

/** Returns the stack whose deployers may use a secret or config with these labels, or "" if there is no such stack. */
export function getOwner(labels: Labels): string {
  return labels[stackLabel] ?? labels[ownerLabel] ?? "";
}

/** A label can be long, and must not cause a key for each of its characters. */
const keyLengthMax = 64;

/** Ignores case, as the names of the stack's objects do. */
export function toOuterStackKey(stack: string): string {
  return stack.slice(0, keyLengthMax).toLowerCase();
}

/** Returns the keys of all stacks in which this stack can be nested. */
export function listOuterStackKeys(stack = ""): readonly string[] {
  const key = toOuterStackKey(stack);
  const keys = [...key.matchAll(/[-_.]/g)].map(({ index }) => key.slice(0, index));
  return stack.length > keyLengthMax ? [...keys, key] : keys;
}
