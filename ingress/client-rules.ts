import type { ProxyState } from "./proxy-state.ts";

/** The number of X-Forwarded-For entries that are checked, starting from the last entry. */
const forwardedHops = [1, 2, 3, 4];

/** Returns the rules that determine the client's address and scheme, and replace the headers that a client could forge. */
export function renderClientRules({ trustedProxies, expectsProxyProtocol }: ProxyState): readonly string[] {
  const hasTrustedProxies = trustedProxies.length > 0;
  const trustedProxyRules = [
    // The client is the last address in X-Forwarded-For that is not a trusted proxy. Stop at an entry that is not an
    // address, because the client may have written the entries before it.
    ...forwardedHops.map((hop) => {
      const conditions = forwardedHops.slice(0, hop - 1).map((later) => ` { ${getForwardedAddress(later)} -m found }`);
      return `http-request set-var(txn.client) ${getForwardedAddress(hop)} if client_is_proxy${conditions.join("")}`;
    }),
    "http-request set-var(txn.scheme) str(https) if from_proxy { req.hdr(x-forwarded-proto) -i https }",
    // Delete only the headers that are set below, and the spellings with underscores.
    "http-request del-header '^(x-forwarded-(for|proto)$|x(_forwarded[-_]|-forwarded(_|-.*_))|x[-_]real[-_]ip$|forwarded$)' -m reg if from_proxy",
  ];
  return [
    ...trustedProxies.flatMap((block) => [
      `acl from_proxy src ${block}`,
      `acl client_is_proxy var(txn.client) -m ip ${block}`,
    ]),
    // The PROXY header replaces `src`, so the rules below apply to the peer of the load balancer.
    ...(hasTrustedProxies && expectsProxyProtocol === true
      ? ["tcp-request connection expect-proxy layer4 if from_proxy"]
      : []),
    "http-request set-var(txn.client) src",
    "http-request set-var(txn.scheme) ssl_fc,iif(https,http)",
    ...(hasTrustedProxies ? trustedProxyRules : []),
    // Also delete these headers if they are spelled with underscores, because CGI and WSGI applications treat "_" and
    // "-" in header names as equal.
    `http-request del-header '^(x[-_]forwarded[-_]|x[-_]real[-_]ip$|forwarded$)' -m reg${hasTrustedProxies ? " unless from_proxy" : ""}`,
    "http-request add-header X-Forwarded-For %[var(txn.client)]",
    "http-request add-header X-Real-IP %[var(txn.client)]",
    "http-request add-header X-Forwarded-Proto %[var(txn.scheme)]",
    `http-request add-header X-Forwarded-Host %[req.fhdr(host)]${hasTrustedProxies ? " unless { req.fhdr(x-forwarded-host) -m found }" : ""}`,
  ];
}

/** Returns an expression for an address in X-Forwarded-For. Some load balancers append a port, as in "[::1]:443". */
function getForwardedAddress(hop: number): string {
  const withoutBrackets = String.raw`regsub("^\x5b(.*)\x5d(:[0-9]+)?$","\1")`;
  const withoutPort = String.raw`regsub("^([0-9.]+):[0-9]+$","\1")`;
  // `ipmask` changes no bits. It converts the text to an address, and fails if the text is not an address.
  return `'req.hdr(x-forwarded-for,-${hop}),${withoutBrackets},${withoutPort},ipmask(32,128)'`;
}
