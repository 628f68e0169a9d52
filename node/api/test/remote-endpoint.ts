import { execFileSync } from "node:child_process";
import { createHash, X509Certificate } from "node:crypto";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import type { IncomingMessage, Server } from "node:http";
import { type RequestOptions, request as secureRequest } from "node:https";
import type { AddressInfo } from "node:net";
import { realClock, realRandom } from "../../../base/io/real.ts";
import { FakeEndpoint } from "../../../manager/api/test/fake-endpoint.ts";
import { sample } from "../../../manager/api/test/fake-manager.ts";
import { FakeNode } from "../../../manager/api/test/fake-node.ts";
import { createRoot, signNode } from "../../../manager/ca/io/certificate.ts";
import { generateKey, getPublicKey } from "../../../manager/ca/io/key.ts";
import { getNodeValidity } from "../../../manager/ca/renewal.ts";
import type { Credentials } from "../../../manager/io/rpc/trust.ts";
import type { Grant } from "../../../model/cluster/access.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { asId } from "../../../model/shared/id.ts";
import { createLogger } from "../../log.ts";
import { serveRemoteApi } from "../remote-server.ts";
import type { TlsFiles } from "../remote-settings.ts";

/** A fake node with the fields that the remote API needs. */
class RemoteNode extends FakeNode {
  credentials: Credentials | undefined;

  get hasLeader(): boolean {
    return this.swarm.hasLeader;
  }
}

/** A directory for DOCKER_CERT_PATH. */
export interface ClientFiles {
  readonly directory: string;
  readonly cert: string;
  readonly key: string;
  /** The public key digest, in the format stored in a grant. */
  readonly digest: string;
}

/** The full API on a loopback TCP port, backed by an in-memory swarm and engine. */
export class RemoteEndpoint {
  readonly base: FakeEndpoint;
  readonly node = new RemoteNode();
  readonly root = createRoot(realClock.now(), realRandom);
  readonly logged: string[] = [];
  readonly servers: Server[] = [];
  readonly clock = { ...realClock };

  static async start(): Promise<RemoteEndpoint> {
    return new RemoteEndpoint(await FakeEndpoint.start());
  }

  private constructor(base: FakeEndpoint) {
    this.base = base;
    base.manager.put("cluster", { ...sample.cluster(), rootCa: this.root });
    this.node.rows = base.manager.view();
    this.node.route = () => {
      if (!this.node.hasLeader) throw new SkeinError("NO_LEADER", {});
      return { kind: "leader", manager: base.manager };
    };
    this.node.credentials = this.#nodeCredentials();
  }

  /** Starts listening, and returns the port. */
  async listen(tls?: TlsFiles, address = "127.0.0.1", requestedPort = 0): Promise<number> {
    const { node, clock, base } = this;
    const log = createLogger({ level: "debug", now: Date.now, print: (line) => this.logged.push(line) });
    const { promise: port, resolve } = Promise.withResolvers<number>();
    const listen: FakeEndpoint["api"]["listen"] = async (socket, callerOf) => {
      const server = await base.api.listen(socket, callerOf);
      this.servers.push(server);
      // The cast is safe because the server listens on a TCP port, not on a Unix socket.
      resolve((server.address() as AddressInfo).port);
      return server;
    };
    const host = { kind: "tcp", address, port: requestedPort } as const;
    await serveRemoteApi({ hosts: [host], tls, api: { ...base.api, listen }, node, clock, random: realRandom, log });
    return await port;
  }

  stop(): Promise<void> {
    return this.base.stop();
  }

  grant(name: string, credential: Grant["credential"], more: Partial<Grant> = {}): Grant {
    const grant = {
      id: asId<"grant">(`grant${name}`),
      meta: sample.cluster().meta,
      name,
      role: "admin",
      credential,
      ...more,
    } as const;
    this.base.manager.put("grant", grant);
    return grant;
  }

  revoke({ id }: Grant): void {
    this.base.manager.tables.grant.delete(id);
    for (const listener of this.node.commitListeners) listener([{ change: { table: "grant", id }, at: 0 }]);
  }

  /** Advances the clock, so that the next connection checks the certificate again. */
  advanceOneSecond(): void {
    const { monotonic } = this.clock;
    this.clock.monotonic = () => monotonic() + 1_000;
  }

  /** Creates a client certificate, either self-signed or signed by `ca`. */
  client(name: string, ca?: ClientFiles): ClientFiles {
    const directory = `${this.base.directory}/${name}`;
    mkdirSync(directory);
    const [cert, key] = [`${directory}/cert.pem`, `${directory}/key.pem`];
    const by = ca === undefined ? [] : ["-CA", ca.cert, "-CAkey", ca.key, "-addext", "basicConstraints=CA:FALSE"];
    const kind = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", key];
    execFileSync("openssl", ["req", "-x509", "-subj", `/CN=${name}`, ...kind, "-out", cert, ...by], { stdio: "pipe" });
    writeFileSync(`${directory}/ca.pem`, this.root.certificate);
    const { publicKey } = new X509Certificate(readFileSync(cert));
    return { directory, cert, key, digest: sha256(publicKey.export({ type: "spki", format: "der" })) };
  }

  #nodeCredentials(): Credentials {
    const key = generateKey();
    const identity = { nodeId: asId<"node">("n1"), clusterId: asId<"cluster">("c1"), role: "worker" } as const;
    const subject = { ...identity, publicKey: getPublicKey(key), validity: getNodeValidity(realClock.now(), 0) };
    return { certificate: signNode(this.root, subject, realRandom), key, root: this.root.certificate };
  }
}

export function sha256(content: string | Buffer): string {
  return createHash("sha256").update(content).digest("hex");
}

/** Resolves with the response as soon as its headers arrive. */
export function openTlsRequest(options: RequestOptions, body = ""): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    secureRequest({ host: "127.0.0.1", agent: false, ...options }, resolve)
      .once("error", reject)
      .end(body);
  });
}
