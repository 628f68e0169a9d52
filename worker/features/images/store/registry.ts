import { hash, randomBytes } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { getErrorMessage } from "../../../../base/error.ts";
import type { BlobDescriptor } from "../../../../model/image/image.ts";
import { writeChunks } from "../../../../proto/blob-channel.ts";
import { parseRange, RegistryError, resolveRequest, type ServedImage } from "./registry-request.ts";

/** The image that a token grants access to. */
export interface ImageAccessGrant extends ServedImage {
  /** Ensures that an intact copy of the blob is available to `read`. */
  prepare(blob: BlobDescriptor): Promise<void>;
  /** Yields the bytes from `start` to `end` (exclusive). */
  read(blob: BlobDescriptor, start: number, end: number): AsyncIterable<Uint8Array>;
}

export interface RegistryAccess {
  /** The registry's address, such as "127.0.0.1:41234". */
  readonly address: string;
  /** The password for HTTP basic authentication. The user name is ignored. */
  readonly token: string;
}

/**
 * If a blob is not available within this time, the registry sends the response headers early. Otherwise containerd
 * would time out waiting for the headers.
 */
const headerDelayMs = 10_000;
/** Any local user can connect to the registry. This limit prevents a user from exhausting skeind's file descriptors. */
const maxConnections = 512;

/**
 * A minimal OCI registry on the loopback interface. The local engine pulls images from this registry. Engines allow
 * plain HTTP for loopback addresses, and never use a proxy for them. The registry starts listening when the first pull
 * begins.
 */
export class LoopbackRegistry {
  /**
   * The grants, keyed by the hash of their token. Hashing ensures that the lookup time reveals nothing about valid
   * tokens.
   */
  readonly #grants = new Map<string, { readonly grant: ImageAccessGrant; readonly responses: Set<ServerResponse> }>();
  #server: Promise<Server> | undefined;

  /** Calls `pull` with a new token. The token is valid until `pull` succeeds or fails. */
  async withAccess<Result>(
    grant: ImageAccessGrant,
    pull: (access: RegistryAccess) => Promise<Result>,
  ): Promise<Result> {
    const token = randomBytes(32).toString("base64url");
    const responses = new Set<ServerResponse>();
    this.#grants.set(hash("sha256", token), { grant, responses });
    let hasFailed = true;
    try {
      this.#server ??= this.#listen();
      const { port } = (await this.#server).address() as AddressInfo; // The cast is safe for a TCP server.
      const result = await pull({ address: `127.0.0.1:${port}`, token });
      hasFailed = false;
      return result;
    } finally {
      this.#grants.delete(hash("sha256", token));
      for (const response of responses) response.destroy();
      // After a failed pull, close the server so that the next pull uses a different port. A published port with the
      // same number may have intercepted the connections and caused the failure.
      if (hasFailed && this.#grants.size === 0) await this.close();
    }
  }

  async close(): Promise<void> {
    const serverPromise = this.#server;
    this.#server = undefined;
    const server = await serverPromise?.catch(() => undefined); // Ignore a listen error here, because `withAccess` has already thrown it.
    server?.close().closeAllConnections();
  }

  async #listen(): Promise<Server> {
    const options = { headersTimeout: 10_000, requestTimeout: 10_000 };
    const server = createServer(options, (request, response) => {
      this.#respond(request, response).catch((error: unknown) => sendError(response, error));
    });
    server.maxConnections = maxConnections;
    await once(server.listen(0, "127.0.0.1"), "listening");
    return server.on("error", () => undefined); // An accept error affects only one pull, so ignore it.
  }

  async #respond(request: IncomingMessage, response: ServerResponse): Promise<void> {
    response.setHeader("Docker-Distribution-API-Version", "registry/2.0");
    const access = this.#grants.get(hash("sha256", getPassword(request)));
    if (access === undefined) {
      response.setHeader("WWW-Authenticate", 'Basic realm="skein"');
      throw new RegistryError(401, "UNAUTHORIZED", "authentication required");
    }
    const { grant, responses } = access;
    responses.add(response);
    response.once("close", () => responses.delete(response));
    const { method = "", url = "", headers } = request;
    const content = resolveRequest(method, url, grant);
    if (content === undefined) return sendJson(response, 200, {});
    const { blob, contentType } = content;
    const range = method === "GET" ? parseRange(headers.range, blob.size) : undefined;
    if (range === "unsatisfiable") {
      response.setHeader("Content-Range", `bytes */${blob.size}`);
      throw new RegistryError(416, "SIZE_INVALID", `the range is outside the ${blob.size} bytes of the blob`);
    }
    const { start, end } = range ?? { start: 0, end: blob.size };
    const sendHeaders = (): void => {
      if (response.headersSent) return;
      response.writeHead(range === undefined ? 200 : 206, {
        "Content-Type": contentType,
        "Content-Length": end - start,
        "Docker-Content-Digest": blob.digest,
        "Accept-Ranges": "bytes",
        ...(range !== undefined && { "Content-Range": `bytes ${start}-${end - 1}/${blob.size}` }),
      });
      response.flushHeaders();
    };
    if (method === "GET") {
      const timer = setTimeout(sendHeaders, headerDelayMs);
      await grant.prepare(blob).finally(() => clearTimeout(timer));
    }
    sendHeaders();
    response.strictContentLength = method === "GET";
    if (method === "GET") await writeChunks(response, grant.read(blob, start, end));
    response.end();
  }
}

function getPassword({ headers }: IncomingMessage): string {
  const [, encoded = ""] = /^Basic +(\S+)$/i.exec(headers.authorization ?? "") ?? [];
  const credentials = Buffer.from(encoded, "base64").toString();
  return credentials.slice(credentials.indexOf(":") + 1);
}

function sendError(response: ServerResponse, error: unknown): void {
  if (response.headersSent) return void response.destroy();
  const { status, code } = error instanceof RegistryError ? error : { status: 503, code: "UNAVAILABLE" };
  if (status === 405) response.setHeader("Allow", "GET, HEAD");
  sendJson(response, status, { errors: [{ code, message: getErrorMessage(error) }] });
}

function sendJson(response: ServerResponse, status: number, value: object): void {
  const body = Buffer.from(JSON.stringify(value));
  response.writeHead(status, { "Content-Type": "application/json", "Content-Length": body.length }).end(body);
}
