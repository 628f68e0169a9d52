import type { View } from "../../../model/cluster/view.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { getOwner, hasStackPrefix } from "./stack-owner.ts";

/** The names of all stacks that have objects. */
export function listStacks(all: View): ReadonlySet<string> {
  const stacks = new Set<string>();
  for (const rows of [all.services(), all.networks()]) {
    for (const { spec } of rows) stacks.add(spec.Labels[stackLabel] ?? "");
  }
  for (const { spec } of [...all.secrets(), ...all.configs()]) stacks.add(getOwner(spec.Labels));
  stacks.delete("");
  return stacks;
}

/** Whether the name has this stack's prefix and does not match another stack's longer prefix. */
export function isNamedAfter(stack: string, name: string, stacks: ReadonlySet<string>): boolean {
  if (stack === "" || !hasStackPrefix(name, stack)) return false;
  for (const other of stacks) {
    if (other.length > stack.length && other.startsWith(stack) && hasStackPrefix(name, other)) return false;
  }
  return true;
}
