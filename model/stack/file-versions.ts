import { stackLabel } from "../labels/affinity.ts";
import type { SecretOrConfigSpec } from "../service/secret.ts";
import type { NamedLabels } from "./spec.ts";

/* Secrets and configs are immutable, so a changed file is stored as a new version: NAME, NAME.2, NAME.3 and so on. */

export const fileKinds = ["secret", "config"] as const;

/** On every version except the first. The value is the name of the first version. */
const versionLabel = "skein.version-of";

/** On a stack's secret or config that a rotation has stored. The value is `true` until a deploy has the same content. */
export const rotatedLabel = "skein.rotated";

/** Whether a rotation has stored this version. Only a deploy can also store versions, and those belong to its stack. */
export function isRotatedVersion(spec: NamedLabels): boolean {
  return rotatedLabel in spec.Labels || (!(stackLabel in spec.Labels) && getVersionNumber(spec) > 1);
}

export function toVersion(spec: SecretOrConfigSpec, Name: string): SecretOrConfigSpec {
  return Name === spec.Name ? spec : { ...spec, Name, Labels: { ...spec.Labels, [versionLabel]: spec.Name } };
}

export function getVersionNumber({ Name, Labels }: NamedLabels): number {
  const first = Labels[versionLabel];
  return (first !== undefined && Number(Name.slice(first.length + 1))) || 1;
}

export function getNextVersionName(first: string, newest: NamedLabels | undefined): string {
  return newest === undefined ? first : `${first}.${getVersionNumber(newest) + 1}`;
}

/** Groups secrets or configs by the name of their first version. Each group is sorted oldest first. */
export function groupVersions<Row extends { readonly spec: NamedLabels }>(
  rows: readonly Row[],
): ReadonlyMap<string, readonly Row[]> {
  const sorted = rows.toSorted((left, right) => getVersionNumber(left.spec) - getVersionNumber(right.spec));
  return Map.groupBy(sorted, ({ spec }) => getFirstVersionName(spec));
}

export function getFirstVersionName({ Name, Labels }: NamedLabels): string {
  const first = Labels[versionLabel];
  return first !== undefined && Name.startsWith(`${first}.`) ? first : Name;
}
