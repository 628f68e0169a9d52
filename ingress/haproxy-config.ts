import { getAllowListFile } from "./allow-list.ts";
import type { Backend, Layout } from "./layout.ts";
import { renderPasswordRules, renderPasswordScriptLine } from "./password-check.ts";
import type { ProxyState } from "./proxy-state.ts";
import { httpsRedirectBackend } from "./route-map.ts";

/*
 * The generated configuration uses only features of HAProxy 2.4, which is the oldest version in any supported Linux
 * distribution.
 */

export interface ConfigOptions {
  /** The directory that contains the route map, the certificates and the maintenance pages. */
  readonly configDirectory: string;
  readonly runtimeSocket: string;
  /** The addresses to listen on. An IPv6 address is written without brackets. */
  readonly addresses: readonly string[];
  readonly httpPort: number;
  readonly httpsPort: number;
  /** The number of threads. By default, HAProxy starts one per CPU. */
  readonly threads?: number;
}

export const routeMapFile = "routes.map";
export const certificateListFile = "certificates.list";
export const accessLogRing = "access";

/**
 * The maximum number of connections per node. If the file descriptor limit is too low for this number, HAProxy only
 * logs a warning.
 */
const maxConnections = 30_000;

/** Renders every section that does not depend on the routes. If this text changes, HAProxy has to be reloaded. */
export function renderFrontend(state: ProxyState, options: ConfigOptions): string {
  const { configDirectory, runtimeSocket, addresses, httpPort, httpsPort, threads } = options;
  // Put all addresses on one `bind` line, because HAProxy creates a separate TLS context for every certificate on every
  // `bind` line.
  const bind = (port: number): string => `bind ${addresses.map((address) => `${address}:${port}`).join()} v6only`;
  const tls = `ssl crt-list ${configDirectory}/${certificateListFile} strict-sni alpn h2,http/1.1`;
  return [
    renderSection("global", [
      `stats socket ${runtimeSocket} mode 600 level admin expose-fd listeners`,
      `maxconn ${maxConnections}`,
      "no strict-limits",
      // Disable SO_REUSEPORT. Otherwise, the kernel would silently split connections between this proxy and any other
      // HAProxy that runs as the same user.
      "noreuseport",
      ...(threads === undefined ? [] : [`nbthread ${threads}`]),
      // After a reload, the old HAProxy worker keeps serving its open connections, such as WebSockets, for up to this
      // long.
      "hard-stop-after 24h",
      "mworker-max-reloads 50",
      "ssl-default-bind-options ssl-min-ver TLSv1.2",
      "ssl-default-bind-ciphers ECDHE+AESGCM:ECDHE+CHACHA20",
      "ssl-load-extra-files none",
      ...(state.routes.some(({ users }) => users !== undefined) ? [renderPasswordScriptLine(configDirectory)] : []),
    ]),
    renderSection(`ring ${accessLogRing}`, ["format raw", "maxlen 2048", "size 4194304"]),
    renderSection("defaults", [
      "mode http",
      "balance roundrobin",
      "timeout connect 2s",
      "timeout http-request 15s",
      "timeout http-keep-alive 75s",
      // Event streams, gRPC streams and WebSockets may be idle for a long time.
      "timeout client 1h",
      "timeout server 1h",
      "timeout tunnel 1h",
      "timeout client-fin 30s",
      "retries 10",
      "option redispatch 1",
      "retry-on conn-failure empty-response",
      // Enable TCP keepalives, because a host that loses power does not close its connections. These options detect the
      // dead connections within seconds.
      "option srvtcpka",
      "srvtcpka-idle 2s",
      "srvtcpka-intvl 1s",
      "srvtcpka-cnt 3",
      // Close idle connections to a task before the application closes them. For example, Node.js servers close idle
      // connections after 5 seconds.
      "default-server tcp-ut 4s pool-purge-delay 1s",
    ]),
    renderSection("frontend ingress", [
      bind(httpPort),
      `${bind(httpsPort)} ${tls}`,
      `log ring@${accessLogRing} len 2048 local0`,
      "option dontlognull",
      'log-format "%b %Ts.%ms %[var(txn.client)] %ST %B %Ta %si %HM %{+E}[var(txn.url)]"',
      ...renderClientRules(state.trustedProxies),
      ...renderRoutingRules(state, `${configDirectory}/${routeMapFile}`),
    ]),
    renderSection(`backend ${httpsRedirectBackend}`, [
      `http-request redirect prefix https://%[var(txn.host)]${httpsPort === 443 ? "" : `:${httpsPort}`} code 308`,
    ]),
    renderSection("backend not-found", [
      'http-request return status 404 content-type text/plain string "404 page not found\\n"',
    ]),
  ].join("");
}

/** Determines the client's address and scheme, and replaces the headers that a client could forge. */
function renderClientRules(trustedProxies: readonly string[]): readonly string[] {
  const hasTrustedProxies = trustedProxies.length > 0;
  const trustedProxyRules = [
    ...trustedProxies.flatMap((block) => [
      `acl from_proxy src ${block}`,
      `acl client_is_proxy var(txn.client) -m ip ${block}`,
    ]),
    // The client is the last address in X-Forwarded-For that is not a trusted proxy.
    ...[1, 2, 3, 4].map(
      (hop) => `http-request set-var(txn.client) req.hdr_ip(x-forwarded-for,-${hop}) if client_is_proxy`,
    ),
    "http-request set-var(txn.scheme) str(https) if from_proxy { req.hdr(x-forwarded-proto) -i https }",
  ];
  return [
    "http-request set-var(txn.client) src",
    "http-request set-var(txn.scheme) ssl_fc,iif(https,http)",
    ...(hasTrustedProxies ? trustedProxyRules : []),
    // Also delete these headers if they are spelled with underscores, because CGI and WSGI applications treat "_" and
    // "-" in header names as equal.
    "http-request del-header '^(x[-_]forwarded[-_]|x[-_]real[-_]ip$|forwarded$)' -m reg",
    "http-request add-header X-Forwarded-For %[var(txn.client)]",
    "http-request add-header X-Real-IP %[var(txn.client)]",
    "http-request add-header X-Forwarded-Proto %[var(txn.scheme)]",
    "http-request add-header X-Forwarded-Host %[req.fhdr(host)]",
  ];
}

function renderRoutingRules({ acmeThumbprint }: ProxyState, mapFile: string): readonly string[] {
  const acmeChallengeCondition = "{ path_beg /.well-known/acme-challenge/ } { path_reg ^/[^/]+/[^/]+/[A-Za-z0-9_-]+$ }";
  const normalizedPath = "path,url_dec,lower,regsub(;[^/]*,,g),regsub([/\\x5c]+,/,g)";
  const routeLookupExpression = `concat(,txn.path,/),map_beg(${mapFile})`;
  return [
    "http-request set-var(txn.host) req.fhdr(host),field(1,:),rtrim(.),lower",
    "http-request set-var(txn.url) base",
    // Match routes against the decoded, normalized and lowercased path, because many applications interpret paths that
    // way. Otherwise, "/public/../admin", "//admin" and "/Admin" would bypass the allow list and authentication of
    // "/admin".
    //
    // The rule below is a fast path that saves CPU time. Most paths need no normalization, so it only lowercases them.
    "http-request set-var(txn.path) path,lower unless { path_reg '[%;#\\x5c]|/[/.]' }",
    "acl has_path var(txn.path) -m found",
    `acl is_ambiguous '${normalizedPath}' -m reg /[.][.]?(/|$)`,
    // Treat these paths as ambiguous, because applications disagree about where the path or a ";" parameter ends.
    "acl is_ambiguous path_reg -i '#|%00|;[^/]*(%2f|%5c|\\x5c)'",
    // If the path is ambiguous or cannot be decoded, `txn.path` stays unset, and the next rule denies the request.
    `http-request set-var(txn.path) '${normalizedPath}' if !has_path !is_ambiguous`,
    "http-request deny deny_status 400 if !has_path || { var(txn.host) -m sub / }",
    // Block upgrades to HTTP/2. An upgraded connection is an opaque tunnel, through which the client could request any
    // path from the task.
    "http-request del-header upgrade if { req.hdr(upgrade) -i -m beg h2 }",
    // A non-idempotent request, such as a POST, is retried only if it was never sent to a task.
    "http-request disable-l7-retry unless { method GET HEAD OPTIONS PUT DELETE }",
    ...(acmeThumbprint === undefined
      ? []
      : [
          `http-request return status 200 content-type text/plain lf-string "%[path,field(-1,/)].${acmeThumbprint}" if !{ ssl_fc } ${acmeChallengeCondition}`,
        ]),
    `http-request set-var(txn.backend) var(txn.scheme),concat(://,txn.host),${routeLookupExpression}`,
    "http-request set-var(txn.domain) var(txn.host),field(2,.,0) unless { var(txn.backend) -m found }",
    `http-request set-var(txn.backend) var(txn.scheme),concat(://*.,txn.domain),${routeLookupExpression} if { var(txn.domain) -m found }`,
    "use_backend %[var(txn.backend)]",
    "default_backend not-found",
  ];
}

export function renderBackends(layout: Layout, configDirectory: string): string {
  return layout.map((backend) => renderBackend(backend, configDirectory)).join("");
}

function renderBackend(backend: Backend, configDirectory: string): string {
  const { name, rules, slots } = backend;
  const { lines, checkerLinkFile, maintenancePage } = rules;
  const page = `${configDirectory}/${getPageFile(backend)}`;
  return renderSection(`backend ${name}`, [
    `http-request deny unless { var(txn.client) -m ip -f ${configDirectory}/${getAllowListFile(backend)} }`,
    ...(checkerLinkFile === undefined ? [] : renderPasswordRules(configDirectory, checkerLinkFile)),
    ...(maintenancePage === undefined
      ? []
      : [
          `http-request return status 503 content-type "text/html; charset=utf-8" file ${page} hdr Cache-Control no-store`,
        ]),
    ...lines,
    ...slots.map(
      ({ endpoint, isEnabled }, index) =>
        `server s${index} ${endpoint}${index === 0 ? " backup" : ""}${isEnabled ? "" : " disabled"}`,
    ),
  ]);
}

export function getPageFile({ name }: Backend): string {
  return `${name}.html`;
}

function renderSection(title: string, lines: readonly string[]): string {
  return `${title}\n${lines.map((line) => `  ${line}\n`).join("")}\n`;
}
