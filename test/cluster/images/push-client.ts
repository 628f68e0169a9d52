import { createHash } from "node:crypto";
import { readdirSync } from "node:fs";
import { type ClientRequest, request } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import { expect } from "vitest";
import { type ImageSummary, layerContentType } from "../../../model/image/api.ts";
import type { TestNode } from "../harness/cluster.ts";

type Reply = Awaited<ReturnType<TestNode["request"]>>;

export const sha256 = (data: string | Buffer): string => `sha256:${createHash("sha256").update(data).digest("hex")}`;

export const getBlobDirectory = ({ stateDir }: TestNode): string => join(stateDir, "images/blobs/sha256");
export const hasLayer = (node: TestNode, layer: string): boolean =>
  readdirSync(getBlobDirectory(node)).includes(sha256(gzipSync(layer)).slice("sha256:".length));

/** Returns the base64-encoded config of an image that has one layer for each string. */
export function createConfig(layers: readonly string[], architecture = "amd64"): string {
  return btoa(JSON.stringify({ os: "linux", architecture, rootfs: { type: "layers", diff_ids: layers.map(sha256) } }));
}

/** Calls the image store's API on a socket. */
export class PushClient {
  readonly #socketPath: string;
  readonly #stack: string;

  constructor(socketPath: string, stack = "") {
    this.#socketPath = socketPath;
    this.#stack = stack;
  }

  /** Starts a request. The caller writes the body and ends the request. */
  open(method: string, path: string, headers: Record<string, string>): { call: ClientRequest; reply: Promise<Reply> } {
    const { promise: reply, resolve, reject } = Promise.withResolvers<Reply>();
    const stack = this.#stack === "" ? "" : `${path.includes("?") ? "&" : "?"}stack=${this.#stack}`;
    const call = request({ socketPath: this.#socketPath, method, path: path + stack, headers }, (response) => {
      const status = response.statusCode ?? 0;
      text(response).then((body) => resolve({ status, body: body === "" ? undefined : JSON.parse(body) }), reject);
    });
    call.on("error", reject);
    return { call, reply };
  }

  request(method: string, path: string, body?: unknown, headers: Record<string, string> = {}): Promise<Reply> {
    const type = body === undefined ? {} : { "content-type": "application/json" };
    const { call, reply } = this.open(method, path, { ...type, ...headers });
    call.end(body === undefined ? undefined : JSON.stringify(body));
    return reply;
  }

  async listMissing(layers: readonly string[]): Promise<readonly string[]> {
    const { body } = await this.request("POST", "/skein/v1/images/missing", { DiffIDs: layers.map(sha256) });
    return layers.filter((layer) => body.Missing.includes(sha256(layer)));
  }

  openUpload(layer: string): ReturnType<PushClient["open"]> {
    return this.open("POST", `/skein/v1/images/layers?diffId=${sha256(layer)}`, { "content-type": layerContentType });
  }

  upload(layer: string, bytes: Buffer = gzipSync(layer)): Promise<Reply> {
    const { call, reply } = this.openUpload(layer);
    call.end(bytes);
    return reply;
  }

  async uploadMissing(layers: readonly string[]): Promise<void> {
    for (const layer of await this.listMissing(layers)) expect(await this.upload(layer)).toMatchObject({ status: 201 });
  }

  commit(Name: string, layers: readonly string[], headers: Record<string, string> = {}): Promise<Reply> {
    return this.request("POST", "/skein/v1/images", { Name, Configs: [createConfig(layers)] }, headers);
  }

  /** Pushes an image, and returns its digest. */
  async push(name: string, layers: readonly string[]): Promise<string> {
    await this.uploadMissing(layers);
    const reply = await this.commit(name, layers);
    expect(reply, reply.body.message).toMatchObject({ status: 200 });
    return reply.body.Digest;
  }

  async list(): Promise<readonly ImageSummary[]> {
    return (await this.request("GET", "/skein/v1/images")).body;
  }
}
