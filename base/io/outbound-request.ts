import http from "node:http";
import https from "node:https";
import tls from "node:tls";
import { addressAttemptTimeoutMs } from "../connect-timeout.ts";
import { getErrorMessage } from "../error.ts";
import { version } from "../version.ts";
import { abortable } from "./abortable.ts";
import { selectProxy } from "./proxy.ts";

export interface OutboundRequestOptions {
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
  /** The timeout for the whole request, including reading the response body. */
  readonly timeoutMs: number;
  readonly signal?: AbortSignal;
  /** The client certificate and its key, in PEM format. */
  readonly certificate?: string | undefined;
  readonly key?: string | undefined;
  /** A CA certificate to trust in addition to the host's CA store. */
  readonly extraCa?: string | undefined;
  /** A TLS context from `createTrustContext`. If it is set, `certificate`, `key` and `extraCa` are ignored. */
  readonly trust?: tls.SecureContext;
}

/**
 * Sends a POST request to a server outside the cluster, on a dedicated connection. Uses the proxy set in the
 * environment variables, and trusts the host's CA store. The caller must consume the response.
 */
export function postOutbound(url: string, requestOptions: OutboundRequestOptions): Promise<http.IncomingMessage> {
  return sendOutboundRequest("POST", url, requestOptions);
}

/** Like `postOutbound`, but with any HTTP method. */
export async function sendOutboundRequest(
  method: string,
  url: string,
  requestOptions: OutboundRequestOptions,
): Promise<http.IncomingMessage> {
  const { body, timeoutMs, certificate: cert, key, extraCa, trust } = requestOptions;
  const target = new URL(url);
  const proxy = selectProxy(target, process.env);
  const deadline = AbortSignal.timeout(timeoutMs);
  const signal = requestOptions.signal === undefined ? deadline : AbortSignal.any([requestOptions.signal, deadline]);
  const length = method === "POST" || body !== "" ? { "content-length": Buffer.byteLength(body) } : {};
  const headers = { "user-agent": `Skein/${version}`, ...requestOptions.headers, ...length };
  // Node.js ignores the signal while it waits for a proxy to respond to CONNECT. Set `timeout` as well, so that the
  // socket is closed if the proxy never responds.
  const options = { method, headers, signal, timeout: timeoutMs };
  const agent = {
    autoSelectFamilyAttemptTimeout: addressAttemptTimeoutMs,
    ...(proxy !== undefined && { proxyEnv: { http_proxy: proxy.href, https_proxy: proxy.href } }),
  };
  const getTlsOptions = (): tls.ConnectionOptions =>
    trust === undefined ? { ca: listTrustedCaCertificates(extraCa), cert, key } : { secureContext: trust };
  const request =
    target.protocol === "https:"
      ? https.request(target, { ...options, agent: new https.Agent(agent), ...getTlsOptions() })
      : http.request(target, { ...options, agent: new http.Agent(agent) });
  const response = new Promise<http.IncomingMessage>((resolve, reject) => {
    request.once("response", resolve).on("error", reject).end(body);
  });
  try {
    return await abortable(response, signal);
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    const reason = deadline.aborted ? `no response within ${timeoutMs / 1000} s` : getErrorMessage(error);
    if (proxy === undefined) throw reason !== error.message ? new Error(reason, { cause: error }) : error;
    // Do not attach Node's error as the cause, because it includes the proxy URL with the password.
    throw new Error(`request through proxy ${proxy.host} failed: ${reason.replaceAll(proxy.href, proxy.origin)}`);
  }
}

/**
 * Creates a reusable TLS context. Parsing the host's CA store blocks the event loop, so a client that sends many
 * requests should create the context once.
 */
export function createTrustContext(extraCa: string | undefined): tls.SecureContext {
  return tls.createSecureContext({ ca: listTrustedCaCertificates(extraCa) });
}

/**
 * Returns Node's bundled root CAs, the CAs in `NODE_EXTRA_CA_CERTS`, the host's CA store and `extraCa`. Node.js reads
 * each store only once per process.
 */
function listTrustedCaCertificates(extraCa: string | undefined): string[] {
  const trustedCertificates = new Set([...tls.getCACertificates("default"), ...tls.getCACertificates("system")]);
  return extraCa === undefined ? [...trustedCertificates] : [...trustedCertificates, extraCa];
}
