import type { Service } from "../../model/api/responses.ts";
import type { Api } from "../api/api.ts";
import { listLocalMounts } from "../compose/convert/local-mounts.ts";
import { namespaceLabel } from "../compose/convert/stack-plan.ts";
import { isExternal } from "../compose/schema/parsers.ts";
import { escapeLine } from "../text/escape.ts";
import type { Deployment } from "./request.ts";

/** Warns about data that has no stack prefix, and that two stacks from one file would therefore share. */
export async function listSharedVolumeWarnings(api: Api, deployment: Deployment): Promise<readonly string[]> {
  const { stack, compose, services } = deployment;
  const mounted = services.flatMap(({ spec }) => spec.TaskTemplate.ContainerSpec.Mounts ?? []);
  const isMounted = (source: string): boolean => mounted.some(({ Source }) => Source === source);
  const names = Object.values(compose.volumes ?? {})
    .flatMap((volume) => (volume?.name === undefined || isExternal(volume) ? [] : [volume.name]))
    // These templates expand to a different name in each service.
    .filter((name) => !/\.(Service|Task)\.(ID|Name|Labels)/.test(name));
  const paths = listLocalMounts(compose).flatMap(({ source, read_only }) => (read_only === true ? [] : (source ?? [])));
  const sources = [...new Set([...names, ...paths])].filter(isMounted);
  if (sources.length === 0) return [];
  const uses = (await api.get<readonly Service[]>("/services")).flatMap(({ Spec }) =>
    (Spec.TaskTemplate.ContainerSpec.Mounts ?? []).map((mount) => ({ ...mount, owner: Spec.Labels[namespaceLabel] })),
  );
  return sources.flatMap((source) => {
    const users = uses.filter(({ Source }) => Source === source);
    const isNew = users.every(({ owner }) => owner !== stack);
    const others = users
      // A stack that declares this stack's volume as external shares it deliberately.
      .filter(
        ({ Type, VolumeOptions }) => isNew || Type === "bind" || VolumeOptions?.Labels?.[namespaceLabel] !== undefined,
      )
      .flatMap(({ owner = stack }) => (owner === stack ? [] : [owner]));
    if (others.length === 0) return [];
    const [kind, fix] = names.includes(source)
      ? [
          "volume",
          `set its "name" from a variable, which must stay ${source} for the stack that owns the data, or set "external: true" to share it`,
        ]
      : [
          "path",
          "set the path from a variable, which must keep its value for the stack that owns the data, or write an absolute path to share it",
        ];
    return escapeLine(
      `warning: ${kind} ${source} is also used by stack ${[...new Set(others)].sort().join(", ")}: ${fix}`,
    );
  });
}

/** Warns if a service leaves its data behind, for example because the volume's key or `name` has changed. */
export function listReplacedVolumeWarnings({ services }: Deployment): readonly string[] {
  const warnings = services.flatMap(({ before, spec }) => {
    const mounts = spec.TaskTemplate.ContainerSpec.Mounts ?? [];
    return (before?.Spec.TaskTemplate.ContainerSpec.Mounts ?? []).flatMap(({ Type, Source, Target, ReadOnly }) => {
      const next = mounts.find((mount) => mount.Target === Target);
      // An external volume has no stack label. The user has prepared it, for example with a restore.
      if (next?.VolumeOptions?.Labels?.[namespaceLabel] === undefined) return [];
      if (!Source || ReadOnly === true || mounts.some((mount) => mount.Source === Source)) return [];
      const fix = Type === "bind" ? "restore the bind mount" : `set "name: ${Source}" on the volume`;
      return escapeLine(
        `warning: volume ${next.Source} replaces ${Source}, whose data is neither copied nor deleted: to keep using that data, ${fix}`,
      );
    });
  });
  return [...new Set(warnings)];
}
