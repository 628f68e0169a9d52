import { once } from "node:events";
import { createServer, type Server } from "node:http";
import { getErrorMessage } from "../base/error.ts";
import type { NodeBackend } from "../manager/api/backend.ts";
import { splitHostPort } from "../model/network/host-port.ts";
import { SkeinError } from "../model/shared/error.ts";

/** Serves `GET /metrics` at an address such as "127.0.0.1:9324". Throws UNAVAILABLE if it cannot listen there. */
export async function serveMetrics(address: string, node: NodeBackend, version: string): Promise<Server> {
  // Imported lazily, because the metrics library takes 50 ms to load and few nodes serve metrics.
  const { Metrics } = await import("../manager/api/metrics/registry.ts");
  const metrics = new Metrics(node, version);
  const server = createServer((request, response) => {
    if (request.method !== "GET" || request.url?.split("?")[0] !== "/metrics") {
      response.writeHead(404).end("see /metrics\n");
      return;
    }
    metrics.text(new URLSearchParams(request.url.split("?")[1])).then(
      (text) => response.writeHead(200, { "content-type": "text/plain; version=0.0.4; charset=utf-8" }).end(text),
      (error: unknown) => response.writeHead(500).end(`${String(error)}\n`),
    );
  });
  const { host, port } = splitHostPort(address);
  server.listen(port, host);
  await once(server, "listening").catch((error: unknown) => {
    throw new SkeinError("UNAVAILABLE", { reason: `--metrics-addr ${address}: ${getErrorMessage(error)}` });
  });
  return server;
}
