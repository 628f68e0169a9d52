import { once } from "node:events";
import { createServer, type IncomingMessage, request, type ServerResponse } from "node:http";
import { gunzipSync } from "node:zlib";
import { getContentDigest } from "../../../base/io/digest.ts";
import type { ImageSummary, PushImageRequest, PushImageResponse } from "../../../model/image/api.ts";
import { parseConfig } from "../local/exported-image.ts";

/** Serves the image routes and the node list from memory, and forwards all other requests to a cluster. */
export class FakeStore {
  readonly host: string;
  images: readonly ImageSummary[] = [];
  /** The contents of the uploaded layers, in order. */
  readonly uploads: string[] = [];
  /** The HTTP status codes that the next uploads fail with, in order. */
  readonly uploadFailures: number[] = [];
  architectures: readonly string[] = ["x86_64", "x86_64"];
  readonly #server = createServer((incoming, response) => {
    this.#handle(incoming, response).catch((error: Error) => response.destroy(error));
  });
  readonly #clusterSocket: string;

  static async start(socket: string, clusterHost: string): Promise<FakeStore> {
    const store = new FakeStore(socket, clusterHost);
    await once(store.#server.listen(socket), "listening");
    return store;
  }

  private constructor(socket: string, clusterHost: string) {
    this.host = `unix://${socket}`;
    this.#clusterSocket = clusterHost.slice("unix://".length);
  }

  stop(): void {
    this.#server.close().closeAllConnections();
  }

  async #handle(incoming: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method, url: path = "", headers } = incoming;
    const url = new URL(path.replace(/^\/v[\d.]+/, ""), "http://store.test");
    if (url.pathname !== "/nodes" && !url.pathname.startsWith("/skein/v1/images")) {
      const forwarded = request({ socketPath: this.#clusterSocket, method, path, headers, agent: false }, (reply) =>
        reply.pipe(response.writeHead(reply.statusCode ?? 500, reply.headers)),
      );
      incoming.pipe(forwarded.on("error", () => response.destroy()));
      return;
    }
    const body = Buffer.concat(await incoming.toArray());
    const [status, value] = this.#respond(`${method} ${url.pathname}`, url.searchParams, body);
    response.writeHead(status, status === 503 ? { "retry-after": "1" } : {}).end(JSON.stringify(value));
  }

  #respond(route: string, query: URLSearchParams, body: Buffer): readonly [status: number, value: unknown] {
    if (route === "GET /nodes") return [200, this.architectures.map(createNode)];
    switch (route) {
      case "GET /skein/v1/images":
        return [200, this.images];
      case "POST /skein/v1/images/missing": {
        const stored = this.uploads.map((content) => getContentDigest(Buffer.from(content)));
        return [200, { Missing: JSON.parse(body.toString()).DiffIDs.filter((id: string) => !stored.includes(id)) }];
      }
      case "POST /skein/v1/images/layers": {
        const failure = this.uploadFailures.shift();
        if (failure !== undefined) return [failure, { message: failure === 503 ? "no leader" : "no space left on w1" }];
        const content = gunzipSync(body);
        if (getContentDigest(content) !== query.get("diffId")) return [400, { message: "wrong diff ID" }];
        this.uploads.push(content.toString());
        return [200, { DiffID: getContentDigest(content), Digest: getContentDigest(body), Size: body.length }];
      }
      case "POST /skein/v1/images":
        return [200, this.#commit(JSON.parse(body.toString()), query.get("stack") ?? "")];
      case "DELETE /skein/v1/images": {
        const image = this.images.find(({ Tags }) => Tags.includes(query.get("name") ?? ""));
        this.images = this.images.filter((other) => other !== image);
        return image ? [200, { Untagged: image.Tags, Deleted: image.Digest }] : [404, { message: "No such image" }];
      }
      default:
        return [404, { message: "page not found" }];
    }
  }

  #commit({ Name, Configs }: PushImageRequest, Stack: string): PushImageResponse {
    const configs = Configs.map((config) => parseConfig(Buffer.from(config, "base64")));
    const Digest = getContentDigest(Buffer.from(Configs.join()));
    const Platforms = configs.map(({ platform }) => platform);
    const Nodes = ["m1", "w1"].map((Hostname) => ({ ID: Hostname, Hostname, Available: true }));
    const details = { Size: 2_048, UpdatedAt: new Date(0).toISOString(), Services: [] };
    const image = { ...details, Digest, Tags: [Name], Stack, Platforms, Nodes, ImageIDs: configs.map(({ id }) => id) };
    this.images = [...this.images.filter(({ Tags }) => !Tags.includes(Name)), image];
    return { Reference: `${Name}@${Digest}`, Digest, Platforms, Nodes: ["m1", "w1"], Warnings: [] };
  }
}

function createNode(Architecture: string, index: number) {
  const Description = { Hostname: `n${index}`, Platform: { OS: "linux", Architecture } };
  return { ID: `n${index}`, Spec: { Role: "worker", Labels: {} }, Status: { Addr: "10.0.0.1" }, Description };
}
