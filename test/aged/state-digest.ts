import { createHash } from "node:crypto";
import type { View } from "../../model/cluster/view.ts";

/**
 * Returns one line per user-created object, with a digest of its content. Statuses are omitted, because they change as
 * nodes join and leave.
 */
export function digestState(view: View): readonly string[] {
  const { id, spec, rootCa, joinTokens, meshPool } = view.cluster() ?? {};
  const lines = [formatDigestLine("cluster", { id, spec, rootCa, joinTokens, meshPool })];
  for (const row of view.networks()) lines.push(formatDigestLine(`network ${row.spec.Name}`, row));
  for (const row of view.secrets()) lines.push(formatDigestLine(`secret ${row.spec.Name}`, row));
  for (const row of view.configs()) lines.push(formatDigestLine(`config ${row.spec.Name}`, row));
  for (const service of view.services()) {
    lines.push(formatDigestLine(`service ${service.spec.Name}`, service));
    const tasks = [...view.tasksOfService(service.id)].toSorted((left, right) => (left.id < right.id ? -1 : 1));
    lines.push(
      formatDigestLine(
        `tasks of ${service.spec.Name}`,
        tasks.map(({ meta: _, status: __, ...task }) => task),
      ),
    );
  }
  return lines.sort();
}

function formatDigestLine(name: string, content: unknown): string {
  return `${name} ${createHash("sha256").update(JSON.stringify(content, sortKeys)).digest("hex").slice(0, 16)}`;
}

function sortKeys(_key: string, value: unknown): unknown {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([left], [right]) => (left < right ? -1 : 1)));
}
