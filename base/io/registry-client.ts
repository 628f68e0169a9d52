import type { IncomingMessage } from "node:http";
import type { SecureContext } from "node:tls";
import { getErrorMessage } from "../error.ts";
import { createTrustContext, sendOutboundRequest } from "./outbound-request.ts";

/** An error response from a registry or its token server. */
export class RegistryError extends Error {
  override readonly name = "RegistryError";
  readonly status: number;

  constructor(status: number, host: string) {
    // Omit the response body from the message. Users can specify any server as a registry, so including the body would
    // let them read responses from arbitrary servers.
    super(`${host} responded with status ${status}${statusTexts[status] ?? ""}`);
    this.status = status;
  }
}

const statusTexts: Readonly<Record<number, string>> = {
  401: " (unauthorized)",
  403: " (access denied)",
  404: " (not found)",
  429: " (too many requests)",
};

export interface Repository {
  /** The base URLs (origins) at which the registry may be reached. The client uses the first origin that responds. */
  readonly origins: readonly string[];
  /** The repository path, such as "library/nginx". */
  readonly path: string;
  /** The value of X-Registry-Auth. */
  readonly auth: string | undefined;
}

const manifestTypes = [
  "application/vnd.oci.image.index.v1+json",
  "application/vnd.oci.image.manifest.v1+json",
  "application/vnd.docker.distribution.manifest.list.v2+json",
  "application/vnd.docker.distribution.manifest.v2+json",
];
/**
 * The maximum size of a JSON response, such as a manifest. The OCI distribution specification requires clients to
 * support this size.
 */
const maxJsonResponseBytes = 4 * 1024 * 1024;
const maxRedirects = 5;
/**
 * This timeout is very long, because a large layer on a slow link can take hours. Callers use their abort signal to set
 * a shorter limit.
 */
const requestTimeoutMs = 24 * 3_600_000;
let trustContext: SecureContext | undefined;

/** Returns true if skeind is configured to send its own HTTPS requests through a proxy. */
export function hasHttpsProxyConfigured(): boolean {
  return Boolean(process.env["https_proxy"] || process.env["HTTPS_PROXY"]);
}

/** Reads from one repository with the OCI distribution API. Supports basic and token authentication. */
export class RegistryClient {
  readonly #path: string;
  readonly #credentials: Credentials;
  #origins: readonly string[];
  #authorization: string | undefined;

  constructor({ origins, path, auth }: Repository) {
    this.#origins = origins;
    this.#path = path;
    this.#credentials = decodeCredentials(auth);
  }

  /**
   * Returns the digest that a tag points to, or undefined if the registry omits the header. Uses HEAD, so that the
   * registry sends no manifest.
   */
  async resolveTag(tag: string, signal: AbortSignal): Promise<string | undefined> {
    const response = await this.#request("HEAD", `manifests/${tag}`, signal);
    response.resume();
    const digest = String(response.headers["docker-content-digest"]);
    return /^sha256:[0-9a-f]{64}$/.test(digest) ? digest : undefined;
  }

  /** Returns a manifest or an index. The caller must verify its digest. */
  async getManifest(digest: string, signal: AbortSignal): Promise<Buffer> {
    return await readLimitedBody(await this.#request("GET", `manifests/${digest}`, signal));
  }

  /**
   * Opens a blob for download. The caller must consume the stream and verify its digest. The signal can abort the
   * download at any point.
   */
  openBlob(digest: string, signal: AbortSignal): Promise<IncomingMessage> {
    return this.#request("GET", `blobs/${digest}`, signal);
  }

  async #request(method: string, resource: string, signal: AbortSignal): Promise<IncomingMessage> {
    let { response, url } = await this.#sendToRegistry(method, resource, signal);
    if (response.statusCode === 401) {
      response.destroy();
      // Authenticate and retry once after any 401 response, because the token from an earlier request may have expired.
      const authorization = await this.#authenticate(response.headers["www-authenticate"] ?? "", url, signal);
      if (authorization === undefined) throw new RegistryError(401, url.host);
      this.#authorization = authorization;
      ({ response, url } = await this.#sendToRegistry(method, resource, signal));
    }
    const { origin } = url;
    for (let redirects = 0; isRedirect(response) && redirects < maxRedirects; redirects += 1) {
      response.destroy();
      url = resolveUrl(response.headers.location ?? "", url);
      // Registries redirect downloads to object storage, which must not receive the credentials.
      response = await send(method, url, { headers: this.#getHeaders(url.origin === origin), signal });
    }
    return requireSuccess(response, url);
  }

  async #sendToRegistry(
    method: string,
    resource: string,
    signal: AbortSignal,
  ): Promise<{ readonly response: IncomingMessage; readonly url: URL }> {
    let failure: unknown = new Error("the registry has no address");
    for (const origin of this.#origins) {
      const url = new URL(`${origin}/v2/${this.#path}/${resource}`);
      try {
        const response = await send(method, url, { headers: this.#getHeaders(true), signal });
        this.#origins = [origin];
        return { response, url };
      } catch (error) {
        signal.throwIfAborted();
        failure = error;
      }
    }
    throw failure;
  }

  #getHeaders(isRegistry: boolean): Readonly<Record<string, string>> {
    const authorization = isRegistry ? this.#authorization : undefined;
    return { accept: manifestTypes.join(", "), ...(authorization !== undefined && { authorization }) };
  }

  /**
   * Returns the Authorization header for a WWW-Authenticate challenge, or undefined if the credentials are not suitable
   * for that challenge.
   */
  async #authenticate(challenge: string, registry: URL, signal: AbortSignal): Promise<string | undefined> {
    const { basic, identityToken, registryToken } = this.#credentials;
    if (!/^bearer\s/i.test(challenge)) return basic;
    if (registryToken !== "") return `Bearer ${registryToken}`;
    const getParameter = (name: string): string =>
      new RegExp(`[\\s,]${name}="([^"]*)"`, "i").exec(challenge)?.[1] ?? "";
    const url = resolveUrl(getParameter("realm"), registry);
    const query = new URLSearchParams({ service: getParameter("service"), scope: `repository:${this.#path}:pull` });
    let response: IncomingMessage;
    if (identityToken === "") {
      for (const [name, value] of query) if (value !== "") url.searchParams.set(name, value);
      response = await send("GET", url, { headers: basic === undefined ? {} : { authorization: basic }, signal });
    } else {
      const grant = new URLSearchParams({ grant_type: "refresh_token", refresh_token: identityToken });
      const headers = { "content-type": "application/x-www-form-urlencoded" };
      response = await send("POST", url, { headers, body: `${query}&${grant}&client_id=skein`, signal });
    }
    const fields = parseStringFields(await readLimitedBody(requireSuccess(response, url)));
    const token = fields["token"] || fields["access_token"];
    return token ? `Bearer ${token}` : undefined;
  }
}

interface Request {
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string;
  readonly signal: AbortSignal;
}

async function send(method: string, url: URL, { headers, body = "", signal }: Request): Promise<IncomingMessage> {
  if (url.protocol === "https:") trustContext ??= createTrustContext(undefined);
  const options = {
    headers,
    body,
    signal,
    timeoutMs: requestTimeoutMs,
    ...(trustContext !== undefined && { trust: trustContext }),
  };
  try {
    return await sendOutboundRequest(method, url.href, options);
  } catch (error) {
    signal.throwIfAborted();
    throw new Error(`failed to reach ${url.host}: ${getErrorMessage(error)}`, { cause: error });
  }
}

function isRedirect({ statusCode = 0, headers }: IncomingMessage): boolean {
  return [301, 302, 303, 307, 308].includes(statusCode) && headers.location !== undefined;
}

/**
 * Resolves a URL from a response header. A server that uses TLS is not allowed to redirect the client to an unencrypted
 * URL.
 */
function resolveUrl(reference: string, base: URL): URL {
  const url = reference === "" ? null : URL.parse(reference, base.href);
  if (url !== null && (url.protocol === "https:" || url.protocol === base.protocol)) return url;
  throw new Error(`${base.host} returned an invalid or non-HTTPS URL`);
}

function requireSuccess(response: IncomingMessage, url: URL): IncomingMessage {
  if (response.statusCode === 200) return response;
  response.destroy();
  throw new RegistryError(response.statusCode ?? 0, url.host);
}

async function readLimitedBody(response: IncomingMessage): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let size = 0;
  // The chunks are bytes, because no encoding is set.
  for await (const chunk of response as AsyncIterable<Buffer>) {
    size += chunk.length;
    if (size > maxJsonResponseBytes) throw new Error("the registry sent a document that is larger than 4 MiB");
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

interface Credentials {
  /** The Authorization header for a username and password. */
  readonly basic: string | undefined;
  readonly identityToken: string;
  readonly registryToken: string;
}

function decodeCredentials(header = ""): Credentials {
  const fields = parseStringFields(Buffer.from(header, "base64url"));
  const { username = "", password = "", auth = "", identitytoken = "", registrytoken = "" } = fields;
  const basicCredentials = username === "" ? auth : Buffer.from(`${username}:${password}`).toString("base64");
  return {
    basic: basicCredentials === "" ? undefined : `Basic ${basicCredentials}`,
    identityToken: identitytoken,
    registryToken: registrytoken,
  };
}

/**
 * Returns the string fields of a JSON object. Field names are converted to lower case, because Docker's Go JSON decoder
 * ignores their case.
 */
function parseStringFields(json: Buffer): Readonly<Record<string, string>> {
  try {
    const entries = Object.entries(JSON.parse(json.toString("utf8")));
    return Object.fromEntries(
      entries.flatMap(([name, value]) => (typeof value === "string" ? [[name.toLowerCase(), value]] : [])),
    );
  } catch {
    return {}; // Discard the parse error, because its message would quote the input, which contains a password or a token.
  }
}
