import type { ServiceSpec } from "../service/spec.ts";

/** Returns a mount's source for a message. The volumes of several slots are written as a shell would expand them: db-{1..3}. */
export function formatVolumeName(source: string, { Name, Mode }: Pick<ServiceSpec, "Name" | "Mode">): string {
  const replicas = Mode.Replicated?.Replicas ?? 1;
  return source.replaceAll(/\{\{-?\s*\.(Service\.Name|Task\.Slot)\s*-?\}\}/g, (template, field) => {
    if (field === "Service.Name") return Name;
    if (Mode.Replicated === undefined) return template;
    return replicas > 1 ? `{1..${replicas}}` : "1";
  });
}
