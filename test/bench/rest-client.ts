import { type buildConnector, Pool } from "undici";

/**
 * An HTTP client with persistent connections, so that connection setup is not measured. This client needs less than
 * half the CPU time of Node's built-in client. That matters because the clients run on the same host as the cluster.
 */
export class RestClient {
  readonly #pool: Pool;

  /** `server` is the path of a Unix socket, or a function that opens a connection. */
  constructor(server: string | buildConnector.connector, connections: number) {
    const transport = typeof server === "string" ? { socketPath: server } : { connect: server };
    this.#pool = new Pool("http://localhost", { connections, ...transport });
  }

  /** Returns the status and the parsed body. Rejects if the connection fails or the request exceeds `timeoutMs`. */
  async request(
    method: "GET" | "POST" | "DELETE",
    path: string,
    body?: object,
    timeoutMs = 25_000,
  ): Promise<{ status: number; body: unknown }> {
    const sent =
      body === undefined ? {} : { headers: { "content-type": "application/json" }, body: JSON.stringify(body) };
    const response = await this.#pool.request({ method, path, ...sent, signal: AbortSignal.timeout(timeoutMs) });
    const text = await response.body.text();
    return { status: response.statusCode, body: text === "" ? undefined : JSON.parse(text) };
  }

  /** Like `request`, but throws unless the status indicates success. */
  async requestOk(method: "GET" | "POST" | "DELETE", path: string, body?: object): Promise<unknown> {
    const reply = await this.request(method, path, body);
    if (reply.status >= 300) throw new Error(`${method} ${path}: ${reply.status} ${JSON.stringify(reply.body)}`);
    return reply.body;
  }

  close(): Promise<void> {
    return this.#pool.destroy();
  }
}

export function quantile(values: readonly number[], part: number): number {
  const sorted = [...values].sort((left, right) => left - right);
  return sorted[Math.min(sorted.length - 1, Math.floor(part * sorted.length))] ?? Number.NaN;
}

export const benchImage = "busybox:latest";

export function serviceSpec(name: string, replicas: number, command: readonly string[] = ["sleep", "100000"]): object {
  return {
    Name: name,
    Mode: { Replicated: { Replicas: replicas } },
    TaskTemplate: { ContainerSpec: { Image: benchImage, Command: command, StopGracePeriod: 1 } },
  };
}
