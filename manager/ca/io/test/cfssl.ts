import { createPrivateKey } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import { realClock, realRandom } from "../../../../base/io/real.ts";
import { asId } from "../../../../model/shared/id.ts";
import { getNodeValidity, getRootValidity } from "../../renewal.ts";
import { buildRootExtensions, Issuer, type Root } from "../certificate.ts";
import { oids, printable } from "../der.ts";
import { generateKey } from "../key.ts";
import { readRequestKey } from "../request.ts";
import { encodeName, issueX509Certificate } from "../x509.ts";

interface SignRequest {
  readonly certificate_request: string;
  readonly hosts: readonly string[];
  readonly subject: { readonly CN: string; readonly names?: readonly { readonly O: string; readonly OU: string }[] };
  readonly profile?: string;
}

export interface ExternalCaServer {
  readonly url: string;
  readonly requests: readonly SignRequest[];
  /** If set, the server returns this error instead of a certificate. */
  error: string | undefined;
  /** If set, the server waits for this promise before it responds. */
  pause: Promise<void> | undefined;
  close(): Promise<void>;
}

/** Starts a loopback CA that implements the part of cfssl's protocol that managers use. */
export async function serveCa(root: Root): Promise<ExternalCaServer> {
  const issuer = new Issuer(root);
  const requests: SignRequest[] = [];
  const server = createServer((request, response) => {
    const handleRequest = async (): Promise<unknown> => {
      if (request.url?.endsWith("/info") === true) return { certificate: root.certificate };
      const signRequest = (await json(request)) as SignRequest; // The cast is safe because only managers send this request.
      requests.push(signRequest);
      await state.pause;
      if (state.error !== undefined) throw new Error(state.error);
      return { certificate: signCertificate(issuer, signRequest) };
    };
    handleRequest().then(
      (result) => response.end(JSON.stringify({ success: true, result, errors: [], messages: [] })),
      (error: Error) => {
        response.statusCode = 400;
        response.end(
          JSON.stringify({ success: false, result: null, errors: [{ code: 5100, message: error.message }] }),
        );
      },
    );
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo; // The server listens on a TCP port, not on a Unix socket.
  const state: ExternalCaServer = {
    url: `http://127.0.0.1:${port}/api/v1/cfssl/sign`,
    requests,
    error: undefined,
    pause: undefined,
    close: async () => {
      server.closeAllConnections();
      server.close();
      await once(server, "close");
    },
  };
  return state;
}

function signCertificate(issuer: Issuer, { certificate_request, hosts, subject, profile }: SignRequest): string {
  const publicKey = readRequestKey(certificate_request);
  const validity = getNodeValidity(realClock.now(), 0);
  if (profile === "CA") return issuer.signRoot(rebuildRoot(subject.CN, publicKey), realRandom);
  const [unit] = subject.names ?? [];
  if (unit === undefined) {
    const isAddress = (host: string): boolean => /^[\d.]+$|:/.test(host);
    const names = hosts.filter((host) => !isAddress(host));
    return issuer.signServer({ names, addresses: hosts.filter(isAddress), publicKey, validity }, realRandom);
  }
  const role = unit.OU === "swarm-manager" ? "manager" : "worker";
  return issuer.sign({ nodeId: asId(subject.CN), clusterId: asId(unit.O), role, publicKey, validity }, realRandom);
}

/**
 * Builds a new root certificate from the request, as cfssl does. The new certificate shares only its key and name with
 * the original root.
 */
function rebuildRoot(name: string, publicKey: Buffer): string {
  const subject = encodeName([[oids.commonName, name]], printable);
  const extensions = buildRootExtensions(publicKey);
  const body = { issuer: subject, subject, publicKey, validity: getRootValidity(realClock.now()), extensions };
  return issueX509Certificate(body, createPrivateKey(generateKey()), realRandom); // The signing key is irrelevant, because the signature is replaced.
}
