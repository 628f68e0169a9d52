import type { ServiceSpec } from "../../../../model/service/spec.ts";
import { groupVersions } from "../../../../model/stack/file-versions.ts";
import { isSameContent } from "../../../control/secret-config.ts";
import type { Draft } from "../../../store/draft.ts";
import { findStackService } from "../history.ts";
import { listFileUses } from "./files.ts";

/** Warns if a deploy brings back content that a rotation has replaced, because that content may be leaked or revoked. */
export function listRevertedSecrets(objects: Draft, stack: string, specs: readonly ServiceSpec[]): readonly string[] {
  const listNames = (all: readonly ServiceSpec[]): ReadonlySet<string> =>
    new Set(all.flatMap(listFileUses).flatMap(({ kind, name }) => (kind === "secret" ? [name] : [])));
  const before = listNames(specs.flatMap(({ Name }) => findStackService(objects, stack, Name)?.spec ?? []));
  const after = listNames(specs);
  return [...groupVersions([...objects.all("secret")]).values()].flatMap((versions) => {
    const [used, next] = [before, after].map((names) => versions.findLast(({ spec }) => names.has(spec.Name)));
    if (used === undefined || next === undefined || isSameContent(used.spec, next.spec)) return [];
    const older = versions.slice(0, versions.indexOf(used)).find(({ spec }) => isSameContent(spec, next.spec));
    if (older === undefined) return [];
    const fix =
      older === next ? `set the secret's "name" to ${used.spec.Name}` : "update the content that the file reads";
    return [
      `the deploy replaces secret ${used.spec.Name} with the older content of ${older.spec.Name}: to keep the rotation, ${fix}`,
    ];
  });
}
