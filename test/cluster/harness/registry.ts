import { createHash } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";

const manifestType = "application/vnd.docker.distribution.manifest.v2+json";

/**
 * A registry on the loopback interface that behaves like Docker Hub: it requires a token, and redirects blob downloads
 * to a second server.
 */
export class TestRegistry {
  /** The authorized manifest requests, each in the form "METHOD reference". */
  readonly manifestRequests: string[] = [];
  /** The digest of each downloaded blob. */
  readonly downloads: string[] = [];
  /** The Authorization headers that reached the blob server. */
  readonly leakedHeaders: string[] = [];
  /** Maps digests and tags to their content. */
  readonly contents = new Map<string, Buffer>();
  /** "USER:PASSWORD", if the registry is private. */
  login: string | undefined;
  /** If set, every request for a manifest or blob gets this status. */
  failure: number | undefined;
  token = "first";
  /** Called before each download. The blob is sent only after the returned promise resolves. */
  beforeDownload: (digest: string) => Promise<void> = () => Promise.resolve();
  readonly #api = createServer((request, response) => this.#serveApi(request, response));
  readonly #storage = createServer((request, response) => void this.#serveBlob(request, response));

  async listen(): Promise<this> {
    for (const server of [this.#api, this.#storage]) await once(server.listen(0, "127.0.0.1"), "listening");
    this.host = getHost(this.#api);
    return this;
  }

  host = "";

  close(): void {
    for (const server of [this.#api, this.#storage]) server.close().closeAllConnections();
  }

  add(content: Buffer | object): { readonly digest: string; readonly size: number } {
    // Indent the JSON, so that the manifest's digest changes if a client parses and re-serializes it.
    const bytes = Buffer.isBuffer(content) ? content : Buffer.from(JSON.stringify(content, undefined, 3));
    const digest = `sha256:${createHash("sha256").update(bytes).digest("hex")}`;
    this.contents.set(digest, bytes);
    return { digest, size: bytes.length };
  }

  /**
   * Adds an image that has one layer for each string, and tags the image as `latest`. Returns the image's descriptor.
   */
  push(layers: readonly string[], architecture = "amd64") {
    const config = this.add({ os: "linux", architecture, history: layers });
    const manifest = this.add({
      schemaVersion: 2,
      mediaType: manifestType,
      config: { mediaType: "application/vnd.docker.container.image.v1+json", ...config },
      layers: layers.map((layer) => ({
        mediaType: "application/vnd.docker.image.rootfs.diff.tar.gzip",
        ...this.add(Buffer.from(layer)),
      })),
    });
    this.contents.set("latest", this.contents.get(manifest.digest) ?? Buffer.alloc(0));
    return { mediaType: manifestType, ...manifest, platform: { os: "linux", architecture } };
  }

  #serveApi({ method, url = "", headers }: IncomingMessage, response: ServerResponse): void {
    if (url.startsWith("/token?")) {
      const isAllowed = this.login === undefined || headers.authorization === `Basic ${btoa(this.login)}`;
      return void response.writeHead(isAllowed ? 200 : 401).end(JSON.stringify(isAllowed && { token: this.token }));
    }
    if (headers.authorization !== `Bearer ${this.token}`) {
      const challenge = `Bearer realm="http://${this.host}/token",service="test"`;
      return void response.writeHead(401, { "www-authenticate": challenge }).end();
    }
    const [, kind, reference = ""] = /\/(manifests|blobs)\/([^/]+)$/.exec(url) ?? [];
    if (kind === "manifests") this.manifestRequests.push(`${method} ${reference}`);
    const content = this.contents.get(reference);
    if (this.failure !== undefined || content === undefined) return void response.writeHead(this.failure ?? 404).end();
    if (kind === "blobs")
      return void response.writeHead(307, { location: `http://${getHost(this.#storage)}/${reference}` }).end();
    response.writeHead(200, { "docker-content-digest": this.add(content).digest }).end(content);
  }

  async #serveBlob({ url = "", headers }: IncomingMessage, response: ServerResponse): Promise<void> {
    if (headers.authorization !== undefined) this.leakedHeaders.push(headers.authorization);
    const digest = url.slice(1);
    this.downloads.push(digest);
    await this.beforeDownload(digest);
    response.end(this.contents.get(digest));
  }
}

function getHost(server: Server): string {
  return `127.0.0.1:${(server.address() as AddressInfo).port}`; // The cast is safe, because the server listens on TCP.
}

export function encodeAuth(username: string, password: string): string {
  return Buffer.from(JSON.stringify({ username, password })).toString("base64url");
}
