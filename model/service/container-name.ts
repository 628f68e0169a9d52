import type { Labels } from "../cluster/meta.ts";
import { stackLabel } from "../labels/affinity.ts";
import { containerNameLabel, isContainerName } from "../labels/stack.ts";

/**
 * Returns the service's `container_name` if the network belongs to the service's stack. On a shared network, staging and
 * production would claim the same name.
 */
export function listContainerAliases(serviceLabels: Labels, networkLabels: Labels | undefined): readonly string[] {
  const { [containerNameLabel]: name = "", [stackLabel]: stack } = serviceLabels;
  return stack !== undefined && networkLabels?.[stackLabel] === stack && isContainerName(name) ? [name] : [];
}
