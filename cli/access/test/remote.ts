import { createHash } from "node:crypto";
import type { IncomingMessage } from "node:http";
import { TLSSocket } from "node:tls";
import { realRandom } from "../../../base/io/real.ts";
import { FakeEndpoint } from "../../../manager/api/test/fake-endpoint.ts";
import { sample } from "../../../manager/api/test/fake-manager.ts";
import { createRoot, signNode } from "../../../manager/ca/io/certificate.ts";
import { generateKey, getPublicKey } from "../../../manager/ca/io/key.ts";
import type { Caller } from "../../../model/cluster/access.ts";
import type { Command } from "../../../model/cluster/command.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { asId } from "../../../model/shared/id.ts";

const now = Date.now();
const root = createRoot(now, realRandom);

/** Serves the API on a local socket, and over TLS for clients with a grant. */
export class RemoteApiServer {
  readonly endpoint: FakeEndpoint;
  /** The address for remote clients. */
  readonly host: string;
  /** The number of TLS connections accepted so far. */
  connections = 0;

  static async start(): Promise<RemoteApiServer> {
    const endpoint = await FakeEndpoint.start();
    const { manager } = endpoint;
    manager.put("cluster", { ...sample.cluster(), rootCa: root });
    manager.now = Date.now;
    manager.submit = async (command: Command) => {
      if (command.kind === "removeGrant") manager.tables.grant.delete(command.id);
      if (command.kind !== "putGrant") return { warnings: [] };
      const id = asId<"grant">(`grantof${command.grant.name}`);
      const warnings = manager.tables.grant.has(id) ? ["there was one before"] : [];
      manager.put("grant", { ...command.grant, id, meta: { version: 1, createdAt: now, updatedAt: now } });
      return { id, warnings };
    };
    endpoint.node.appliedRows = () => manager.view();
    const key = generateKey();
    const subject = { role: "manager", nodeId: asId<"node">("localhost"), clusterId: asId<"cluster">("c") } as const;
    const validity = { notBefore: now - 60_000, notAfter: now + 3_600_000 };
    const cert = signNode(root, { ...subject, publicKey: getPublicKey(key), validity }, realRandom);
    const server = await endpoint.api.listen(
      { host: "localhost", port: 0, certificate: async () => ({ key, cert }) },
      (request) => authenticate(endpoint, request),
    );
    // The cast is safe, because the server listens on TCP.
    const { port } = server.address() as { readonly port: number };
    const remote = new RemoteApiServer(endpoint, `tcp://localhost:${port}`);
    server.on("secureConnection", () => {
      remote.connections += 1;
    });
    return remote;
  }

  private constructor(endpoint: FakeEndpoint, host: string) {
    this.endpoint = endpoint;
    this.host = host;
  }

  stop(): Promise<void> {
    return this.endpoint.stop();
  }
}

function authenticate({ manager }: FakeEndpoint, { socket, headers }: IncomingMessage): Caller {
  const certificate = socket instanceof TLSSocket ? socket.getPeerX509Certificate() : undefined;
  const credentials = [certificate?.publicKey.export({ type: "spki", format: "der" }), headers.authorization?.slice(7)];
  const digests = credentials.map((item) => item && createHash("sha256").update(item).digest("hex"));
  const found = [...manager.tables.grant.values()].find(({ credential }) => digests.includes(credential.digest));
  if (found === undefined)
    throw new SkeinError("UNAUTHENTICATED", { reason: "the certificate is invalid or has been revoked" });
  const { id, name, role, stacks } = found;
  return { name, role, grantId: id, ...(stacks !== undefined && { stacks }) };
}
