import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import { performServerHandshake, type ServerHttp2Stream } from "node:http2";
import { tmpdir } from "node:os";
import { join } from "node:path";
import protobuf from "protobufjs/minimal.js";
import { expect, onTestFinished, test } from "vitest";
import { getContentDigest } from "../../../base/io/digest.ts";
import type { Context } from "../../command.ts";
import { createConfig, FakeDocker } from "../test/fake-docker.ts";
import { LocalDocker } from "./docker.ts";
import { exportImage } from "./export.ts";
import { readRange, Spool } from "./spool.ts";

const [base, app] = ["base", randomBytes(150_000).toString("hex")];
const layers = [Buffer.from(base), Buffer.from(app)];
const config = createConfig(layers);
const toJson = (value: unknown): Buffer => Buffer.from(JSON.stringify(value));
const describeBlob = (content: Buffer) => ({ digest: getContentDigest(content) });
const manifest = toJson({ config: describeBlob(config), layers: layers.map(describeBlob) });
const appDigest = getContentDigest(Buffer.from(app));
const messageBytes = 100_000;

interface Engine {
  readonly otherSystem?: string;
  readonly fault?: "no endpoint" | "error" | "disconnect";
}

function toFrame(offset: number, data: Buffer): Buffer {
  const message = protobuf.Writer.create().uint32(8).int64(offset).uint32(18).bytes(data).finish();
  const header = Buffer.alloc(5);
  header.writeUInt32BE(message.length, 1);
  return Buffer.concat([header, message]);
}

/** Reads the application's layer from an engine with the containerd image store. */
async function readApp({ otherSystem = "unknown", fault }: Engine) {
  const index = toJson({ manifests: [{ digest: "sha256:0", platform: { os: otherSystem } }, describeBlob(manifest)] });
  const blobs = new Map([index, manifest, config, ...layers].map((blob) => [getContentDigest(blob), blob]));
  const requested: string[] = [];
  const respond = async (stream: ServerHttp2Stream, disconnect: () => void): Promise<void> => {
    const digest = protobuf.Reader.create(Buffer.concat(await stream.toArray()).subarray(6)).string();
    const fails = fault !== undefined && digest === appDigest;
    const blob = (blobs.get(digest) ?? Buffer.alloc(0)).subarray(0, fails ? messageBytes : undefined);
    requested.push(digest);
    stream.on("error", () => undefined).respond({ ":status": 200 }, { waitForTrailers: true });
    stream.once("wantTrailers", () => {
      if (fails && fault === "disconnect") disconnect();
      else stream.sendTrailers({ "grpc-status": fails || blob.length === 0 ? "5" : "0" });
    });
    for (let offset = 0; offset < blob.length; offset += messageBytes)
      stream.write(toFrame(offset, blob.subarray(offset, offset + messageBytes)));
    stream.end();
  };
  const directory = mkdtempSync(join(tmpdir(), "skein-content-"));
  const spool = new Spool({ TMPDIR: directory });
  const engine = createServer().on("upgrade", (_, socket) => {
    socket.on("error", () => undefined);
    if (fault === "no endpoint") return void socket.end("HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n");
    socket.write("HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: h2c\r\n\r\n", () => {
      const session = performServerHandshake(socket).on("error", () => undefined);
      session.on("stream", (stream) => void respond(stream, () => session.destroy()));
    });
  });
  onTestFinished(async () => {
    engine.close();
    await spool.close();
    rmSync(directory, { recursive: true });
  });
  const command = new FakeDocker(join(directory, "docker"));
  await once(engine.listen(command.socket), "listening");
  command.setImage([base, app], "amd64", getContentDigest(index));
  // The cast is safe, because an export uses neither the cluster's API nor the terminal.
  const context = { signal: new AbortController().signal, directory } as Context;
  const docker = new LocalDocker(context, command.environment);
  const local = { Id: getContentDigest(index), Architecture: "amd64", Descriptor: {} };
  const image = await exportImage(context, local, { docker, spool });
  const range = (await image.readLayers([appDigest])).get(appDigest);
  expect(image.configs.map(({ id }) => id)).toEqual([getContentDigest(config)]);
  expect(range && getContentDigest(await readRange(range))).toBe(appDigest);
  return { requested, usedSave: command.takeCalls().some((call) => call.includes("image save")) };
}

test("reads only the requested layer from a remote containerd image store", async () => {
  const { requested, usedSave } = await readApp({});
  expect(usedSave).toBe(false);
  expect(requested).not.toContain(getContentDigest(Buffer.from(base)));
});

test.each<[string, Engine]>([
  ["the engine has no gRPC endpoint", { fault: "no endpoint" }],
  ["the engine fails in the middle of a layer", { fault: "error" }],
  ["the connection closes in the middle of a layer", { fault: "disconnect" }],
  ["the image has several platforms", { otherSystem: "linux" }],
])("falls back to docker save when %s", async (_, engine) => {
  expect((await readApp(engine)).usedSave).toBe(true);
});
