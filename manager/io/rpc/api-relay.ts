import { createServer, type Server } from "node:https";
import { isIP } from "node:net";
import type { TLSSocket } from "node:tls";
import type { Cluster } from "../../../model/cluster/cluster.ts";
import { getTrustedRoots } from "../../../model/cluster/root-ca.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getHost } from "../../../model/network/host-port.ts";
import { getHostname } from "../../../model/node/description.ts";
import type { Node } from "../../../model/node/node.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { asId, type NodeId } from "../../../model/shared/id.ts";
import { parseWorkerIdentity } from "../../ca/identity.ts";
import type { ServerNames } from "../../ca/io/server-certificate.ts";
import type { SignerOptions } from "../../ca/io/signer.ts";

/*
 * Relays API connections from a worker or a locked manager to a manager. The relaying node cannot sign a server
 * certificate for the API. It must not be given a certificate either, because it could then collect the tokens of
 * clients. The manager therefore completes the TLS handshake, and responds to every request with an error that explains
 * why the node cannot serve the request. The private key stays on the manager, and relayed requests are never executed.
 *
 * Protocol: the node sends one line of JSON. The manager accepts the connection by replying with one byte. The client's
 * bytes then follow.
 */

/** The ALPN name of relayed connections. */
export const apiRelayProtocol = "skein-api-relay";
/** The maximum number of relayed connections that a manager keeps open. */
export const maxApiRelays = 64;
const apiRelayTimeoutMs = 30_000;

export const unavailableReasons = {
  worker: "this node is a worker and cannot authenticate clients: connect to a swarm manager",
  locked: new SkeinError("LOCKED", {}).message,
  starting: "this manager has not received the cluster state yet: retry in a moment, or connect to another manager",
} as const;

export interface ApiRelayRequest extends ServerNames {
  readonly nodeId: NodeId;
  readonly reason: keyof typeof unavailableReasons;
}

interface Responder {
  readonly purpose: string;
  readonly createdAt: number;
  readonly server: Promise<Server>;
}

const maxRequestBytes = 16_384;
/**
 * The minimum time between signing two certificates for the same node. This limits the load that a node can put on the
 * manager.
 */
const signingIntervalMs = 5_000;
const responderLifetimeMs = 600_000;

/** The manager's end of relayed API connections. */
export class ApiRelayHandler {
  readonly #options: SignerOptions & { readonly view: () => Pick<View, "cluster" | "node"> };
  readonly #responders = new Map<string, Responder>();

  constructor(options: SignerOptions & { readonly view: () => Pick<View, "cluster" | "node"> }) {
    this.#options = options;
  }

  /** Closes the connection if the request is invalid or the CA does not sign. The node then tries the next manager. */
  handle(socket: TLSSocket): void {
    const deadline = setTimeout(() => socket.destroy(), apiRelayTimeoutMs);
    socket.once("close", () => clearTimeout(deadline));
    this.#accept(socket).catch(() => socket.destroy());
  }

  async #accept(socket: TLSSocket): Promise<void> {
    const request = parseRequest(await readLine(socket));
    const view = this.#options.view();
    const [cluster, node] = [view.cluster(), view.node(request.nodeId)];
    if (cluster === undefined || node === undefined) throw new Error("the node is not part of this swarm");
    // An unauthenticated peer, such as a locked manager after a reboot, gets a certificate only for the names that are
    // stored in the cluster state.
    const isAuthenticated =
      socket.authorized && parseWorkerIdentity(socket.getPeerCertificate().subject)?.nodeId === node.id;
    const subject = isAuthenticated ? { names: request.names, addresses: request.addresses } : getStoredNames(node);
    const server = await this.#getResponder(`${node.id}/${request.reason}/${isAuthenticated}`, {
      cluster,
      subject,
      message: unavailableReasons[request.reason],
    });
    socket.write("\n", () => server.emit("connection", socket));
  }

  #getResponder(key: string, spec: ResponderSpec): Promise<Server> {
    const now = this.#options.clock.monotonic();
    for (const [other, { createdAt }] of this.#responders) {
      if (now - createdAt > responderLifetimeMs) this.#responders.delete(other);
    }
    const purpose = JSON.stringify([spec.subject, getTrustedRoots(spec.cluster)]);
    const cached = this.#responders.get(key);
    if (cached !== undefined && (cached.purpose === purpose || now - cached.createdAt < signingIntervalMs))
      return cached.server;
    const server = createResponder(spec, this.#options);
    this.#responders.set(key, { purpose, createdAt: now, server });
    // If signing fails, store an empty `purpose`, which matches no request. The signing is then retried by the first
    // request that arrives after `signingIntervalMs`.
    server.catch(() => this.#responders.set(key, { purpose: "", createdAt: now, server }));
    return server;
  }
}

interface ResponderSpec {
  readonly cluster: Cluster;
  readonly subject: ServerNames;
  readonly message: string;
}

async function createResponder({ cluster, subject, message }: ResponderSpec, options: SignerOptions): Promise<Server> {
  const { signServerCertificate } = await import("../../ca/io/server-certificate.ts");
  const { cert, key } = await signServerCertificate(cluster, subject, options);
  const body = `${JSON.stringify({ message })}\n`;
  const headers = {
    "content-type": "application/json",
    "content-length": Buffer.byteLength(body),
    connection: "close",
  };
  return createServer({ cert, key, minVersion: "TLSv1.2" }, (request, response) => {
    // Read the whole request body before responding. Otherwise a client that is still sending would get a connection
    // reset instead of the response.
    request.resume().once("end", () => response.writeHead(503, headers).end(body));
  });
}

function readLine(socket: TLSSocket): Promise<string> {
  const { promise, resolve, reject } = Promise.withResolvers<string>();
  let text = "";
  const receive = (chunk: Buffer): void => {
    text += chunk.toString("latin1");
    if (text.length > maxRequestBytes) reject(new Error("the request is too large"));
    if (!text.endsWith("\n")) return;
    socket.off("data", receive).pause();
    resolve(text);
  };
  socket.on("data", receive).once("close", () => reject(new Error("the connection was closed")));
  return promise;
}

function parseRequest(line: string): ApiRelayRequest {
  // The cast is safe because each field is validated below.
  const { nodeId, reason, names, addresses } = JSON.parse(line) as Record<string, unknown>;
  const isReason = (value: unknown): value is ApiRelayRequest["reason"] =>
    typeof value === "string" && Object.hasOwn(unavailableReasons, value);
  if (typeof nodeId !== "string" || !isReason(reason) || !Array.isArray(names) || !Array.isArray(addresses)) {
    throw new Error("the request is malformed");
  }
  return { nodeId: asId(nodeId), reason, ...splitNames([...names, ...addresses].map(String)) };
}

function getStoredNames(node: Node): ServerNames {
  const advertisedHosts = node.manager === undefined ? [] : [getHost(node.manager.address)];
  const loopbackNames = ["localhost", "127.0.0.1", "::1"];
  return splitNames([
    getHostname(node),
    node.status.address,
    node.dataPathAddress,
    ...advertisedHosts,
    ...loopbackNames,
  ]);
}

/** Separates DNS names from IP addresses, and drops everything else. */
export function splitNames(hosts: readonly string[]): ServerNames {
  const sorted = [...new Set(hosts)].sort();
  return {
    names: sorted.filter((host) => isIP(host) === 0 && /^[\w.-]{1,253}$/.test(host)),
    addresses: sorted.filter((host) => isIP(host) !== 0),
  };
}
