import { readFileSync } from "node:fs";
import type { Server, Socket } from "node:net";
import { hostname } from "node:os";
import type { NodeBackend } from "../../manager/api/backend.ts";
import type { Authenticator } from "../../manager/api/http/server.ts";
import type { Caller } from "../../model/cluster/access.ts";
import { getPeerCredentials } from "../../overlay-net/io/kernel/ffi.ts";

type LocalNode = Pick<NodeBackend, "state" | "appliedRows">;

/**
 * Identifies callers on the local socket. Anyone who can open the socket is an admin. The caller's name is the Unix
 * user name or, for a container that mounts the socket, the name of its service.
 */
export function createLocalAuthenticator(node: LocalNode): Authenticator {
  const callers = new WeakMap<Socket, Caller>();
  const from = `socket on ${hostname()}`;
  return ({ socket }) => {
    const cachedCaller = callers.get(socket);
    if (cachedCaller !== undefined) return cachedCaller;
    let name: string | undefined;
    const caller: Caller = {
      role: "admin",
      from,
      // Look up the name lazily, because only write requests need it. The lookup happens at most once per connection.
      get name() {
        name ??= getCallerName(socket, node);
        return name;
      },
    };
    callers.set(socket, caller);
    return caller;
  };
}

function getCallerName(socket: Socket, node: LocalNode): string {
  const descriptor = getFileDescriptor(socket);
  // A socket without a file descriptor is already closed. Its request has been aborted, so the name does not matter.
  return descriptor === undefined ? "root" : getPeerName(getPeerCredentials(descriptor), { node, read: readOrEmpty });
}

/** Node.js has no public API for a socket's file descriptor. */
export function getFileDescriptor(socket: Socket | Server): number | undefined {
  const { _handle: handle } = socket as { readonly _handle?: { readonly fd?: number } | null };
  return handle?.fd === undefined || handle.fd < 0 ? undefined : handle.fd;
}

function readOrEmpty(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return ""; // The process has exited, or this kernel does not provide the file.
  }
}

interface PeerNameSources {
  readonly node: LocalNode;
  readonly read: (path: string) => string;
}

/**
 * Returns the name of the user or container that runs the connecting process. A PID of 0 means that the process is in a
 * PID namespace that skeind cannot see.
 */
export function getPeerName(
  { pid, uid }: { readonly pid: number; readonly uid: number },
  { node, read }: PeerNameSources,
): string {
  const readPeerFile = (file: string): string => (pid === 0 ? "" : read(`/proc/${pid}/${file}`));
  const container = parseContainerId(readPeerFile("cgroup"));
  // If skeind itself runs in a container, processes in the same container are treated as ordinary users.
  if (container !== undefined && container !== parseContainerId(read("/proc/self/cgroup"))) {
    return describeContainer(container, node);
  }
  const users = read("/etc/passwd")
    .split("\n")
    .map((line) => line.split(":"));
  const getUserName = (id: string): string => users.find(([, , entryId]) => entryId === id)?.[0] ?? `uid ${id}`;
  // If a user ran the client with sudo, the login UID identifies that user.
  const login = uid === 0 ? readPeerFile("loginuid").trim() : "";
  const isSudo = login !== "" && login !== "0" && login !== unsetLoginUid;
  return isSudo ? `${getUserName("0")} (${getUserName(login)})` : getUserName(String(uid));
}

const unsetLoginUid = "4294967295";

/** Returns the ID of the innermost container in a process's cgroup list; see cgroups(7). */
function parseContainerId(groups: string): string | undefined {
  return groups.match(/(?<![0-9a-f])[0-9a-f]{64}(?![0-9a-f])/g)?.at(-1);
}

function describeContainer(container: string, node: LocalNode): string {
  const { nodeId } = node.state();
  const rows = node.appliedRows();
  const tasks = nodeId === undefined ? [] : (rows?.tasksOfNode(nodeId) ?? []);
  for (const { status, serviceId } of tasks) {
    const service = status.containerId === container ? rows?.service(serviceId) : undefined;
    // Standalone containers are also stored as services. Skip such a service, because its name is internal.
    if (service !== undefined && service.attachedTo === undefined) return `service ${service.spec.Name}`;
  }
  return `container ${container.slice(0, 12)}`;
}
