import type { Info, Service } from "../../model/api/responses.ts";
import type { Api } from "../api/api.ts";
import type { Mount, ServiceSpec } from "../api/service-spec.ts";
import { listLocalMounts } from "../compose/convert/local-mounts.ts";
import { namespaceLabel } from "../compose/convert/stack-plan.ts";
import { isExternal } from "../compose/schema/parsers.ts";
import { CliError } from "../error.ts";
import { escapeLine } from "../text/escape.ts";
import type { Deployment } from "./request.ts";

const volumeAffinityLabel = "skein.volume-affinity";

/**
 * Warns about data that has no stack prefix, and that two stacks from one file would therefore share. Throws if the stack
 * would begin to write to such a volume.
 */
export async function listSharedVolumeWarnings(api: Api, deployment: Deployment): Promise<readonly string[]> {
  const { stack, compose, services, preview } = deployment;
  // The managers reject such data in a preview, and name another fix.
  if (preview !== undefined) return [];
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
    const text = escapeLine(
      `${kind} ${source} is also used by stack ${[...new Set(others)].sort().join(", ")}: ${fix}`,
    );
    const isWritten = mounted.some(({ Source, ReadOnly }) => Source === source && ReadOnly !== true);
    if (kind === "volume" && isNew && isWritten) throw new CliError(`nothing was deployed, because ${text}`);
    return `warning: ${text}`;
  });
}

/**
 * Warns if services begin to share a volume, but their tasks can spread over several nodes. Volume affinity does not
 * keep tasks together that have a rule to spread, and ignores a volume in memory. Throws if a rule to spread would split
 * stored files. A global service often only collects the files on its own node.
 */
export async function listSplitVolumeWarnings(api: Api, { services }: Deployment): Promise<readonly string[]> {
  const uses = services.flatMap(({ spec, before }) =>
    listMounts(spec)
      .filter(({ Type, Source }) => Type === "volume" && Source && !Source.includes("{{"))
      .map((mount) => ({
        spec,
        mount,
        isNew: listMounts(before?.Spec).every(({ Source }) => Source !== mount.Source),
      })),
  );
  const splits = [...Map.groupBy(uses, ({ mount }) => mount.Source)].flatMap(([name, users]) => {
    const names = [...new Set(users.map(({ spec }) => spec.Name))];
    // Global services share a volume on each node.
    if (names.length < 2 || users.every(({ spec }) => spec.Mode.Global) || !users.some(({ isNew }) => isNew)) return [];
    const split = users.filter(({ spec, mount }) => mayGetOwnCopy(spec, mount));
    if (split.length === 0) return [];
    const text = escapeLine(
      `services ${names.join(", ")} share volume ${name}, but a task on another node gets an empty copy: pin them to one node with a node.hostname constraint, or use network storage. If each node may have its own copy, set the label ${volumeAffinityLabel}=off on ${split[0]?.spec.Name}`,
    );
    const isStored = split.every(({ mount }) => mount.VolumeOptions?.DriverConfig?.Options?.["type"] === undefined);
    // Services that all spread, such as Redis and its Sentinels, expect a copy on each node.
    return {
      text,
      isHarmful: isStored && split.length < users.length && split.some(({ spec }) => spec.Mode.Global === undefined),
    };
  });
  if (splits.length === 0 || (await api.get<Info>("/info")).Swarm.Nodes === 1) return [];
  const harmful = splits.find(({ isHarmful }) => isHarmful);
  if (harmful !== undefined) throw new CliError(`nothing was deployed, because ${harmful.text}`);
  return splits.map(({ text }) => `warning: ${text}`);
}

function mayGetOwnCopy({ Labels, Mode, TaskTemplate }: ServiceSpec, { VolumeOptions }: Mount): boolean {
  if (Labels[volumeAffinityLabel] === "off") return false;
  const isPinned = TaskTemplate.Placement?.Constraints?.some((text) =>
    /node\.(hostname|id|labels\S+?)\s*==/.test(text),
  );
  // The driver of an external volume, which has no stack label, is unknown.
  if (isPinned === true || VolumeOptions?.Labels?.[namespaceLabel] === undefined) return false;
  const { Name = "local", Options } = VolumeOptions.DriverConfig ?? {};
  if (Name !== "local" || Options?.["type"] !== undefined) return Options?.["type"] === "tmpfs";
  const { MaxReplicas = 0, Preferences = [] } = TaskTemplate.Placement ?? {};
  const spreads = MaxReplicas > 0 || Preferences.length > 0;
  return Mode.Global !== undefined || (spreads && (Mode.Replicated?.Replicas ?? 1) > 1);
}

function listMounts(spec: ServiceSpec | undefined): readonly Mount[] {
  return spec?.TaskTemplate.ContainerSpec.Mounts ?? [];
}
