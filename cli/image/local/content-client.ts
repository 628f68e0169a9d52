import { once } from "node:events";
import { request } from "node:http";
import { type ClientHttp2Session, connect } from "node:http2";
import type { Duplex } from "node:stream";
import protobuf from "protobufjs/minimal.js";

/*
 * Reads blobs through containerd's gRPC content service, which the engine's BuildKit serves read-only at POST /grpc.
 * grpc-js cannot use a connection that was upgraded from HTTP/1.1.
 */

/** The default of 64 kB would allow only that much data in each round trip to a remote builder. */
const windowBytes = 16 * 1024 * 1024;
const upgradeTimeoutMs = 30_000;
const frameHeaderBytes = 5;
/** The protobuf tags of ReadContentRequest.digest and ReadContentResponse.data. */
const tags = { digest: (1 << 3) | 2, data: (2 << 3) | 2 } as const;

/** Upgrades a connection to the engine's API. */
export async function openContentSession(connection: Duplex): Promise<ClientHttp2Session> {
  const upgrade = request({
    method: "POST",
    path: "/grpc",
    headers: { host: "docker", connection: "Upgrade", upgrade: "h2c" },
    createConnection: () => connection,
  });
  // After a refusal, the request also reports that the connection was destroyed.
  upgrade.on("error", () => undefined);
  upgrade.once("response", ({ statusCode }) => upgrade.emit("error", new Error(`HTTP ${statusCode}`))).end();
  const [, , head] = await once(upgrade, "upgrade", { signal: AbortSignal.timeout(upgradeTimeoutMs) });
  connection.unshift(head);
  const session = connect("http://docker", {
    createConnection: () => connection,
    settings: { initialWindowSize: windowBytes },
  });
  // An error of the session also fails each of its streams.
  session.on("error", () => undefined).once("connect", () => session.setLocalWindowSize(windowBytes));
  return session;
}

/** Throws unless the engine confirms that it has sent the whole blob. */
export async function* readBlob(session: ClientHttp2Session, digest: string): AsyncGenerator<Uint8Array> {
  const stream = session.request({
    ":method": "POST",
    ":path": "/containerd.services.content.v1.Content/Read",
    "content-type": "application/grpc",
    te: "trailers",
  });
  let status: unknown;
  stream.once("trailers", (trailers) => {
    status = trailers["grpc-status"];
  });
  const message = protobuf.Writer.create().uint32(tags.digest).string(digest).finish();
  const header = Buffer.alloc(frameHeaderBytes);
  header.writeUInt32BE(message.length, 1);
  stream.end(Buffer.concat([header, message]));
  for await (const response of splitMessages(stream)) {
    const reader = protobuf.Reader.create(response);
    while (reader.pos < reader.len) {
      const tag = reader.uint32();
      if (tag === tags.data) yield reader.bytes();
      else reader.skipType(tag & 7);
    }
  }
  if (status !== "0") throw new Error(`Docker did not send the blob ${digest}`);
}

async function* splitMessages(stream: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let chunks: Buffer[] = [];
  let available = 0;
  let needed = frameHeaderBytes;
  for await (const chunk of stream) {
    chunks.push(chunk);
    available += chunk.length;
    while (available >= needed) {
      const buffer = Buffer.concat(chunks);
      const end = frameHeaderBytes + buffer.readUInt32BE(1);
      const isComplete = end <= buffer.length;
      if (isComplete) yield buffer.subarray(frameHeaderBytes, end);
      const rest = isComplete ? buffer.subarray(end) : buffer;
      [chunks, available, needed] = [[rest], rest.length, isComplete ? frameHeaderBytes : end];
    }
  }
}
