import type { Info, Service, Task } from "../../model/api/responses.ts";
import type { Api } from "../api/api.ts";
import { encodeFilters } from "../api/filters.ts";
import type { MountState } from "../compose/convert/local-mounts.ts";
import type { Volume } from "../compose/schema/volume.ts";
import { listStackServices } from "./services.ts";

/** Docker Engine's error for a container with a missing bind mount source. It names only the first missing path. */
const missingSourceError = "bind source path does not exist: ";

/** Reads the bind mounts that the stack's services use. */
export async function readMountState(api: Api, stack: string): Promise<MountState> {
  const services = await listStackServices(api, stack);
  const errorsByName = new Map<string, readonly string[]>();
  for (const service of services) errorsByName.set(service.Spec.Name, await listMissingSourceErrors(api, service));
  return {
    specs: services.map(({ Spec }) => Spec),
    // A writable mount may hold data, so it is broken only if the error names its source.
    isBroken: ({ Name }, { Source, ReadOnly }) =>
      (errorsByName.get(Name) ?? []).some((error) => ReadOnly === true || error.endsWith(missingSourceError + Source)),
  };
}

/** Returns an empty list if any of the service's tasks has ever had a container. */
async function listMissingSourceErrors(api: Api, { ID, Spec }: Service): Promise<readonly string[]> {
  if (Spec.TaskTemplate.ContainerSpec.Mounts?.some(({ Type }) => Type === "bind") !== true) return [];
  const tasks = await api.get<readonly Task[]>("/tasks", { filters: encodeFilters([], { service: [ID] }) });
  if (tasks.some(({ Status }) => Status.State === "running" || Status.ContainerStatus?.ContainerID)) return [];
  return tasks.map(({ Status }) => Status.Err ?? "").filter((error) => error.includes(missingSourceError));
}

/**
 * Returns the sources that the only node of the cluster can mount. Returns undefined if the cluster has several nodes or
 * the caller may not use bind mounts.
 */
export async function findNodePaths(api: Api, mounts: readonly Volume[]): Promise<ReadonlySet<string> | undefined> {
  if ((await api.get<Info>("/info")).Swarm.Nodes !== 1) return undefined;
  const caller = await api.get("/skein/v1/access/whoami");
  if (caller.Role !== "admin" && !caller.Privileged) return undefined;
  const paths = new Set<string>();
  for (const { source: path = "", bind } of mounts) {
    const { Exists } = await api.get("/skein/v1/host-path", { path });
    if (bind?.create_host_path === true || Exists) paths.add(path);
  }
  return paths;
}
