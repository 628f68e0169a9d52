import { X509Certificate } from "node:crypto";
import http2 from "node:http2";
import tls from "node:tls";
import * as grpc from "@grpc/grpc-js";
import type { Instant } from "../../../base/clock.ts";
import { getErrorMessage } from "../../../base/error.ts";
import { realClock } from "../../../base/io/real.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { commonServerName } from "../../ca/identity.ts";
import type { Method } from "../rpc/calls.ts";
import { requireManager, tlsVersion } from "../rpc/trust.ts";
import { describeClockSkew } from "./clock-skew.ts";

/**
 * A joining node's first connection to a manager, made before the node has the root CA certificate. The node verifies
 * the connection after fetching that certificate. Unlike a gRPC channel, this connection never reconnects
 * automatically, so all later requests go to the verified manager.
 */
export class JoinConnection {
  readonly #socket: tls.TLSSocket;
  readonly #session: http2.ClientHttp2Session;
  #peerTime: Instant | undefined;

  /** Throws SkeinError UNAVAILABLE, or the signal's reason. */
  static async open(address: string, wait: WaitOptions): Promise<JoinConnection> {
    wait.signal.throwIfAborted();
    const [host, port] = splitAddress(address);
    const serverNameOption = { servername: commonServerName, ALPNProtocols: ["h2"], minVersion: tlsVersion } as const;
    // Accepts any certificate until `verifyManager` checks it. An empty CA list avoids loading the system CAs, which is
    // slow.
    const socket = tls.connect({ host, port, ...serverNameOption, ca: [], rejectUnauthorized: false });
    const failed = (cause: string): SkeinError => {
      return new SkeinError("UNAVAILABLE", { reason: `failed to connect to ${address}: ${cause}` });
    };
    await waitOrDestroy(
      socket,
      { ...wait, createTimeoutError: () => failed("connection timed out") },
      (resolve, reject) => {
        socket.once("secureConnect", resolve);
        socket.once("error", (error) => reject(failed(error.message)));
        socket.once("close", () => reject(failed("the connection was closed")));
      },
    );
    const session = http2.connect(`https://${commonServerName}`, { createConnection: () => socket });
    // Ignore session errors, because each pending call receives the error on its own stream.
    session.on("error", () => undefined);
    return new JoinConnection(socket, session);
  }

  private constructor(socket: tls.TLSSocket, session: http2.ClientHttp2Session) {
    this.#socket = socket;
    this.#session = session;
  }

  /** Throws SkeinError UNKNOWN unless the peer has a valid manager certificate signed by this root CA (PEM). */
  verifyManager(root: string): void {
    const peer = this.#socket.getPeerX509Certificate();
    const chain = peer === undefined ? undefined : buildChain(new X509Certificate(root), peer);
    if (peer === undefined || chain === undefined)
      throw untrustedCertificateError("it is not signed by the swarm's root CA");
    const now = realClock.now();
    const isWithinValidity = chain.every(
      (certificate) => certificate.validFromDate.getTime() <= now && now <= certificate.validToDate.getTime(),
    );
    if (!isWithinValidity) {
      const clocks = describeClockSkew(this.#peerTime, now);
      throw untrustedCertificateError(`it has expired or is not yet valid${clocks === undefined ? "" : `: ${clocks}`}`);
    }
    const rejection = requireManager(commonServerName, peer.toLegacyObject());
    if (rejection !== undefined) throw untrustedCertificateError(rejection.message);
  }

  /** The peer's clock, as reported in its last response. */
  get peerTime(): Instant | undefined {
    return this.#peerTime;
  }

  /** Makes one unary call. Throws a gRPC error, as a channel would, or the signal's reason. */
  async call<Request, Response>(
    { path, requestSerialize, responseDeserialize }: Method<Request, Response>,
    request: Request,
    wait: WaitOptions,
  ): Promise<Response> {
    wait.signal.throwIfAborted();
    const stream = this.#session.request({ ":method": "POST", ":path": path, ...callHeaders });
    const status = collectMetadata(stream);
    const body = readBody(stream);
    const createTimeoutError = (): Error =>
      createServiceError(grpc.status.DEADLINE_EXCEEDED, `request to ${path} timed out`);
    await waitOrDestroy(stream, { ...wait, createTimeoutError }, (resolve, reject) => {
      stream.once("end", resolve);
      stream.once("error", (error) => reject(createServiceError(grpc.status.UNAVAILABLE, getErrorMessage(error))));
      stream.once("close", () => reject(createServiceError(grpc.status.UNAVAILABLE, "the connection was closed")));
      stream.end(encodeFrame(requestSerialize(request)));
    });
    const time = Date.parse(String(status()["date"]));
    if (!Number.isNaN(time)) this.#peerTime = time;
    const failure = findFailure(status());
    if (failure !== undefined) throw failure;
    return responseDeserialize(decodeFrame(body()));
  }

  close(): void {
    this.#session.destroy();
    this.#socket.destroy();
  }
}

/**
 * Returns the certificate chain from the peer to the root CA, inclusive, or undefined if there is no valid chain.
 * During a CA rotation, the chain includes an intermediate certificate.
 */
function buildChain(root: X509Certificate, peer: X509Certificate): readonly X509Certificate[] | undefined {
  const chain = [peer];
  for (let certificate = peer; chain.length <= maxChainLength; chain.push(certificate)) {
    if (certificate.checkIssued(root) && certificate.verify(root.publicKey)) return [...chain, root];
    const next = certificate.issuerCertificate;
    if (next === undefined || !next.ca || !certificate.verify(next.publicKey)) return undefined;
    certificate = next;
  }
  return undefined;
}

const maxChainLength = 3;

const callHeaders = { "content-type": "application/grpc", te: "trailers" } as const;
/** The maximum response size. A manager sends only a certificate and a few addresses. */
const maxResponseBytes = 1024 * 1024;
const prefixBytes = 5;

interface WaitOptions {
  readonly signal: AbortSignal;
  readonly timeoutMs: number;
}

/**
 * Waits until `begin` calls `resolve`. Destroys `resource` if the wait fails, times out, or is aborted by the signal.
 */
async function waitOrDestroy(
  resource: { destroy(): unknown },
  { signal, timeoutMs, createTimeoutError }: WaitOptions & { readonly createTimeoutError: () => Error },
  begin: (resolve: () => void, reject: (error: unknown) => void) => void,
): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const abort = (): void => reject(signal.reason);
  signal.addEventListener("abort", abort, { once: true });
  const timer = setTimeout(() => reject(createTimeoutError()), timeoutMs);
  begin(resolve, reject);
  try {
    await promise;
  } catch (error) {
    resource.destroy();
    throw error;
  } finally {
    clearTimeout(timer);
    signal.removeEventListener("abort", abort);
  }
}

/** Collects the response headers and trailers. Trailers take precedence. An error-only response has no trailers. */
function collectMetadata(stream: http2.ClientHttp2Stream): () => http2.IncomingHttpHeaders {
  let all: http2.IncomingHttpHeaders = {};
  for (const event of ["response", "trailers"] as const) {
    stream.on(event, (headers: http2.IncomingHttpHeaders) => {
      all = { ...all, ...headers };
    });
  }
  return () => all;
}

function readBody(stream: http2.ClientHttp2Stream): () => Buffer {
  const parts: Buffer[] = [];
  let bytes = 0;
  stream.on("data", (part: Buffer) => {
    bytes += part.length;
    if (bytes > maxResponseBytes) stream.destroy(new Error("the response is too large"));
    else parts.push(part);
  });
  return () => Buffer.concat(parts);
}

function encodeFrame(message: Buffer): Buffer {
  const prefix = Buffer.alloc(prefixBytes);
  prefix.writeUInt32BE(message.length, 1);
  return Buffer.concat([prefix, message]);
}

/**
 * Extracts the message from a response. The message is never compressed, because the request does not offer
 * compression.
 */
function decodeFrame(body: Buffer): Buffer {
  const isComplete = body.length >= prefixBytes && body[0] === 0 && body.readUInt32BE(1) === body.length - prefixBytes;
  if (!isComplete) throw createServiceError(grpc.status.INTERNAL, "the response does not contain exactly one message");
  return body.subarray(prefixBytes);
}

function findFailure(headers: http2.IncomingHttpHeaders): Error | undefined {
  const code = Number(headers["grpc-status"] ?? Number.NaN);
  if (code === grpc.status.OK) return undefined;
  if (Number.isNaN(code)) return createServiceError(grpc.status.UNAVAILABLE, "the response has no gRPC status");
  const { ":status": _, ...rest } = headers;
  return createServiceError(
    code,
    decodeURIComponent(String(headers["grpc-message"] ?? "")),
    grpc.Metadata.fromHttp2Headers(rest),
  );
}

function createServiceError(code: grpc.status, details: string, metadata = new grpc.Metadata()): Error {
  return Object.assign(new Error(details), { code, details, metadata });
}

function untrustedCertificateError(cause: string): SkeinError {
  return new SkeinError("UNKNOWN", { reason: `failed to verify the manager's certificate: ${cause}` });
}

function splitAddress(address: string): [host: string, port: number] {
  const at = address.lastIndexOf(":");
  return [address.slice(0, at).replace(/^\[|\]$/g, ""), Number(address.slice(at + 1))];
}
