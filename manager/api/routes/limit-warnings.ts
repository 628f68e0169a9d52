import { describeDisabledControllers } from "../../../model/service/unsupported-limits.ts";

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
