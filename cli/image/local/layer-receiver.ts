import { once } from "node:events";
import type { FileHandle } from "node:fs/promises";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { getContentDigest } from "../../../base/io/digest.ts";
import type { FileRange, Spool } from "./spool.ts";

/**
 * Use the same port for every push if possible. Docker caches layer digests per registry address, so it does not have
 * to compress a layer again for the same address.
 */
const preferredPort = 23_770;
const maxManifestBytes = 4 * 2 ** 20;

/**
 * A minimal, write-only registry that receives a `docker push` on the loopback interface. Any local user can connect to
 * it. This is safe, because it serves no data, and the image config and layers are verified by digest after the push.
 */
export class LayerReceiver {
  readonly #spool: Spool;
  readonly #server: Server;
  readonly #uploads: { readonly file: FileHandle; size: number }[] = [];
  /** The received blobs, by the digest that the sender specified. */
  readonly blobs = new Map<string, FileRange>();
  /** The received manifests, by tag. */
  readonly manifests = new Map<string, Buffer>();
  /** Selects the blobs that this registry claims to have already. Docker does not send those blobs. */
  isSkipped: (digest: string) => boolean = () => false;
  /** Called with the reason if a blob cannot be stored. */
  onError: (error: unknown) => void = () => undefined;

  constructor(spool: Spool) {
    this.#spool = spool;
    this.#server = createServer({ requestTimeout: 0 }, (request, response) => {
      this.#handle(request, response).catch(() => response.destroy());
    });
  }

  /** Returns the address, such as "127.0.0.1:23770". */
  async listen(): Promise<string> {
    const listenOn = (port: number) => once(this.#server.listen(port, "127.0.0.1"), "listening");
    await listenOn(preferredPort).catch(() => listenOn(0));
    return `127.0.0.1:${(this.#server.address() as AddressInfo).port}`; // The cast is safe for a TCP server.
  }

  close(): void {
    this.#server.close().closeAllConnections();
  }

  async #handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { pathname, searchParams } = new URL(request.url ?? "/", "http://localhost");
    const [, kind, reference = ""] = /\/(manifests|blobs\/uploads|blobs)\/([^/]*)$/.exec(pathname) ?? [];
    const reply = (status: number, headers: Readonly<Record<string, string | number>> = {}): void =>
      void response.writeHead(status, { "content-length": 0, ...headers }).end();
    switch (`${request.method} ${kind}`) {
      case "HEAD blobs":
        if (!this.blobs.has(reference) && !this.isSkipped(reference)) return reply(404);
        // The size of a skipped blob is unknown, so report a placeholder size. This is harmless, because Docker only
        // copies the size into the manifest, and Skein never reads the sizes in that manifest.
        return reply(200, {
          "content-length": this.blobs.get(reference)?.size ?? 1,
          "docker-content-digest": reference,
        });
      case "POST blobs/uploads": {
        const id = this.#uploads.push({ file: await this.#store(this.#spool.createFile()), size: 0 }) - 1;
        return reply(202, { location: `${pathname}${id}`, "docker-upload-uuid": id });
      }
      case "PATCH blobs/uploads":
      case "PUT blobs/uploads": {
        const upload = this.#uploads[Number(reference)];
        if (upload === undefined) return reply(404);
        for await (const chunk of request as AsyncIterable<Buffer>) {
          const writePromise = upload.file
            .writeFile(chunk)
            .catch((error) => Promise.reject(this.#spool.toWriteError(error)));
          await this.#store(writePromise);
          upload.size += chunk.length;
        }
        if (request.method === "PATCH")
          return reply(202, { location: pathname, range: `0-${upload.size - 1}`, "docker-upload-uuid": reference });
        const digest = searchParams.get("digest") ?? "";
        this.blobs.set(digest, { ...upload, start: 0 });
        return reply(201, { "docker-content-digest": digest });
      }
      case "PUT manifests": {
        if (!(Number(request.headers["content-length"]) <= maxManifestBytes)) return reply(413);
        const manifest = Buffer.concat(await request.toArray());
        this.manifests.set(reference, manifest);
        return reply(201, { "docker-content-digest": getContentDigest(manifest) });
      }
      default:
        return reply(pathname === "/v2/" ? 200 : 404, { "docker-distribution-api-version": "registry/2.0" });
    }
  }

  /** Reports a disk error immediately, because Docker would otherwise retry the upload for about a minute. */
  #store<Result>(operation: Promise<Result>): Promise<Result> {
    operation.catch(this.onError);
    return operation;
  }
}
