import { getMode } from "./service.ts";
import type { ServiceSpec } from "./spec.ts";
import { isSame } from "./spec-equality.ts";

/** Summarizes the differences between two specs, such as "image web:1 → web:2", "env TOKEN" or "ports". */
export function describeChanges(before: ServiceSpec, after: ServiceSpec): readonly string[] {
  const [old, updated] = [before.TaskTemplate, after.TaskTemplate];
  const { Image: oldImage, Env: oldEnv = [], ...oldContainer } = old.ContainerSpec;
  const { Image: image, Env: env = [], ...container } = updated.ContainerSpec;
  const variables = findChangedEnvNames(oldEnv, env);
  return [
    ...(oldImage === image ? [] : [`image ${oldImage} → ${image}`]),
    ...(variables.length === 0 ? [] : [`env ${variables.join(" ")}`]),
    ...describeModeChange(before, after),
    ...findChangedFields(oldContainer, container),
    ...findChangedFields({ ...old, ContainerSpec: undefined }, { ...updated, ContainerSpec: undefined }),
    ...findChangedFields(withoutTaskTemplateAndMode(before), withoutTaskTemplateAndMode(after)).map(
      (name) => serviceDisplayNames[name] ?? name,
    ),
  ];
}

/** Returns the names of the changed environment variables. Values are omitted because they may be secret. */
function findChangedEnvNames(before: readonly string[], after: readonly string[]): readonly string[] {
  const [old, updated] = [new Set(before), new Set(after)];
  const changedEntries = [...old, ...updated].filter((line) => old.has(line) !== updated.has(line));
  return [...new Set(changedEntries.map((line) => line.split("=")[0] ?? line))].sort();
}

function describeModeChange(before: ServiceSpec, after: ServiceSpec): readonly string[] {
  if (isSame(before.Mode, after.Mode)) return [];
  const [old, updated] = [getMode(before.Mode), getMode(after.Mode)];
  if (old.kind !== "replicated" || updated.kind !== "replicated") return ["mode"];
  return old.replicas === updated.replicas ? [] : [`replicas ${old.replicas} → ${updated.replicas}`];
}

/** Returns readable names for the top-level fields that differ, such as "stop grace period" for StopGracePeriod. */
export function findChangedFields(before: object, after: object): readonly string[] {
  const [old, updated] = [new Map(Object.entries(before)), new Map(Object.entries(after))];
  const names = [...new Set([...old.keys(), ...updated.keys()])].filter(
    (name) => !isSame(old.get(name), updated.get(name)),
  );
  return names.map((name) => displayNames[name] ?? splitCamelCase(name)).sort();
}

function withoutTaskTemplateAndMode(spec: ServiceSpec): object {
  return { ...spec, TaskTemplate: undefined, Mode: undefined };
}

/** Display names for fields whose API name would be misleading. */
const displayNames: Readonly<Record<string, string>> = {
  Labels: "container labels",
  EndpointSpec: "ports",
  DNSConfig: "dns",
  TTY: "tty",
  ForceUpdate: "restart",
};
const serviceDisplayNames: Readonly<Record<string, string>> = { "container labels": "labels" };

/** Converts "StopGracePeriod" to "stop grace period". */
function splitCamelCase(name: string): string {
  return name.replace(/(?<=[a-z])(?=[A-Z])/g, " ").toLowerCase();
}
