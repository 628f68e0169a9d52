import { createHash, randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { type IncomingMessage, request } from "node:http";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { createGzip } from "node:zlib";
import { createTar } from "../../../base/tar.ts";
import { layerContentType, type MissingLayersResponse, type PushImageResponse } from "../../../model/image/api.ts";

/* Pushes images through the API without a local engine, so that a layer of any size costs no disk space or memory. */

/** Returns the chunks of a layer's tar archive. Every call returns the same bytes. */
export type Layer = () => Iterable<Buffer>;

export const busyboxLayer: Layer = () => [
  createTar([{ kind: "file", path: "busybox", content: readFileSync("/bin/busybox"), mode: 0o755 }]),
];

/** Returns a layer that consists of one file per megabyte. The files contain incompressible data. */
export function randomLayer(megabytes: number): Layer {
  const [prefix, content] = [randomBytes(4).toString("hex"), randomBytes(1e6)];
  const endOfArchive = createTar([]);
  return function* () {
    for (let index = 0; index < megabytes; index += 1)
      yield createTar([{ kind: "file", path: `${prefix}-${index}`, content }]).subarray(0, -endOfArchive.length);
    yield endOfArchive;
  };
}

/** Pushes an image whose command sleeps. The first layer must be `busyboxLayer`. */
export async function pushImage(socket: string, name: string, layers: readonly Layer[]): Promise<PushImageResponse> {
  const DiffIDs = layers.map(computeDiffId);
  const { Missing } = await postJson<MissingLayersResponse>(socket, "/missing", { DiffIDs });
  for (const [index, layer] of layers.entries()) {
    if (!Missing.includes(DiffIDs[index] ?? "")) continue;
    const body = Readable.from(layer(), { objectMode: false }).pipe(createGzip({ level: 0, chunkSize: 256 * 1024 }));
    await post(socket, `/layers?diffId=${DiffIDs[index]}`, layerContentType, body);
  }
  const config = {
    architecture: process.arch === "x64" ? "amd64" : process.arch,
    os: "linux",
    config: { Cmd: ["/busybox", "sleep", "100000"], StopSignal: "SIGKILL" },
    rootfs: { type: "layers", diff_ids: DiffIDs },
  };
  return await postJson(socket, "", { Name: name, Configs: [btoa(JSON.stringify(config))] });
}

function computeDiffId(layer: Layer): string {
  const hash = createHash("sha256");
  for (const chunk of layer()) hash.update(chunk);
  return `sha256:${hash.digest("hex")}`;
}

async function postJson<Response>(socket: string, path: string, body: object): Promise<Response> {
  return JSON.parse(await post(socket, path, "application/json", Readable.from([JSON.stringify(body)])));
}

async function post(socketPath: string, path: string, contentType: string, body: Readable): Promise<string> {
  const headers = { "Content-Type": contentType };
  const call = request({ socketPath, method: "POST", path: `/skein/v1/images${path}`, headers, agent: false });
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    pipeline(body, call.once("response", resolve).on("error", reject)).catch(reject);
  });
  const reply = await text(response);
  if ((response.statusCode ?? 0) >= 300) throw new Error(`status ${response.statusCode}: ${reply}`);
  return reply;
}
