import type { Server } from "node:http";
import type { AddressInfo } from "node:net";
import { realClock, realRandom } from "../../../base/io/real.ts";
import { type Api, createApi } from "../../../manager/api/api.ts";
import { serveRemoteApi } from "../../../node/api/remote-server.ts";
import type { TlsFiles } from "../../../node/api/remote-settings.ts";
import { createLogger } from "../../../node/log.ts";
import type { TestCluster, TestNode } from "./cluster.ts";

export interface TcpApi {
  readonly port: number;
  readonly server: Server;
  close(): Promise<void>;
}

/** Serves an in-process node's API on a loopback port, as `skeind --host tcp://… --tlsverify` does. */
export async function serveOverTcp(
  cluster: TestCluster,
  { node, engineSocket }: TestNode,
  tls: TlsFiles = {},
): Promise<TcpApi> {
  const log = createLogger({ level: "debug", now: realClock.now, print: (line) => cluster.note(line.trim()) });
  const api = createApi({ node, engineSocket, version: "test", log, clock: realClock });
  const { promise: listening, resolve } = Promise.withResolvers<Server>();
  const listen: Api["listen"] = async (socket, callerOf) => {
    const server = await api.listen(socket, callerOf);
    resolve(server);
    return server;
  };
  const hosts = [{ kind: "tcp", address: "127.0.0.1", port: 0 }] as const;
  await serveRemoteApi({ hosts, tls, api: { ...api, listen }, node, clock: realClock, random: realRandom, log });
  const server = await listening;
  const { port } = server.address() as AddressInfo; // The cast is safe, because the server listens on TCP.
  return { port, server, close: () => api.close() };
}
