import type { ServiceSpec } from "../../../model/service/spec.ts";
import { describeDisabledControllers, getLimitWarnings } from "../../../model/service/unsupported-limits.ts";
import type { ReadBackend } from "../backend.ts";

/** Adds a warning to a command's result for each resource setting of the service that some nodes cannot enforce. */
export function withLimitWarnings<Result extends { readonly warnings: readonly string[] }>(
  manager: Pick<ReadBackend, "view">,
  spec: ServiceSpec,
  result: Result,
): Result {
  const added = getLimitWarnings(spec.TaskTemplate, () => manager.view().nodes());
  return { ...result, warnings: [...result.warnings, ...added] };
}

/**
 * Returns warnings with fixes for the cgroup controllers that an engine's `/info` reports as missing. The engine's own
 * warnings suggest no fix.
 */
export function getControllerWarnings(info: Readonly<Record<string, unknown>>): readonly string[] {
  const missing = [
    ...(info["MemoryLimit"] === false ? ["memory"] : []),
    ...(info["PidsLimit"] === false ? ["pids"] : []),
  ];
  return describeDisabledControllers(missing).map(({ cause, fix }) => `${cause}; ${fix}`);
}
