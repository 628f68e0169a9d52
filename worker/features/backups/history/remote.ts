import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { createReadStream } from "node:fs";
import { readdir, stat } from "node:fs/promises";
import { createServer as createHttpServer, type IncomingMessage, type ServerResponse } from "node:http";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import type { Duplex } from "node:stream";
import { finished, pipeline } from "node:stream/promises";
import { ignoreMissingFile } from "../../../../base/io/missing-file.ts";
import type { RepositoryAccess } from "../../../../model/backup/target.ts";
import {
  type HistoryChannelRequest,
  type HistoryLocation,
  historyChannel,
} from "../../../../model/volume/restore-point.ts";
import type { ChannelOpener } from "../../../io/session/channels.ts";
import { getHistoryAccess } from "./history.ts";

/*
 * Lets restic read the restore points of another node. restic connects to a local port, each connection becomes a channel,
 * and the other node responds with the read-only part of restic's REST protocol.
 */

/** Calls `work` with the address at which restic can read the repository. */
export async function withRemoteHistory<Result>(
  channels: ChannelOpener,
  { nodeId, volume }: HistoryLocation,
  outer: AbortSignal,
  work: (access: RepositoryAccess) => Promise<Result>,
): Promise<Result> {
  const end = new AbortController();
  const signal = AbortSignal.any([outer, end.signal]);
  const body: HistoryChannelRequest = { volume, token: randomUUID() };
  const open = (): Promise<Duplex> => channels.open(nodeId, { kind: historyChannel, body }, signal);
  const server = createServer((socket) => {
    // restic reports a failed connection, and retries the request.
    socket.on("error", () => undefined);
    open()
      .then((channel) => pipeline(socket, channel, socket, { signal }))
      .catch(() => socket.destroy());
  });
  try {
    // This idle channel keeps the other node from pruning between two restic commands.
    await open();
    await once(server.listen(0, "127.0.0.1"), "listening");
    const { port } = server.address() as AddressInfo; // The cast is safe for a TCP server that is listening.
    return await work(getHistoryAccess(`rest:http://127.0.0.1:${port}/${body.token}`));
  } finally {
    server.close();
    end.abort();
  }
}

/** Responds to the requests on one channel, until the channel closes. */
export async function serveHistory(directory: string, token: string, stream: Duplex): Promise<void> {
  const { path } = getHistoryAccess(directory);
  const prefix = `/${token}/${path}/`;
  const server = createHttpServer((request, response) => {
    const { url = "" } = request;
    const name = url.startsWith(prefix) ? url.slice(prefix.length) : "";
    respond(join(directory, path), name, request, response).catch(() => response.destroy());
  });
  server.emit("connection", stream);
  await finished(stream);
}

async function respond(root: string, name: string, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const [, kind = "", id] = /^(keys|index|snapshots|data)\/([0-9a-f]{64})?$/.exec(name) ?? [];
  if (request.method !== "GET" && request.method !== "HEAD") return void response.writeHead(405).end();
  if (name !== "config" && (kind === "" || name === "data/")) return void response.writeHead(404).end();
  if (name !== "config" && id === undefined) {
    const ids = (await readdir(join(root, kind))).filter((each) => /^[0-9a-f]{64}$/.test(each));
    const files = ids.map(async (each) => ({ name: each, size: (await stat(join(root, kind, each))).size }));
    const text = JSON.stringify(await Promise.all(files));
    return void response.writeHead(200, { "content-type": "application/vnd.x.restic.rest.v2" }).end(text);
  }
  const file = kind === "data" && id !== undefined ? join(root, kind, id.slice(0, 2), id) : join(root, name);
  const size = (await ignoreMissingFile(stat(file)))?.size;
  if (size === undefined) return void response.writeHead(404).end();
  const [range, first = 0, last] = /^bytes=(\d+)-(\d+)?$/.exec(request.headers.range ?? "") ?? [];
  const [start, end] = [Number(first), Math.min(Number(last ?? size), size - 1)];
  if (start > end) return void response.writeHead(416).end();
  const contentRange = range !== undefined && { "content-range": `bytes ${start}-${end}/${size}` };
  response.writeHead(contentRange ? 206 : 200, { "content-length": end - start + 1, ...contentRange });
  if (request.method === "HEAD") response.end();
  else await pipeline(createReadStream(file, { start, end }), response);
}
