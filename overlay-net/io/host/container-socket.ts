import { once } from "node:events";
import { readFileSync } from "node:fs";
import { Socket } from "node:net";
import { openBoundSocket, runInNamespace } from "../kernel/ffi.ts";

const connectTimeoutMs = 5_000;

/** Opens a TCP connection from inside the network namespace of a container's process. */
export async function connectInContainer(
  { id, pid }: { readonly id: string; readonly pid: number },
  destination: { readonly host: string; readonly port: number },
): Promise<Socket> {
  // Check that the process still belongs to the container. If the container has exited, its PID may have been reused on
  // the host or in another container.
  if (!readFileSync(`/proc/${pid}/cgroup`, "utf8").includes(id)) throw new Error("its container is not running");
  const fd = runInNamespace(`/proc/${pid}/ns/net`, () => openBoundSocket("stream", 0));
  // Create the socket in the paused state, because it must not be read before it is connected.
  const options = { fd, allowHalfOpen: true, pauseOnCreate: true };
  const socket = new Socket(options);
  const timer = setTimeout(() => socket.destroy(new Error("the connection timed out")), connectTimeoutMs);
  try {
    await once(socket.connect(destination), "connect");
    return socket.setNoDelay();
  } finally {
    clearTimeout(timer);
  }
}
