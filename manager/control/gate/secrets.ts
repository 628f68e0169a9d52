import { type Loss, toLossName } from "../../../model/cluster/loss.ts";
import { listSecretNames } from "../../../model/service/kept-settings.ts";
import type { Secret } from "../../../model/service/secret.ts";
import { getVersionNumber, groupVersions, rotatedLabel } from "../../../model/stack/file-versions.ts";
import { isSameContent } from "../secret-config.ts";
import type { Transition } from "./transition.ts";

/**
 * Lists the secrets that get content back which a rotation has replaced. That content may be leaked or revoked. Also
 * lists the secrets that become blank, as after `echo "$UNSET" > FILE`.
 */
export function listRevertedSecrets({ after: view, changed }: Transition): readonly Loss[] {
  let families: ReadonlyMap<string, readonly Secret[]> | undefined;
  return changed.flatMap(({ name, before, after }) => {
    if (before === undefined || after === undefined) return [];
    const [old, updated] = [new Set(listSecretNames(before.spec)), new Set(listSecretNames(after.spec))];
    const dropped = [...old].filter((secret) => !updated.has(secret));
    if (dropped.length === 0 || updated.size === 0) return [];
    families ??= indexFamilies([...view.all("secret")]);
    return [...new Set(dropped.map((secret) => families?.get(secret) ?? []))].flatMap((versions): readonly Loss[] => {
      const [used, next] = [old, updated].map((names) => versions.findLast(({ spec }) => names.has(spec.Name)));
      if (used === undefined || next === undefined || isSameContent(used.spec, next.spec)) return [];
      if (isBlank(used)) return [];
      if (isBlank(next)) {
        const Message = `service ${name} replaces secret ${used.spec.Name} with blank content: check the variable or the command that writes the secret's file`;
        return [{ Kind: "variable", Name: toLossName("variable", used.spec.Name), Service: name, Message }];
      }
      const older = versions.slice(0, versions.indexOf(used)).find(({ spec }) => isSameContent(spec, next.spec));
      const mayBeOlder = isRotated(used) && !isRotated(next) && isDeployedVersionRemoved(used, versions);
      if (older === undefined && !mayBeOlder) return [];
      const content =
        older === undefined
          ? "content that may be from before its rotation"
          : `the older content of ${older.spec.Name}`;
      const Message = `service ${name} replaces secret ${used.spec.Name} with ${content}: to keep the rotation, deploy a file that reads the new content, or that defines the secret as { external: true, name: ${used.spec.Name} }`;
      return [{ Kind: "secret", Name: toLossName("secret", used.spec.Name), Service: name, Message }];
    });
  });
}

function isBlank({ spec: { Data } }: Secret): boolean {
  return Data !== undefined && Data !== "" && /^\s*$/.test(atob(Data));
}

function isRotated({ spec }: Secret): boolean {
  return spec.Labels[rotatedLabel] === "true";
}

/** Whether a user has removed a version that the rotations since the last deploy have replaced, such as a leaked password. */
function isDeployedVersionRemoved(used: Secret, versions: readonly Secret[]): boolean {
  const number = getVersionNumber(used.spec);
  const previous = versions.find(({ spec }) => getVersionNumber(spec) === number - 1);
  return previous === undefined ? number > 1 : isRotated(previous) && isDeployedVersionRemoved(previous, versions);
}

/** Maps the name of each secret to all versions of that secret, oldest first. */
function indexFamilies(secrets: readonly Secret[]): ReadonlyMap<string, readonly Secret[]> {
  const families = [...groupVersions(secrets).values()];
  return new Map(families.flatMap((versions) => versions.map(({ spec }) => [spec.Name, versions] as const)));
}
