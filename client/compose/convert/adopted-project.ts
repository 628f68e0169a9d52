import { isDataBindMount } from "../../../model/service/mount-kind.ts";
import type { ComposeProjectSummary } from "../../../model/stack/api.ts";
import { isWithin } from "../../../model/volume/data-mount.ts";
import { CliError } from "../../error.ts";
import type { LoadResult } from "../load/loader.ts";
import { relative, resolve } from "../path.ts";
import type { Compose, Service } from "../schema/compose-file.ts";
import type { Volume } from "../schema/volume.ts";
import { getObjectName } from "./stack-plan.ts";
import { type ProjectFiles, planUpload } from "./uploads.ts";

/* Makes a compose file mean the volumes and host paths that it meant to the Compose project that the stack replaces. */

interface Adoption {
  readonly stack: string;
  readonly project: ComposeProjectSummary;
  readonly files: ProjectFiles;
  /** See `MountState`. Such a path needs no change if the project has mounted it too. */
  readonly nodePaths: ReadonlySet<string> | undefined;
}

export function withProjectData(loaded: LoadResult, adoption: Adoption): LoadResult {
  const { compose } = loaded;
  const { stack, project } = adoption;
  const sources = new Set(project.Containers.flatMap(({ Mounts }) => Mounts.map(({ Source }) => Source)));
  const volumes = Object.entries(compose.volumes ?? {}).map(([key, volume]) => {
    const name = `${project.Name}_${key}`;
    const hasDefaultName = getObjectName("", key, volume ?? {}) === `_${key}`;
    return [key, project.Name !== stack && hasDefaultName && sources.has(name) ? { ...volume, name } : volume] as const;
  });
  const paths = findNodePaths(loaded, adoption, sources);
  const toNodeMount = (volume: Volume): Volume => {
    const { localSource, ...fields } = volume;
    const source = localSource === undefined ? undefined : paths.get(volume.source);
    return source === undefined ? volume : { ...fields, source };
  };
  const services = Object.entries(compose.services ?? {}).map(([key, service]): [string, Service] => [
    key,
    service.volumes === undefined ? service : { ...service, volumes: service.volumes.map(toNodeMount) },
  ]);
  const converted: Compose = {
    ...compose,
    services: Object.fromEntries(services),
    volumes: Object.fromEntries(volumes),
  };
  return { ...loaded, compose: converted };
}

/** Maps the client's paths to the node's paths. Configuration is left out, because an upload also deploys later edits. */
function findNodePaths(
  { compose, directory }: LoadResult,
  adoption: Adoption,
  sources: ReadonlySet<string>,
): ReadonlyMap<string | undefined, string> {
  const paths = new Map<string | undefined, string>();
  for (const [key, service] of Object.entries(compose.services ?? {}))
    for (const volume of service.volumes ?? []) {
      const { source = "", localSource, target } = volume;
      if (localSource === undefined) continue;
      const mounts = adoption.project.Containers.flatMap(({ Service, Mounts }) => (Service === key ? Mounts : []));
      // The labels do not show the home directory of the user who ran Compose.
      const path = localSource.startsWith("~")
        ? mounts.find(({ Source, Target }) => Target === target && Source.endsWith(localSource.slice(1)))?.Source
        : resolve(adoption.project.Directory || "/", relative(directory, source));
      const isUnchanged = path === source && adoption.nodePaths?.has(source) === true;
      if (path === undefined || !sources.has(path) || isUnchanged) continue;
      if (isWritten(path, adoption.project) || staysOnNode(volume, service, adoption)) paths.set(source, path);
    }
  return paths;
}

/** An upload would miss later writes, such as the certificates that one container renews for another container. */
function isWritten(path: string, { Containers }: ComposeProjectSummary): boolean {
  return Containers.flatMap(({ Mounts }) => Mounts).some(
    ({ Source, Target, RW }) =>
      (isWithin(path, Source) || isWithin(Source, path)) &&
      isDataBindMount({ Type: "bind", Source, Target, ReadOnly: !RW }),
  );
}

function staysOnNode(volume: Volume, service: Service, { stack, files }: Adoption): boolean {
  const { source: Source = "", target: Target = "", read_only: ReadOnly = false } = volume;
  if (isDataBindMount({ Type: "bind", Source, Target, ReadOnly })) return true;
  try {
    planUpload(volume, { stack, service, project: files });
    return false;
  } catch (error) {
    if (error instanceof CliError) return true;
    throw error;
  }
}
