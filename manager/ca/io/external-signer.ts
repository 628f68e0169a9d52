import { X509Certificate } from "node:crypto";
import { getErrorMessage } from "../../../base/error.ts";
import type { ExternalCa } from "../../../model/cluster/cluster.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { commonServerName, getOrganizationalUnit, parseWorkerIdentity } from "../identity.ts";
import { serverCommonName } from "./certificate.ts";
import { boolean, encode, oids, sequence } from "./der.ts";
import { postJson } from "./post-json.ts";
import { readRequestKey } from "./request.ts";
import type { NodeRequest, ServerRequest, Signer, SignerOptions } from "./signer.ts";
import { getSubject } from "./x509.ts";

/** The subset of cfssl's sign request that Skein uses. */
interface SignRequest {
  readonly certificate_request: string;
  readonly hosts: readonly string[];
  readonly subject: { readonly CN: string; readonly names?: readonly { readonly O: string; readonly OU: string }[] };
  readonly profile?: string;
  readonly extensions?: readonly { readonly id: string; readonly critical: boolean; readonly value: string }[];
}

const requestTimeoutMs = 10_000;

/** Nodes act as both TLS clients and servers. The keys are cfssl's usage names. */
const nodeKeyUsages = Object.entries({ "server auth": "1.3.6.1.5.5.7.3.1", "client auth": "1.3.6.1.5.5.7.3.2" });

/** Signs certificates through external CAs that implement cfssl's protocol. Tries each CA until one succeeds. */
export class ExternalSigner implements Signer {
  readonly #services: readonly ExternalCa[];
  readonly #root: X509Certificate;
  readonly #options: SignerOptions;

  constructor(services: readonly ExternalCa[], root: string, options: SignerOptions) {
    this.#services = services;
    this.#root = new X509Certificate(root);
    this.#options = options;
  }

  /** Fetches an external CA's root certificate (PEM). */
  static async fetchRoot(service: ExternalCa, options: SignerOptions): Promise<string> {
    try {
      const response = await postJson(service.URL.replace(/[^/]*$/, "info"), { label: "" }, buildPostOptions(options));
      return extractCertificate(response);
    } catch (error) {
      const cause = `external CA: failed to fetch the root certificate from ${service.URL}: ${getErrorMessage(error)}`;
      throw new SkeinError("UNAVAILABLE", { reason: `${cause}. Specify it with cacert=FILE` }, error);
    }
  }

  async sign({ request, nodeId, clusterId, role }: NodeRequest): Promise<string> {
    const OU = getOrganizationalUnit(role);
    const subject = { CN: nodeId, names: [{ O: clusterId, OU }] };
    const signRequest = { certificate_request: request, hosts: [commonServerName, nodeId, OU], subject };
    return await this.#signAndVerify(signRequest, (leaf) => {
      // A certificate without listed usages is valid for all usages.
      const [missingUsage] = nodeKeyUsages.find(([, id]) => leaf.keyUsage?.includes(id) === false) ?? [];
      if (missingUsage !== undefined) return `add "${missingUsage}" to the usages of the CA's signing profile`;
      const found = parseWorkerIdentity(leaf.toLegacyObject().subject);
      const isExpected = found?.nodeId === nodeId && found.clusterId === clusterId && found.role === role;
      return isExpected ? undefined : `its subject is not CN=${nodeId}, OU=${OU}, O=${clusterId}`;
    });
  }

  async signServer({ request, names, addresses }: ServerRequest): Promise<string> {
    const hosts = [...names, ...addresses];
    const signRequest = { certificate_request: request, hosts, subject: { CN: serverCommonName } };
    return await this.#signAndVerify(signRequest, (leaf) => {
      const coversHost = (host: string): boolean => (leaf.checkHost(host) ?? leaf.checkIP(host)) !== undefined;
      const missingHost = hosts.find((host) => !coversHost(host));
      return missingHost === undefined ? undefined : `it is not valid for ${missingHost}`;
    });
  }

  /**
   * Cross-signs another root certificate. The external CA needs a cfssl profile named "CA" for this. `request` is
   * signed with the key of the other root.
   */
  async signRoot(certificate: string, request: string): Promise<string> {
    const { CN } = new X509Certificate(certificate).toLegacyObject().subject;
    const signRequest = {
      certificate_request: request,
      hosts: [],
      subject: { CN: String(CN) },
      profile: "CA",
      // cfssl ignores most extensions in the signing request itself.
      extensions: [
        { id: oids.basicConstraints, critical: true, value: encode(sequence(boolean(true))).toString("hex") },
      ],
    };
    return await this.#signAndVerify(signRequest, (signed) => {
      if (!signed.ca)
        return "it is not a CA certificate: the external CA needs a profile named CA that can issue CA certificates";
      const hasExpectedSubject = encode(getSubject(signed.toString())).equals(encode(getSubject(certificate)));
      return hasExpectedSubject ? undefined : "its subject does not match the request";
    });
  }

  async #signAndVerify(
    signRequest: SignRequest,
    validate: (leaf: X509Certificate) => string | undefined,
  ): Promise<string> {
    const key = readRequestKey(signRequest.certificate_request);
    let cause = "";
    for (const service of this.#services) {
      try {
        const leaf = new X509Certificate(await this.#requestSignature(service, signRequest));
        const problem = this.#verify(leaf, key) ?? validate(leaf);
        if (problem === undefined) return leaf.toString();
        cause = `${service.URL} returned an unusable certificate: ${problem}`;
      } catch (error) {
        // The message must not contain the word "certificate". Otherwise nodes treat the failure as a TLS error and
        // stop retrying.
        cause = `${service.URL} failed to sign the request: ${getErrorMessage(error)}`;
      }
    }
    throw new SkeinError("UNAVAILABLE", { reason: `external CA: ${cause}` });
  }

  #verify(leaf: X509Certificate, key: Buffer): string | undefined {
    if (!leaf.checkIssued(this.#root) || !leaf.verify(this.#root.publicKey)) {
      return "it is not signed by the root certificate configured for this CA";
    }
    if (!leaf.publicKey.export({ type: "spki", format: "der" }).equals(key))
      return "its public key does not match the request";
    const now = this.#options.clock.now();
    const isWithinValidity = leaf.validFromDate.getTime() <= now && now <= leaf.validToDate.getTime();
    return isWithinValidity ? undefined : `it is valid only from ${leaf.validFrom} to ${leaf.validTo}`;
  }

  async #requestSignature({ URL: url, Options }: ExternalCa, signRequest: SignRequest): Promise<string> {
    const response = await postJson(
      url,
      { ...Options, ...signRequest },
      buildPostOptions(this.#options, this.#root.toString()),
    );
    return extractCertificate(response);
  }
}

function buildPostOptions({ credentials }: SignerOptions, root?: string): Parameters<typeof postJson>[2] {
  return { ...credentials(), ...(root !== undefined && { root }), timeoutMs: requestTimeoutMs };
}

/** Extracts the certificate from a cfssl response. Throws if the response is an error. */
function extractCertificate(response: unknown): string {
  // The cast is safe because every field is checked before it is used.
  const { result, errors } = (response ?? {}) as { result?: { certificate?: unknown } | null; errors?: unknown };
  if (typeof result?.certificate === "string") return result.certificate;
  const [first] = Array.isArray(errors) ? (errors as { message?: unknown }[]) : [];
  throw new Error(typeof first?.message === "string" ? first.message : "the response contains no certificate");
}
