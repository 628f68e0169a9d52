import type { Duplex } from "node:stream";
import { pipeline } from "node:stream/promises";
import { getErrorMessage } from "../../../base/error.ts";
import { type PortForwardRequest, portForwardChannel } from "../../../model/network/port-forward.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import type { TaskId } from "../../../model/shared/id.ts";
import type { ChannelHandlers } from "../session/channels.ts";

interface RunningContainer {
  readonly id: string;
  readonly pid: number;
}

/** Opens a TCP connection from inside a container's network namespace. The connection must support half-close. */
export type ContainerConnector = (
  container: RunningContainer,
  destination: { readonly host: string; readonly port: number },
) => Promise<Duplex>;

/**
 * Creates the handlers that connect `skein port-forward` to a task. They work even if the container has no network,
 * published port or shell.
 */
export function createPortForwardHandlers(
  findContainer: (task: TaskId) => RunningContainer | undefined,
  connect: ContainerConnector,
): ChannelHandlers {
  return {
    [portForwardChannel]: async ({ isFromManager, body }, stream) => {
      if (!isFromManager) throw new SkeinError("FORBIDDEN", { reason: "only a manager may forward a port" });
      const request = body as PortForwardRequest; // The cast is safe because a manager wrote the body.
      const container = findContainer(request.task);
      if (container === undefined) throw new SkeinError("UNAVAILABLE", { reason: "its container is not running" });
      const socket = await connectToFirstAddress(connect, container, request);
      try {
        stream.write(Buffer.of(1));
        await Promise.all([pipeline(stream, socket), pipeline(socket, stream)]);
      } finally {
        socket.destroy();
      }
    },
  };
}

async function connectToFirstAddress(
  connect: ContainerConnector,
  container: RunningContainer,
  { port, addresses }: PortForwardRequest,
): Promise<Duplex> {
  for (const host of ["127.0.0.1", ...addresses]) {
    try {
      return await connect(container, { host, port });
    } catch (error) {
      const isRefused = error instanceof Error && "code" in error && error.code === "ECONNREFUSED";
      if (!isRefused) throw new SkeinError("UNAVAILABLE", { reason: getErrorMessage(error) }, error);
    }
  }
  throw new SkeinError("UNAVAILABLE", { reason: "connection refused. Check that the container listens on this port" });
}
