import type { ServiceSpec } from "../../../model/service/spec.ts";
import { describeDisabledControllers, getLimitWarnings } from "../../../model/service/unsupported-limits.ts";
import type { ReadBackend } from "../backend.ts";

/**
 * Adds warnings to a command's result if some nodes cannot enforce the service's resource settings. There is one
 * warning for each affected setting.
 */
export function withLimitWarnings<Result extends { readonly warnings: readonly string[] }>(
  manager: Pick<ReadBackend, "view">,
  spec: ServiceSpec,
  result: Result,
): Result {
  const limitWarnings = getLimitWarnings(spec.TaskTemplate, () => manager.view().nodes());
  return { ...result, warnings: [...result.warnings, ...limitWarnings] };
}

/**
 * Returns a warning and a fix for each cgroup controller that is missing according to the engine's `/info`. The
 * engine's own warnings suggest no fix.
 */
export function getControllerWarnings(info: Readonly<Record<string, unknown>>): readonly string[] {
  const missingControllers = [
    ...(info["MemoryLimit"] === false ? ["memory"] : []),
    ...(info["PidsLimit"] === false ? ["pids"] : []),
  ];
  return describeDisabledControllers(missingControllers).map(({ cause, fix }) => `${cause}; ${fix}`);
}
