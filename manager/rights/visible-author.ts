import type { Permissions } from "../../model/cluster/access.ts";

/**
 * Who made a change, for somebody with these rights. A container that calls the API is known by its service, which may
 * belong to another stack.
 */
export function visibleAuthor({ stacks }: Permissions, by: string): string {
  const [, service] = /^service (.+)$/.exec(by) ?? [];
  const isOwn =
    service === undefined || stacks === undefined || stacks.some((stack) => service.startsWith(`${stack}_`));
  return isOwn ? by : "a service of another stack";
}
