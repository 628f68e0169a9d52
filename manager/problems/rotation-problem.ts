import type { Problem } from "../../model/api/live.ts";
import type { View } from "../../model/cluster/view.ts";
import { getRequestedService } from "../../model/release/hold.ts";
import type { Config, Secret } from "../../model/service/secret.ts";
import { listUsedFiles } from "../../model/service/used-files.ts";
import { fileKinds, groupVersions, isRotatedVersion } from "../../model/stack/file-versions.ts";

/** Warns about each service that uses a version of a secret or config which a rotation has replaced. */
export function findRotationProblems(view: View): readonly Problem[] {
  return fileKinds.flatMap((kind) => {
    const replacements = mapReplacedVersions([...(kind === "secret" ? view.secrets() : view.configs())]);
    if (replacements.size === 0) return [];
    return [...view.services()].flatMap((service) => {
      if (service.removedAt !== undefined) return [];
      const { id, spec } = getRequestedService(service);
      return [...listUsedFiles(spec, kind)].flatMap((used): readonly Problem[] => {
        const newest = replacements.get(used);
        if (newest === undefined) return [];
        const { Name: name } = newest.spec;
        return [
          {
            id: `rotation/${id}/${kind}/${used}`,
            level: "warning",
            about: { kind: "service", id, name: spec.Name },
            title: `The rotation of ${kind} ${used} is incomplete in ${spec.Name}`,
            cause: `the service still uses ${used}: resume the rotation, or remove ${name} to keep the older content`,
            since: newest.meta.createdAt,
            command: `skein ${kind} rotate --resume ${name}`,
            action: { kind: "rotation", of: kind, name },
          },
        ];
      });
    });
  });
}

/**
 * Maps the name of each older version to the newest version. Omits the versions that a deploy has replaced, because a
 * rollback of the stack returns to them on purpose.
 */
function mapReplacedVersions(rows: readonly (Secret | Config)[]): ReadonlyMap<string, Secret | Config> {
  return new Map(
    [...groupVersions(rows).values()].flatMap((versions) => {
      const newest = versions.at(-1);
      if (newest === undefined || !isRotatedVersion(newest.spec)) return [];
      return versions.slice(0, -1).map(({ spec }) => [spec.Name, newest] as const);
    }),
  );
}
