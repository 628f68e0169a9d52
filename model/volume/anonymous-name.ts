import type { Task } from "../task/task.ts";

/**
 * Returns the name of a new anonymous volume, such as "blog_web.1.var-www-html.9f2c01ab". Every task of the slot derives
 * the same name, so a lost report cannot lose the volume. A service that is removed and created again starts afresh.
 */
export function getAnonymousVolumeName(
  { serviceId, serviceName, slot }: Pick<Task, "serviceId" | "serviceName" | "slot">,
  target: string,
): string {
  const path = target.replace(/[^a-zA-Z0-9]+/g, "-").slice(1, 60);
  // FNV-1a keeps apart the paths that look alike in a name.
  const hash = [...new TextEncoder().encode(`${serviceId}${target}`)].reduce(
    (sum, byte) => Math.imul(sum ^ byte, 0x01000193) >>> 0,
    0x811c9dc5,
  );
  return `${serviceName}.${slot}.${path}.${hash.toString(16).padStart(8, "0")}`;
}
