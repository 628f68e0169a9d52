import { stackLabel } from "../labels/affinity.ts";
import type { ServiceSpec } from "./spec.ts";

/** The facts about a service's compose file that its spec does not contain. */
export interface ComposeOrigin {
  /** The labels that came from parts of the file that `docker stack deploy` ignores, such as `x-skein`. */
  readonly extensionLabels: readonly string[];
  /** The DNS names in this file and in earlier files. They are reserved for the stack even if no service has them. */
  readonly names?: readonly string[];
}

/**
 * The docker and skein CLIs set this label only on services from compose files. It holds the image as written in the
 * file.
 */
export const imageLabel = "com.docker.stack.image";

/**
 * Whether `stack deploy` has sent the spec. A compose file uses network names, whereas a spec that was read from the API
 * contains IDs.
 */
export function isComposeSpec(
  { Labels, TaskTemplate: { Networks = [] } }: ServiceSpec,
  isNetworkId: (target: string) => boolean,
): boolean {
  if (Labels[stackLabel] === undefined || Labels[imageLabel] === undefined) return false;
  return Networks.length > 0 && !Networks.some(({ Target }) => isNetworkId(Target));
}
