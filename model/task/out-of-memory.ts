import type { TaskSpec } from "../service/spec.ts";

const outOfMemoryText = "out of memory";

/** Describes an OOM kill. The text is appended to Docker's "task: non-zero exit (137)" in the task's error. */
export function describeOutOfMemory(spec: TaskSpec | undefined): string {
  if (spec === undefined) return outOfMemoryText;
  const limit = spec.Resources?.Limits?.MemoryBytes ?? 0;
  if (limit === 0) return `${outOfMemoryText} (no memory limit is set)`;
  const [size, unit] = limit % 2 ** 30 === 0 ? [limit / 2 ** 30, "GiB"] : [limit / 2 ** 20, "MiB"];
  // The message does not claim that the task exceeded its limit. If the node runs out of memory, the kernel also kills
  // tasks that are below their limit.
  return `${outOfMemoryText} (memory limit: ${Number(size.toFixed(1))} ${unit})`;
}

export function isOutOfMemoryError(error: string): boolean {
  return error.includes(`): ${outOfMemoryText}`);
}
