import type { Permissions } from "../../../model/cluster/access.ts";
import type { Command } from "../../../model/cluster/command.ts";
import { getOwner, ownerLabel } from "../../../model/cluster/nested-stacks.ts";
import type { View } from "../../../model/cluster/view.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";

/** Whether the name begins with the stack's name and a separator. */
export function hasStackPrefix(name: string, stack: string): boolean {
  return name === stack || (name.startsWith(stack) && "-_.".includes(name.charAt(stack.length)));
}

/**
 * Finds the stack whose name is a prefix of the object name. Only the caller's stacks are considered. If several stacks
 * match, returns the longest stack name.
 */
export function findStackByPrefix({ stacks = [] }: Permissions, name: string): string | undefined {
  return stacks.filter((stack) => hasStackPrefix(name, stack)).sort((left, right) => right.length - left.length)[0];
}

/**
 * Adds the `skein.stack` label to a secret or config that has no stack label. Applies only if the caller is limited to
 * certain stacks.
 */
export function withOwnerLabel(permissions: Permissions, command: Command): Command {
  switch (command.kind) {
    case "createSecret":
    case "createConfig":
    case "updateSecret":
    case "updateConfig": {
      const { Name, Labels } = command.spec;
      const stack = getOwner(Labels) === "" ? findStackByPrefix(permissions, Name) : undefined;
      return stack === undefined
        ? command
        : { ...command, spec: { ...command.spec, Labels: { ...Labels, [ownerLabel]: stack } } };
    }
    default:
      return command;
  }
}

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

/**
 * Whether `name` has this stack's prefix (see `hasStackPrefix`), and does not also have the prefix of a stack with a
 * longer name. Of `stacks`, only the stacks that are nested in `stack` matter.
 */
export function isNamedAfter(stack: string, name: string, stacks: ReadonlySet<string>): boolean {
  if (stack === "" || !hasStackPrefix(name, stack)) return false;
  for (const other of stacks) {
    if (other.length > stack.length && other.startsWith(stack) && hasStackPrefix(name, other)) return false;
  }
  return true;
}
