import { createHash } from "node:crypto";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { Duplex } from "node:stream";

/** A minimal fake Docker Engine 20.10 on a real Unix socket. */
export class FakeEngine {
  /** "METHOD /path?query" of each request. */
  readonly requests: string[] = [];
  networks: Record<string, unknown>[] = [
    { Name: "bridge", Id: "b".repeat(64), Scope: "local", Driver: "bridge", Labels: {}, Containers: {} },
    { Name: "host", Id: "d".repeat(64), Scope: "local", Driver: "host", Labels: {}, Containers: {} },
  ];
  /** Called with each open `/events` response. */
  onEvents: (response: ServerResponse) => void = () => undefined;
  /** Called when a client of `/slow` disconnects. */
  onAborted: () => void = () => undefined;
  /** Called on a request to `/silent`, which never responds. */
  onSilentRequest: () => void = () => undefined;
  /** Replaces the response to `/info`. */
  info: object | undefined;
  uploadedBytes = 0;
  readonly bodies: string[] = [];
  /** Returns the response for a path and body. If it returns undefined, the request is echoed. */
  replyTo: (path: string, body: string) => { readonly status: number; readonly value: unknown } | undefined = () =>
    undefined;
  readonly #server: Server;
  readonly #sockets = new Set<Duplex>();

  constructor() {
    this.#server = createServer({ maxHeaderSize: 1024 * 1024 }, (request, response) =>
      this.#respond(request, response),
    );
    this.#server.on("connection", (socket) => {
      this.#sockets.add(socket);
      socket.once("close", () => this.#sockets.delete(socket));
    });
    this.#server.on("upgrade", (request, socket, head) => this.#upgrade(request, socket, head));
  }

  /** The number of open connections. */
  get connections(): number {
    return this.#sockets.size;
  }

  listen(path: string): Promise<void> {
    return new Promise((resolve) => this.#server.listen(path, resolve));
  }

  close(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    return new Promise((resolve) => {
      this.#server.close(() => resolve());
    });
  }

  #respond(request: IncomingMessage, response: ServerResponse): void {
    const url = request.url ?? "/";
    this.requests.push(`${request.method} ${url}`);
    const path = url.replace(/^\/v1\.\d+/, "").split("?", 1)[0] ?? "";
    const json: Json = (status, value) => {
      response.writeHead(status, {
        "Content-Type": "application/json",
        "Api-Version": "1.41",
        Server: "Docker/20.10 (linux)",
      });
      response.end(`${JSON.stringify(value)}\n`);
    };
    const fixed = (path === "/info" ? this.info : undefined) ?? documents[path];
    if (/^\/v1\.(4[2-9]|5)/.test(url)) json(400, { message: "client version is too new" });
    else if (fixed !== undefined) json(200, fixed);
    else if (path === "/_ping") response.writeHead(200, { "Builder-Version": "2" }).end("OK");
    else if (path === "/networks") json(200, this.#listNetworks(url));
    else if (path.startsWith("/networks/") && request.method === "GET") this.#network(path.slice(10), json);
    else if (path === "/events") this.#events(response);
    else if (path === "/upload") this.#upload(request, json);
    else if (path === "/slow") this.#slow(response);
    else if (path === "/silent") this.#silent(response);
    else if (/\/(attach|start)$/.test(path)) hijackWithoutUpgrade(request);
    else this.#echo(request, json);
  }

  #events(response: ServerResponse): void {
    response.writeHead(200, { "Content-Type": "application/json" });
    response.flushHeaders();
    this.onEvents(response);
  }

  #silent(response: ServerResponse): void {
    response.once("close", () => this.onAborted());
    this.onSilentRequest();
  }

  #slow(response: ServerResponse): void {
    response.writeHead(200, { "Content-Type": "application/json" });
    response.write("begin\n");
    response.once("close", () => this.onAborted());
  }

  #listNetworks(url: string): unknown[] {
    const filters = new URLSearchParams(url.split("?")[1]).get("filters") ?? "";
    if (!filters.includes('"label":["skein.network"]')) return this.networks;
    return this.networks.filter((network) => JSON.stringify(network["Labels"])?.includes("skein.network"));
  }

  #network(key: string, json: Json): void {
    const found = this.networks.find(({ Name, Id }) => Name === key || String(Id).startsWith(key));
    if (found === undefined) json(404, { message: `network ${key} not found` });
    else json(200, found);
  }

  /** Reads one chunk per event loop iteration, which is slower than any client. */
  #upload(request: IncomingMessage, json: Json): void {
    const hash = createHash("sha256");
    request.on("data", (part: Buffer) => {
      this.uploadedBytes += part.length;
      hash.update(part);
      request.pause();
      setImmediate(() => request.resume());
    });
    request.on("end", () => json(200, { bytes: this.uploadedBytes, sha256: hash.digest("hex") }));
  }

  #echo(request: IncomingMessage, json: Json): void {
    const parts: Buffer[] = [];
    request.on("data", (part: Buffer) => parts.push(part));
    request.on("end", () => {
      const body = Buffer.concat(parts).toString();
      this.bodies.push(body);
      const reply = this.replyTo(request.url ?? "", body);
      json(reply?.status ?? 200, reply?.value ?? { url: request.url, headers: request.headers, body });
    });
  }

  #upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void {
    this.requests.push(`UPGRADE ${request.method} ${request.url}`);
    if (request.url?.includes("missing")) {
      const body = '{"message":"No such exec instance"}\n';
      const headers = `Content-Type: application/json\r\nContent-Length: ${body.length}`;
      socket.write(`HTTP/1.1 404 Not Found\r\n${headers}\r\n\r\n${body}`);
      if (request.headers.connection?.includes("close")) socket.end();
      return;
    }
    const length = Number(request.headers["content-length"] ?? 0);
    socket.write("HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n");
    if (request.url?.includes("burst")) {
      socket.end("x".repeat(burstBytes)); // Half-closes, because the client may still be sending.
      return;
    }
    let received = head;
    const begin = (part: Buffer): void => {
      received = Buffer.concat([received, part]);
      if (received.length < length) return;
      for (const source of [request, socket]) source.off("data", begin);
      if (received.length > length) socket.unshift(received.subarray(length));
      echoUntilEnd(socket, `body:${received.subarray(0, length)};`);
    };
    // Node.js 24 delivers the body in `head` and on the socket. Node.js 26 delivers the body on the request stream.
    for (const source of [request, socket]) source.on("data", begin);
    begin(Buffer.alloc(0));
  }
}

/** The output size of a command that exits immediately. */
export const burstBytes = 1_000_000;

type Json = (status: number, value: unknown) => void;

export const busyboxDigest = `sha256:${"b".repeat(64)}`;

const documents: Readonly<Record<string, unknown>> = {
  "/distribution/busybox:latest/json": {
    Descriptor: { mediaType: "application/vnd.docker.distribution.manifest.v2+json", digest: busyboxDigest, size: 1 },
    Platforms: [{ architecture: "amd64", os: "linux" }],
  },
  "/version": {
    Version: "20.10.24",
    ApiVersion: "1.41",
    MinAPIVersion: "1.12",
    Os: "linux",
    Arch: "amd64",
    Components: [{ Name: "Engine", Version: "20.10.24", Details: { ApiVersion: "1.41" } }],
  },
  "/info": { ID: "engine-id", Name: "one", NCPU: 2, Swarm: { LocalNodeState: "inactive" } },
};

/** Hijacks the connection like dockerd: a plain 200, then raw bytes in both directions until both sides close. */
function hijackWithoutUpgrade(request: IncomingMessage): void {
  const { socket } = request;
  const parts: Buffer[] = [];
  request.on("data", (part: Buffer) => parts.push(part));
  request.on("end", () => {
    socket.on("data", () => undefined);
    for (const event of ["data", "end"]) socket.removeAllListeners(event);
    socket.write("HTTP/1.1 200 OK\r\nContent-Type: application/vnd.docker.raw-stream\r\n\r\n");
    echoUntilEnd(socket, `body:${Buffer.concat(parts)};`);
  });
}

/**
 * Echoes input and sends a final message after the peer closes its side. That message arrives only if half-close is
 * preserved.
 */
function echoUntilEnd(socket: Duplex, greeting: string): void {
  socket.write(greeting);
  socket.on("data", (part: Buffer) => socket.write(part));
  socket.on("end", () => socket.end("after the end"));
  socket.on("error", () => socket.destroy());
}
