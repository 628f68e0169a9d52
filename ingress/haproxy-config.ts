import { getAllowListFile } from "./allow-list.ts";
import { isPlain } from "./backend-rules.ts";
import { bodyLimitSharedLine } from "./body-limit.ts";
import { renderClientRules } from "./client-rules.ts";
import { renderAuthFrontendLines, renderForwardAuthRules } from "./forward-auth.ts";
import { type LeaseDurations, renderHealthBackends, renderHealthRules } from "./health.ts";
import type { Backend, Layout } from "./layout.ts";
import {
  maxRetries,
  noResponseBackendRules,
  noResponseFrontendRules,
  noResponseSharedRules,
  responseTimeoutMs,
} from "./no-response.ts";
import {
  getAddedHeaderBytes,
  renderAdmissionRules,
  renderErrorPageRules,
  renderForwardingRules,
} from "./option-rules.ts";
import { passwordCache, renderPasswordCacheLines, renderPasswordRules } from "./password-check.ts";
import {
  ambiguousPathPattern,
  challengePattern,
  challengePrefix,
  dotSegmentPattern,
  pathReplacements,
} from "./path-patterns.ts";
import type { ProxyState } from "./proxy-state.ts";
import { listRatePeriods, localPeer, renderPeerLines } from "./rate-limit.ts";
import { rejectedUploadRules, renderRejectionRules } from "./rejected-upload.ts";
import { renderDelayBackendLines, renderDelayFrontendLines } from "./repeat-delay.ts";
import { challengeResponders, challengeScheme, httpsRedirectBackend } from "./route-map.ts";
import {
  getStaticOptions,
  maintenanceRule,
  renderHasOptionsCondition,
  renderOptionLookupRules,
  skipOptionRules,
} from "./runtime-options.ts";
import { upgradeTable } from "./statistics.ts";
import { uploadBackendRules, uploadFrontendRules, uploadTable } from "./upload-guard.ts";

/*
 * The oldest supported HAProxy is 2.6. The configuration must also load in 2.4, which Ubuntu 22.04 ships, so newer
 * features need a version condition.
 */

export interface ConfigOptions {
  /** The directory that contains the route map, the certificates and the error pages. */
  readonly configDirectory: string;
  /** The names of the Lua scripts in that directory. */
  readonly scriptFiles: readonly string[];
  readonly runtimeSocket: string;
  /** The addresses to listen on. An IPv6 address is written without brackets. */
  readonly addresses: readonly string[];
  readonly httpPort: number;
  readonly httpsPort: number;
  /** The number of threads. By default, HAProxy starts one per CPU. */
  readonly threads?: number;
  readonly leaseDurations?: LeaseDurations;
}

export const routeMapFile = "routes.map";
export const certificateListFile = "certificates.list";
export const accessLogRing = "access";

/**
 * The maximum number of connections per node. If the file descriptor limit is too low for this number, HAProxy only
 * logs a warning.
 */
const maxConnections = 30_000;

/**
 * The headers of a message must fit into one buffer. This size leaves room for 32 KiB, plus HAProxy's overhead per header
 * and the headers that the proxy always adds.
 */
const bufferBytes = 40_960;

const logFormat =
  'log-format "%b %Ts.%ms %[var(txn.client)] %ST/%ts/%[var(txn.has_failed)] %B %Ta %si %HM %{+E}[var(txn.url)]"';

const defaultLines: readonly string[] = [
  "mode http",
  `log ring@${accessLogRing} len 2048 local0`,
  "balance roundrobin",
  "timeout connect 2s",
  // Without this setting, a probe may take its whole interval to connect. After packet loss, the task would then stay
  // out of rotation until the kernel's next SYN retransmission, which can be a minute later.
  "timeout check 2s",
  "timeout http-request 15s",
  "timeout http-keep-alive 75s",
  // Event streams, gRPC streams and WebSockets may be idle for a long time.
  "timeout client 1h",
  `timeout server ${responseTimeoutMs}ms`,
  "timeout tunnel 1h",
  "timeout client-fin 30s",
  // Cancel and log a request as soon as its client has left, even if the task never responds.
  "option abortonclose",
  `retries ${maxRetries}`,
  "option redispatch 1",
  "retry-on conn-failure empty-response",
  // By default, HAProxy opens a new connection to the task for the first request of each client connection.
  "http-reuse always",
  // Enable TCP keepalives, because a host that loses power does not close its connections. These options detect the
  // dead connections within seconds, unless data is unacknowledged: see `IngressProxy.abortRequests`. `tcp-ut`
  // would cover that case, but it also aborts an upload that the application does not read for a while.
  "option srvtcpka",
  "srvtcpka-idle 2s",
  "srvtcpka-intvl 1s",
  "srvtcpka-cnt 3",
];

/** Renders the global settings and the frontend. If this text changes, HAProxy has to be reloaded. */
export function renderFrontend(state: ProxyState, options: ConfigOptions): string {
  const { configDirectory, runtimeSocket, addresses, httpPort, httpsPort, threads } = options;
  // Put all addresses on one `bind` line, because HAProxy creates a separate TLS context for every certificate on every
  // `bind` line.
  const bind = (port: number): string => `bind ${addresses.map((address) => `${address}:${port}`).join()} v6only`;
  const tls = `ssl crt-list ${configDirectory}/${certificateListFile} strict-sni`;
  const mapFile = `${configDirectory}/${routeMapFile}`;
  const hasPasswords = state.routes.some(({ users }) => users !== undefined);
  const routeOptions = state.routes.flatMap((route) => getStaticOptions(route) ?? []);
  const hasForwardAuth = routeOptions.some(({ forwardAuth }) => forwardAuth !== undefined);
  // A large body fills the buffer, so the room for the headers of route options has to be reserved. Reserve no more than
  // necessary, because HAProxy copies a whole buffer twice for each repeatable request of every route.
  const optionHeaderBytes = routeOptions.reduce((bytes, route) => Math.max(bytes, getAddedHeaderBytes(route)), 0);
  const optionRules = renderOptionLookupRules(state.routes, mapFile);
  return [
    renderSection("global", [
      `stats socket ${runtimeSocket} mode 600 level admin expose-fd listeners`,
      `localpeer ${localPeer}`,
      `maxconn ${maxConnections}`,
      ...(routeOptions.length === 0
        ? [`tune.bufsize ${bufferBytes}`]
        : [`tune.bufsize ${bufferBytes + optionHeaderBytes}`, `tune.maxrewrite ${1_024 + optionHeaderBytes}`]),
      "tune.http.maxhdr 320",
      // With zero-copy forwarding, HAProxy stops reading an HTTP/1.1 connection if the task closes its own connection
      // during an upload. The rest of the upload and the next request of that client would hang.
      ".if version_atleast(2.9)",
      "tune.disable-zero-copy-forwarding",
      ".endif",
      // The default cache of a thread holds only a dozen of these buffers, which then evict all small objects.
      ".if version_atleast(2.8)",
      "tune.memory.hot-size 4194304",
      ".endif",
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
      // Never use `lua-load`. Before version 2.6.17, a filter changes the shared Lua state without its lock, which crashes
      // HAProxy under load.
      ...options.scriptFiles.map((file) => `lua-load-per-thread ${configDirectory}/${file}`),
    ]),
    renderSection(`ring ${accessLogRing}`, ["format raw", "maxlen 2048", "size 4194304"]),
    renderSection(`peers ${localPeer}`, renderPeerLines(configDirectory, listRatePeriods(state.routes))),
    renderSection("defaults", defaultLines),
    renderSection("frontend ingress", [
      bind(httpPort),
      // Without Lua filters, a truncated response would look complete to an HTTP/2 client.
      ".if version_atleast(2.5)",
      `${bind(httpsPort)} ${tls} alpn h2,http/1.1`,
      ".else",
      `${bind(httpsPort)} ${tls} alpn http/1.1`,
      ".endif",
      "option dontlognull",
      logFormat,
      ...rejectedUploadRules,
      ...renderClientRules(state),
      "http-request set-var(txn.host) req.fhdr(host),field(1,:),rtrim(.),lower",
      "http-request set-var(txn.url) base",
      ...noResponseFrontendRules,
      ...uploadFrontendRules,
      ...renderFastPathRules(mapFile),
      ...renderHealthRules(mapFile),
      ...renderRoutingRules(state, mapFile),
      ...optionRules,
      ...upgradeTable.frontendRules,
      "use_backend %[var(txn.backend)]",
      "default_backend not-found",
    ]),
    hasForwardAuth
      ? renderSection("frontend forward-auth", [
          logFormat,
          ...renderAuthFrontendLines(configDirectory, mapFile),
          ...noResponseFrontendRules,
          ...optionRules,
          "use_backend %[var(txn.backend)]",
        ])
      : "",
    hasPasswords ? renderSection(`frontend ${passwordCache}`, renderPasswordCacheLines(configDirectory)) : "",
    renderSection("frontend repeat-delay", renderDelayFrontendLines(configDirectory)),
    renderSection(`backend ${httpsRedirectBackend}`, [
      `http-request redirect prefix https://%[var(txn.host)]${httpsPort === 443 ? "" : `:${httpsPort}`} code 308`,
    ]),
    renderSection("backend not-found", [
      'http-request return status 404 content-type text/plain string "404 page not found\\n"',
    ]),
    renderSection(`backend ${uploadTable.name}`, [uploadTable.line]),
    renderSection(`backend ${upgradeTable.name}`, [upgradeTable.line]),
    ...Object.entries(renderHealthBackends(state, httpPort, options.leaseDurations)).map(([name, lines]) =>
      renderSection(`backend ${name}`, lines),
    ),
    // Every condition in a backend makes HAProxy load all later backends more slowly, so share rules where possible.
    renderSection("defaults routes", [...defaultLines, bodyLimitSharedLine, ...noResponseSharedRules]),
  ].join("");
}

/** Returns a line of the certificate list. A gRPC host offers HTTP/2 with every version of HAProxy. */
export function formatCertificateEntry(file: string, host: string, grpcHosts: readonly string[]): string {
  return `${file} ${grpcHosts.includes(host) ? "[alpn h2,http/1.1] " : ""}${host}\n`;
}

export function renderBackends(layout: Layout, configDirectory: string): string {
  // HAProxy looks up a file in a list of all conditions so far. Loading the files first keeps that search short.
  const allowLists = layout.map((backend) => `acl preloaded src -f ${configDirectory}/${getAllowListFile(backend)}`);
  const backends = layout.map((backend) => renderBackend(backend, configDirectory));
  return renderSection("backend allow-lists from routes", allowLists) + backends.join("");
}

/** `host` has the arguments of `concat` that append the host to the scheme. */
function renderRouteLookup(host: string, mapFile: string): string {
  return `http-request set-var(txn.backend) var(txn.scheme),concat(${host}),concat(,txn.path,/),map_beg(${mapFile})`;
}

/**
 * Routes an ordinary request, and skips the frontend's remaining request rules, because even a rule that does not match
 * costs CPU time. The paths of health checks and ACME challenges contain "/.", so they never take this shortcut.
 */
function renderFastPathRules(mapFile: string): readonly string[] {
  return [
    "acl has_path var(txn.path) -m found",
    "acl has_backend var(txn.backend) -m found",
    "acl has_invalid_host var(txn.host) -m sub /",
    "acl upgrades_to_http2 req.hdr(upgrade) -i -m beg h2",
    // Most paths need no normalization.
    "http-request set-var(txn.path) path,lower unless { path_reg '[%;#\\x5c]|/[/.]' }",
    `${renderRouteLookup("://,txn.host", mapFile)} if has_path`,
    `http-request allow if has_backend !has_invalid_host !upgrades_to_http2 !${renderHasOptionsCondition(mapFile)}`,
  ];
}

/** Responds to ACME HTTP-01 challenges, except for hosts whose certificates Skein does not order. */
function renderChallengeRules({ acmeThumbprint }: ProxyState, mapFile: string): readonly string[] {
  const lookUp = (prefix: string, variable: string): string =>
    `str(${challengeScheme}://${prefix}),concat(,${variable},/),map_beg(${mapFile})`;
  return [
    `http-request set-var(txn.is_challenge) bool(1) if { path_beg ${challengePrefix} } { path_reg ${challengePattern} }`,
    "acl is_challenge var(txn.is_challenge) -m found",
    "http-request set-var(txn.parent) var(txn.host),field(2,.,0) if is_challenge",
    `http-request set-var(txn.responder) ${lookUp("*.", "txn.parent")} if is_challenge`,
    `http-request set-var(txn.responder) ${lookUp("", "txn.host")} if is_challenge`,
    // Also respond for an unknown host, because the order can start before this node has received the route.
    ...(acmeThumbprint === undefined
      ? []
      : [
          `http-request return status 200 content-type text/plain lf-string "%[path,field(-1,/)].${acmeThumbprint}" if is_challenge !{ var(txn.responder) -m str ${challengeResponders.task} }`,
        ]),
    // Look up the route's HTTPS entry, so that the challenge is not redirected.
    "http-request set-var(txn.scheme) str(https) if is_challenge",
  ];
}

/** `resolve-request.ts` evaluates the same rules for `skein route inspect`. */
function renderRoutingRules(state: ProxyState, mapFile: string): readonly string[] {
  const replacements = pathReplacements.map(([pattern, replacement]) => `regsub(${pattern},${replacement},g)`);
  const normalizedPath = `path,url_dec,lower,${replacements.join()}`;
  return [
    // Match routes against the decoded, normalized and lowercased path, because many applications interpret paths that
    // way. Otherwise, "/public/../admin", "//admin" and "/Admin" would bypass the allow list and authentication of
    // "/admin".
    `acl is_ambiguous '${normalizedPath}' -m reg ${dotSegmentPattern}`,
    `acl is_ambiguous path_reg -i '${ambiguousPathPattern}'`,
    // If the path is ambiguous or cannot be decoded, `txn.path` stays unset, and the next rule denies the request.
    `http-request set-var(txn.path) '${normalizedPath}' if !has_path !is_ambiguous`,
    "http-request deny deny_status 400 if !has_path || has_invalid_host",
    // Block upgrades to HTTP/2. An upgraded connection is an opaque tunnel, through which the client could request any
    // path from the task.
    "http-request del-header upgrade if upgrades_to_http2",
    ...renderChallengeRules(state, mapFile),
    `${renderRouteLookup("://,txn.host", mapFile)} unless has_backend`,
    "http-request set-var(txn.domain) var(txn.host),field(2,.,0) unless has_backend",
    `${renderRouteLookup("://*.,txn.domain", mapFile)} if { var(txn.domain) -m found }`,
  ];
}

const taskOptions = [
  // Take a task out of rotation as soon as a connection fails, and probe its port until it accepts connections again.
  // HAProxy pauses between retries only in some cases. A request could otherwise use up all its retries at once on
  // crashed tasks, instead of waiting on the placeholder.
  "check inter 24h fastinter 500ms downinter 500ms rise 1 fall 1 observe layer4 error-limit 1 on-error mark-down",
  // Close an idle connection within about a second, before the application closes it. A POST that is sent while the
  // application closes the connection fails. For example, Gunicorn closes idle connections after 2 seconds.
  "pool-purge-delay 250ms",
].join(" ");

function renderBackend(backend: Backend, configDirectory: string): string {
  const { name, routeId = "", rules, slots } = backend;
  const { lines, checkerLinkFile, options = {}, authTarget, errorPage } = rules;
  return renderSection(`backend ${name} from routes`, [
    `acl is_allowed var(txn.client) -m ip -f ${configDirectory}/${getAllowListFile(backend)}`,
    ...renderRejectionRules(403, "deny", "!is_allowed"),
    ...(isPlain(rules) ? skipOptionRules : []),
    ...(errorPage === undefined ? [] : renderErrorPageRules(`${configDirectory}/${errorPage.file}`)),
    ...renderAdmissionRules(options),
    ...(checkerLinkFile === undefined ? [] : renderPasswordRules(configDirectory, checkerLinkFile)),
    ...(options.forwardAuth === undefined
      ? []
      : renderForwardAuthRules(configDirectory, routeId, options.forwardAuth, authTarget)),
    maintenanceRule,
    ...renderForwardingRules(options),
    ...lines,
    ...uploadBackendRules,
    ...noResponseBackendRules,
    ...slots.map(
      ({ endpoint, isEnabled }, index) =>
        `server s${index} ${endpoint} ${index === 0 ? "backup" : taskOptions}${isEnabled ? "" : " disabled"}`,
    ),
    ...renderDelayBackendLines(backend, configDirectory),
  ]);
}

function renderSection(title: string, lines: readonly string[]): string {
  return `${title}\n${lines.map((line) => `  ${line}\n`).join("")}\n`;
}
