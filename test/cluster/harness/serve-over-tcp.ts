import type { AddressInfo } from "node:net";
import { realClock, realRandom } from "../../../base/io/real.ts";
import { type Api, createApi } from "../../../manager/api/api.ts";
import { serveRemoteApi } from "../../../node/api/remote-server.ts";
import type { TlsFiles } from "../../../node/api/remote-settings.ts";
import { createLogger } from "../../../node/log.ts";
import type { TestCluster, TestNode } from "./cluster.ts";

export interface TcpApi {
  readonly port: number;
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
  const { promise: port, resolve } = Promise.withResolvers<number>();
  const listen: Api["listen"] = async (socket, callerOf) => {
    const server = await api.listen(socket, callerOf);
    resolve((server.address() as AddressInfo).port); // The cast is safe, because the server listens on TCP.
    return server;
  };
  const hosts = [{ kind: "tcp", address: "127.0.0.1", port: 0 }] as const;
  await serveRemoteApi({ hosts, tls, api: { listen }, node, clock: realClock, random: realRandom, log });
  return { port: await port, close: () => api.close() };
}
