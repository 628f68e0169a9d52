import type { Caller } from "../model/cluster/access.ts";
import { isDockerSocket, keepsEngineSocket, usesReadOnlySocket } from "../model/labels/container.ts";
import type { Mount, TaskSpec } from "../model/service/spec.ts";

/**
 * Replaces the engine's socket with Skein's (`socket`) in the spec's mounts, unless a label keeps it. The engine knows
 * no services; Skein knows them, and answers everything else as the engine does.
 */
export function withDockerSocket(spec: TaskSpec, socket: string): TaskSpec {
  const { Mounts, Labels = {} } = spec.ContainerSpec;
  if (Mounts === undefined || keepsEngineSocket(Labels)) return spec;
  // Through a writable mount, root in the container could change who on the node may use the socket.
  const ours = usesReadOnlySocket(Labels) ? { Source: viewSocketOf(socket), ReadOnly: true } : { Source: socket };
  const mounted = (mount: Mount): Mount =>
    mount.Type === "bind" && isDockerSocket(normalizePath(mount.Source ?? "")) ? { ...mount, ...ours } : mount;
  return { ...spec, ContainerSpec: { ...spec.ContainerSpec, Mounts: Mounts.map(mounted) } };
}

/** Cleans a path as the engine does. Portainer's install command, for example, mounts `//var/run/docker.sock`. */
function normalizePath(path: string): string {
  const parts: string[] = [];
  for (const part of path.split("/")) {
    if (part === "..") parts.pop();
    else if (part !== "" && part !== ".") parts.push(part);
  }
  return path.startsWith("/") ? `/${parts.join("/")}` : path;
}

/**
 * The path of the socket that only reads, beside the one that does everything: "api.view" beside "api.sock". It is
 * no longer than that, because the kernel's limit for such paths is short.
 */
export function viewSocketOf(socket: string): string {
  return `${socket.replace(/\.sock$/, "")}.view`;
}

/** Whoever calls on that socket: a proxy or dashboard in a container. */
export const viewingContainer: Caller = { name: "a container with skein.docker-socket=view", role: "view" };
