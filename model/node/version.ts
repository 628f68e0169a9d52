import { describeTooOld, isTooOld, unreportedVersion } from "../../base/supported-versions.ts";
import { type NodeDescription, versionLabel } from "./node.ts";

/** Returns the upgrade path if the node's version is too old for this cluster. */
export function findVersionProblem(subject: string, { engineLabels }: NodeDescription): string | undefined {
  const version = engineLabels?.[versionLabel] ?? unreportedVersion;
  return isTooOld(version) ? describeTooOld(subject, version) : undefined;
}
