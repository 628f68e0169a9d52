import { readFileSync } from "node:fs";
import type { Server, Socket } from "node:net";
import { hostname } from "node:os";
import type { CallerOf } from "../manager/api/http/server.ts";
import type { NodePort } from "../manager/api/port.ts";
import type { Caller } from "../model/cluster/access.ts";
import { peerOf } from "../overlay-net/io/kernel/foreign.ts";

type Here = Pick<NodePort, "state" | "appliedRows">;

/**
 * Who calls over the local socket. Whoever may open it is an admin. The name is that of the Unix user, or of the service
 * whose container has the socket mounted.
 */
export function localCallers(node: Here): CallerOf {
  const callers = new WeakMap<Socket, Caller>();
  const from = `socket on ${hostname()}`;
  return ({ socket }) => {
    const known = callers.get(socket);
    if (known !== undefined) return known;
    let name: string | undefined;
    const caller: Caller = {
      role: "admin",
      from,
      // Looked up when it is needed, which is for changes only, and once for each connection.
      get name() {
        name ??= nameOf(socket, node);
        return name;
      },
    };
    callers.set(socket, caller);
    return caller;
  };
}

function nameOf(socket: Socket, node: Here): string {
  const descriptor = descriptorOf(socket);
  // Without one the client has gone, and its request with it.
  return descriptor === undefined ? "root" : peerName(peerOf(descriptor), { node, read: readOrNothing });
}

/** Node.js has no other way to the number of a socket's file. */
export function descriptorOf(socket: Socket | Server): number | undefined {
  const { _handle: handle } = socket as { readonly _handle?: { readonly fd?: number } | null };
  return handle?.fd === undefined || handle.fd < 0 ? undefined : handle.fd;
}

function readOrNothing(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return ""; // The process has ended, or this kernel has no such file.
  }
}

interface Sources {
  readonly node: Here;
  readonly read: (path: string) => string;
}

/** The name of whoever runs the process that has connected. A pid of 0 is that of a process that cannot be looked at. */
export function peerName(
  { pid, uid }: { readonly pid: number; readonly uid: number },
  { node, read }: Sources,
): string {
  const ofPeer = (file: string): string => (pid === 0 ? "" : read(`/proc/${pid}/${file}`));
  const container = containerIn(ofPeer("cgroup"));
  // If this process is in a container itself, its neighbours there are users like those of any other machine.
  if (container !== undefined && container !== containerIn(read("/proc/self/cgroup"))) {
    return containerName(container, node);
  }
  const users = read("/etc/passwd")
    .split("\n")
    .map((line) => line.split(":"));
  const userName = (id: string): string => users.find(([, , one]) => one === id)?.[0] ?? `uid ${id}`;
  // With sudo, somebody else than root has logged in.
  const login = uid === 0 ? ofPeer("loginuid").trim() : "";
  const isSomebodyElse = login !== "" && login !== "0" && login !== nobodyLoggedIn;
  return isSomebodyElse ? `${userName("0")} (${userName(login)})` : userName(String(uid));
}

const nobodyLoggedIn = "4294967295";

/** The id of the innermost container in a process's list of control groups, see cgroups(7). */
function containerIn(groups: string): string | undefined {
  return groups.match(/(?<![0-9a-f])[0-9a-f]{64}(?![0-9a-f])/g)?.at(-1);
}

function containerName(container: string, node: Here): string {
  const { nodeId } = node.state();
  const rows = node.appliedRows();
  const tasks = nodeId === undefined ? [] : (rows?.tasksOfNode(nodeId) ?? []);
  for (const { status, serviceId } of tasks) {
    const service = status.containerId === container ? rows?.service(serviceId) : undefined;
    // A container that was started by hand has a service as well, whose name nobody knows.
    if (service !== undefined && service.attachedTo === undefined) return `service ${service.spec.Name}`;
  }
  return `container ${container.slice(0, 12)}`;
}
