import type { Permissions } from "../../../model/cluster/access.ts";

/**
 * Returns the author of a change as this caller may see it. A container that calls the API is identified by its
 * service, which may belong to another stack.
 */
export function getVisibleAuthor({ stacks }: Permissions, by: string): string {
  const [, service] = /^service (.+)$/.exec(by) ?? [];
  const isOwn =
    service === undefined || stacks === undefined || stacks.some((stack) => service.startsWith(`${stack}_`));
  return isOwn ? by : "a service of another stack";
}
