import type { ContainerSpec, Mount } from "./spec.ts";

/*
 * Fields that require a minimum Docker Engine API version. Older engines silently ignore them, so Skein reports an
 * error instead.
 */

type ContainerFields = Pick<ContainerSpec, "Healthcheck" | "Mounts">;

interface Field {
  readonly name: string;
  readonly minor: number;
  isSet(container: ContainerFields): boolean;
}

const fields: readonly Field[] = [
  { name: "Healthcheck.StartInterval", minor: 44, isSet: ({ Healthcheck }) => (Healthcheck?.StartInterval ?? 0) > 0 },
  defineMountField("VolumeOptions.Subpath", 45, ({ VolumeOptions }) => (VolumeOptions?.Subpath ?? "") !== ""),
  defineMountField("BindOptions.CreateMountpoint", 42, ({ BindOptions }) => BindOptions?.CreateMountpoint === true),
  defineMountField(
    "BindOptions.ReadOnlyForceRecursive",
    44,
    ({ BindOptions }) => BindOptions?.ReadOnlyForceRecursive === true,
  ),
];

function defineMountField(name: string, minor: number, isSet: (mount: Mount) => boolean): Field {
  return { name: `Mounts.${name}`, minor, isSet: ({ Mounts = [] }) => Mounts.some(isSet) };
}

/** Returns an error message if the engine's API version is too old for the container, otherwise undefined. */
export function checkEngineSupport(container: ContainerFields, engineMinor: number): string | undefined {
  const field = fields.find(({ minor, isSet }) => engineMinor < minor && isSet(container));
  return field === undefined ? undefined : formatEngineTooOldMessage(field.name, { minor: field.minor, engineMinor });
}

/** Maps each API minor version to the first Docker Engine release that supports it. */
const engineReleaseByApiMinor: Readonly<Record<number, string>> = {
  ...{ 42: "23", 43: "24", 44: "25", 45: "26", 46: "27", 47: "27.2" },
  ...{ 48: "28", 49: "28.1", 50: "28.2", 52: "29" },
};

/** Formats the error for a feature that needs a newer API version than the node's engine supports. */
export function formatEngineTooOldMessage(
  feature: string,
  { minor, engineMinor }: { readonly minor: number; readonly engineMinor: number },
): string {
  const release = engineReleaseByApiMinor[minor];
  const engine = release === undefined ? "" : ` (Docker Engine ${release})`;
  return `${feature} needs engine API 1.${minor}${engine}; this node's engine supports 1.${engineMinor}`;
}
