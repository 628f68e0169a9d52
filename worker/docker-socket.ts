import type { Caller } from "../model/cluster/access.ts";
import { isDockerSocket, usesEngineSocket, usesReadOnlySocket } from "../model/labels/container.ts";
import type { Mount, TaskSpec } from "../model/service/spec.ts";

/**
 * Replaces the Docker socket with Skein's socket in a task's mounts, unless a label disables the replacement. Skein's
 * socket serves the swarm API, which the local engine does not provide. It forwards all other requests to the engine.
 */
export function withDockerSocket(spec: TaskSpec, socket: string): TaskSpec {
  const { Mounts, Labels = {} } = spec.ContainerSpec;
  if (Mounts === undefined || usesEngineSocket(Labels)) return spec;
  // Mount the read-only API socket with a read-only bind mount. Otherwise the container's root user could change the
  // socket's permissions on the host.
  const replacement = usesReadOnlySocket(Labels)
    ? { Source: getReadOnlySocketPath(socket), ReadOnly: true }
    : { Source: socket };
  const replaceSocket = (mount: Mount): Mount =>
    mount.Type === "bind" && isDockerSocket(normalizePath(mount.Source ?? "")) ? { ...mount, ...replacement } : mount;
  return { ...spec, ContainerSpec: { ...spec.ContainerSpec, Mounts: Mounts.map(replaceSocket) } };
}

/**
 * Normalizes a path in the same way as the engine. For example, Portainer's install command mounts
 * `//var/run/docker.sock`.
 */
function normalizePath(path: string): string {
  const parts: string[] = [];
  for (const part of path.split("/")) {
    if (part === "..") parts.pop();
    else if (part !== "" && part !== ".") parts.push(part);
  }
  return path.startsWith("/") ? `/${parts.join("/")}` : path;
}

/**
 * Returns the path of the read-only API socket, such as "api.view" for "api.sock". The kernel limits the length of
 * socket paths, so ".view" is deliberately no longer than ".sock".
 */
export function getReadOnlySocketPath(socket: string): string {
  return `${socket.replace(/\.sock$/, "")}.view`;
}

/**
 * The identity of all clients of the read-only API socket. A typical client is a proxy or dashboard that runs in a
 * container.
 */
export const readOnlyCaller: Caller = { name: "a container with skein.docker-socket=view", role: "view" };
