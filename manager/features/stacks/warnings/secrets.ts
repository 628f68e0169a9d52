import type { ConfiguredService } from "../../../../model/service/service.ts";
import { groupVersions } from "../../../../model/stack/file-versions.ts";
import { isSameContent } from "../../../control/secret-config.ts";
import { listFileUses } from "../control/files.ts";
import type { Transition } from "./transition.ts";

export interface RevertedSecret {
  /** The version that the services use before the revision. */
  readonly name: string;
  readonly warning: string;
}

/** Warns if content comes back that a rotation has replaced, because that content may be leaked or revoked. */
export function listRevertedSecrets({ after: view, changed }: Transition): readonly RevertedSecret[] {
  const before = listSecretNames(changed.flatMap((service) => service.before ?? []));
  const after = listSecretNames(changed.flatMap((service) => service.after ?? []));
  if (after.size === 0) return [];
  return [...groupVersions([...view.all("secret")])].flatMap(([baseName, versions]) => {
    const [used, next] = [before, after].map((names) => versions.findLast(({ spec }) => names.has(spec.Name)));
    if (used === undefined || next === undefined || isSameContent(used.spec, next.spec)) return [];
    const older = versions.slice(0, versions.indexOf(used)).find(({ spec }) => isSameContent(spec, next.spec));
    if (older === undefined) return [];
    const warning =
      `the revision replaces secret ${used.spec.Name} with the older content of ${older.spec.Name}: to keep the rotation, deploy a file that reads the new content, or that defines the secret as { external: true, name: ${used.spec.Name} }. ` +
      `After a rollback, run: skein secret rotate --resume ${baseName}`;
    return [{ name: used.spec.Name, warning }];
  });
}

export function listSecretNames(services: readonly ConfiguredService[]): ReadonlySet<string> {
  const uses = services.flatMap(({ spec }) => listFileUses(spec));
  return new Set(uses.flatMap(({ kind, name }) => (kind === "secret" ? [name] : [])));
}
