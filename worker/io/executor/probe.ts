import { request } from "node:http";
import type { Duplex } from "node:stream";
import { abortable } from "../../../base/io/abortable.ts";
import type { Probe } from "../../../model/labels/checks.ts";
import type { ProbeResult } from "../../checks.ts";
import type { ContainerStatus } from "../../container.ts";
import type { Engine } from "../../engine/engine.ts";
import type { ContainerConnector } from "../network/port-forward.ts";

interface ProbeRequest {
  readonly container: ContainerStatus;
  readonly probe: Probe;
  /** Called once a pause of the container can no longer make the engine reject the probe. */
  readonly onStart: () => void;
  readonly signal: AbortSignal;
}

/** Probes a running container once. Rejects if the probe cannot finish. */
export type Prober = (request: ProbeRequest) => Promise<ProbeResult>;

/** A server may log an error if a client leaves before the end of the response, so the probe reads more than it shows. */
const maxBodyBytes = 64 * 1_024;

export function createProber(engine: Pick<Engine, "exec">, connect: ContainerConnector): Prober {
  return async ({ container, probe, onStart, signal }) => {
    if (probe.kind === "command") {
      const { exitCode, messages } = await engine.exec(container.id, {
        command: "",
        args: probe.args,
        onStart,
        signal,
      });
      return { isPassing: exitCode === 0, summary: `exit code ${exitCode}`, details: messages };
    }
    onStart();
    const socket = await connectToTask(connect, container, probe.port, signal);
    if (socket === undefined) return { isPassing: false, summary: `port ${probe.port} refuses connections` };
    try {
      if (probe.kind === "tcp") return { isPassing: true, summary: "connected" };
      return await abortable(sendRequest(socket, probe), signal);
    } finally {
      socket.destroy();
    }
  };
}

/**
 * Connects from inside the container's network namespace, and only to its own addresses. Returns undefined if they all
 * refuse the connection.
 */
async function connectToTask(
  connect: ContainerConnector,
  container: ContainerStatus,
  port: number,
  signal: AbortSignal,
): Promise<Duplex | undefined> {
  const addresses = (container.network?.endpoints ?? []).flatMap(({ address }) => address || []);
  for (const host of ["127.0.0.1", ...addresses]) {
    const connecting = connect(container, { host, port });
    try {
      return await abortable(connecting, signal);
    } catch (error) {
      // The connection may still open after the timeout.
      connecting.then((socket) => socket.destroy()).catch(() => undefined);
      if (!(error instanceof Error && "code" in error && error.code === "ECONNREFUSED")) throw error;
    }
  }
  return undefined;
}

/** Never follows a redirect, which could lead away from the task. */
function sendRequest(socket: Duplex, { port, path }: Probe & { readonly kind: "http" }): Promise<ProbeResult> {
  const headers = { Host: `localhost:${port}`, "User-Agent": "skein-check", Accept: "*/*", Connection: "close" };
  return new Promise((resolve, reject) => {
    request({ createConnection: () => socket, path, headers })
      .on("socket", () => socket.resume())
      .on("error", reject)
      .on("response", (response) => {
        const status = response.statusCode ?? 0;
        const chunks: Buffer[] = [];
        let bytes = 0;
        const finish = (): void =>
          resolve({
            isPassing: status >= 200 && status < 300,
            summary: `HTTP ${status}`,
            details: Buffer.concat(chunks).toString(),
          });
        // The status decides, even if the server resets the connection during the body.
        response.on("end", finish).on("error", finish);
        response.on("data", (chunk: Buffer) => {
          chunks.push(chunk);
          bytes += chunk.length;
          if (bytes >= maxBodyBytes) finish();
        });
      })
      .end();
  });
}
