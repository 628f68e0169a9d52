import { checkEngineSupport } from "../../../model/service/engine-api.ts";
import type { TaskSpec } from "../../../model/service/spec.ts";

/**
 * Checks whether an engine with the given API minor version supports every field of the spec. Returns an error message,
 * or undefined if all fields are supported. The engine itself would silently ignore an unsupported field.
 */
export function findUnsupportedField(spec: TaskSpec, minor: number): string | undefined {
  const container = spec.ContainerSpec;
  if (container.Privileges?.CredentialSpec !== undefined) return "Privileges.CredentialSpec requires a Windows node";
  if (container.Isolation !== undefined && container.Isolation !== "default") {
    return `Isolation "${container.Isolation}" requires a Windows node`;
  }
  const unsupportedMount = container.Mounts?.find(({ Type }) => !["bind", "volume", "tmpfs"].includes(Type));
  if (unsupportedMount !== undefined) return `mounts of type ${unsupportedMount.Type} are not supported`;
  return checkEngineSupport(container, minor);
}

/**
 * Returns an error message if the engine's warnings from creating a container show that it ignored the CPU or swap
 * limit. Ignored memory, PID and swappiness settings are not errors (see model/service/unsupported-limits.ts).
 */
export function findDiscardedLimit({ Resources }: TaskSpec, warnings: readonly string[]): string | undefined {
  const findWarning = (field: string, pattern: RegExp): string | undefined => {
    const warning = warnings.find((candidate) => pattern.test(candidate));
    return warning === undefined ? undefined : `Resources.${field} cannot be enforced: ${warning}`;
  };
  return (
    ((Resources?.Limits?.NanoCPUs ?? 0) === 0 ? undefined : findWarning("Limits.NanoCPUs", /\bCFS\b/)) ??
    (Resources?.SwapBytes === undefined ? undefined : findWarning("SwapBytes", /swap limit/i))
  );
}
