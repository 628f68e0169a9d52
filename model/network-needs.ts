import { needsEncryption, whyCannotEncrypt } from "./encryption.ts";
import type { Node } from "./node.ts";
import type { TaskSpec } from "./service-spec.ts";
import type { View } from "./view.ts";

interface Need {
  concerns(spec: TaskSpec, view: View): boolean;
  /** What `service explain` says of a node that lacks it; undefined for a node that has it. */
  lack(node: Node): string | undefined;
}

/** What networks may need of a node, and not every node has. */
const needs = {
  encryption: {
    concerns: needsEncryption,
    lack(node) {
      const problem = whyCannotEncrypt(node);
      return problem && `cannot encrypt: ${problem}`;
    },
  },
} as const satisfies Record<string, Need>;

export type NetworkNeed = keyof typeof needs;
const names = Object.keys(needs) as readonly NetworkNeed[]; // The object's own keys.

export function networkNeedsOf(spec: TaskSpec, view: View): readonly NetworkNeed[] {
  return names.filter((name) => needs[name].concerns(spec, view));
}

/** A sentence for each of the needs that the node does not meet. */
export function unmetNeeds(wanted: readonly NetworkNeed[], node: Node): readonly string[] {
  return wanted.flatMap((name) => needs[name].lack(node) ?? []);
}
