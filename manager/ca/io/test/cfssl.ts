import { createPrivateKey } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import { asId } from "../../../../base/id.ts";
import { realClock, realRandom } from "../../../../base/io/real.ts";
import { nodeValidity, rootValidity } from "../../renewal.ts";
import { Issuer, type Root, rootExtensions } from "../certificate.ts";
import { oids, printable } from "../der.ts";
import { newKey } from "../key.ts";
import { publicKeyOf } from "../request.ts";
import { issue, nameOf } from "../x509.ts";

interface Question {
  readonly certificate_request: string;
  readonly hosts: readonly string[];
  readonly subject: { readonly CN: string; readonly names?: readonly { readonly O: string; readonly OU: string }[] };
  readonly profile?: string;
}

export interface ExternalCaServer {
  readonly url: string;
  readonly asked: readonly Question[];
  /** If set, the server returns this error instead of a certificate. */
  refusal: string | undefined;
  /** If set, the server waits for this promise before it responds. */
  pause: Promise<void> | undefined;
  close(): Promise<void>;
}

/** Starts a loopback CA that implements the part of cfssl's protocol that managers use. */
export async function serveCa(root: Root): Promise<ExternalCaServer> {
  const issuer = new Issuer(root);
  const asked: Question[] = [];
  const server = createServer((request, response) => {
    const answer = async (): Promise<unknown> => {
      if (request.url?.endsWith("/info") === true) return { certificate: root.certificate };
      const question = (await json(request)) as Question; // The cast is safe because only managers send this request.
      asked.push(question);
      await state.pause;
      if (state.refusal !== undefined) throw new Error(state.refusal);
      return { certificate: signed(issuer, question) };
    };
    answer().then(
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
    asked,
    refusal: undefined,
    pause: undefined,
    close: async () => {
      server.closeAllConnections();
      server.close();
      await once(server, "close");
    },
  };
  return state;
}

function signed(issuer: Issuer, { certificate_request, hosts, subject, profile }: Question): string {
  const publicKey = publicKeyOf(certificate_request);
  const validity = nodeValidity(realClock.now(), 0);
  if (profile === "CA") return issuer.signRoot(madeRoot(subject.CN, publicKey), realRandom);
  const [unit] = subject.names ?? [];
  if (unit === undefined) {
    const isAddress = (host: string): boolean => /^[\d.]+$|:/.test(host);
    const names = hosts.filter((host) => !isAddress(host));
    return issuer.signServer({ names, addresses: hosts.filter(isAddress), publicKey, validity }, realRandom);
  }
  const role = unit.OU === "swarm-manager" ? "manager" : "worker";
  return issuer.sign({ nodeId: asId(subject.CN), clusterId: asId(unit.O), role, publicKey, validity }, realRandom);
}

/** Builds a new certificate from the request, as cfssl does. Only the key and name match the original root. */
function madeRoot(name: string, publicKey: Buffer): string {
  const subject = nameOf([[oids.commonName, name]], printable);
  const extensions = rootExtensions(publicKey);
  const body = { issuer: subject, subject, publicKey, validity: rootValidity(realClock.now()), extensions };
  return issue(body, createPrivateKey(newKey()), realRandom); // The signing key is irrelevant, because the signature is replaced.
}
