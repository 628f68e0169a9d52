import type { Caller } from "../model/cluster/access.ts";
import { isDockerSocket, keepsEngineSocket, usesReadOnlySocket } from "../model/labels/container.ts";
import type { Mount, TaskSpec } from "../model/service/spec.ts";

/**
 * Rewrites mounts of the Docker socket so that they use Skein's `socket` instead, unless a label opts out. Skein's
 * socket serves the swarm API, which the local engine does not provide, and proxies all other requests to the engine.
 */
export function withDockerSocket(spec: TaskSpec, socket: string): TaskSpec {
  const { Mounts, Labels = {} } = spec.ContainerSpec;
  if (Mounts === undefined || keepsEngineSocket(Labels)) return spec;
  // Mount the read-only API socket as a read-only bind mount. With a writable mount, root in the container could change
  // the socket's permissions on the host.
  const replacement = usesReadOnlySocket(Labels)
    ? { Source: getReadOnlySocketPath(socket), ReadOnly: true }
    : { Source: socket };
  const replaceSocket = (mount: Mount): Mount =>
    mount.Type === "bind" && isDockerSocket(normalizePath(mount.Source ?? "")) ? { ...mount, ...replacement } : mount;
  return { ...spec, ContainerSpec: { ...spec.ContainerSpec, Mounts: Mounts.map(replaceSocket) } };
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
 * Returns the path of the read-only API socket, such as "api.view" for "api.sock". The kernel limits the length of
 * socket paths, so ".view" is deliberately no longer than ".sock".
 */
export function getReadOnlySocketPath(socket: string): string {
  return `${socket.replace(/\.sock$/, "")}.view`;
}

/** The identity given to clients of the read-only API socket, such as a proxy or dashboard that runs in a container. */
export const readOnlyCaller: Caller = { name: "a container with skein.docker-socket=view", role: "view" };
