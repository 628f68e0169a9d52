import type { ForwardAuth } from "../model/http/route-options.ts";
import { cdnHeaderPattern, renderDeleteRule } from "./option-rules.ts";
import type { AuthTarget } from "./proxy-state.ts";

/*
 * Forward authentication, with Traefik's contract. HAProxy has no subrequests, so a Lua action sends the request's
 * headers to a private frontend. That frontend selects the backend of the authentication service's route. The subrequest
 * is therefore balanced and drained like any other request, and cannot bypass that route's allow list or password.
 */

const routeHeader = "x-skein-auth-route";
/** The identity headers of oauth2-proxy, Authelia and authentik. They are deleted even if the route does not list them. */
const identityPrefixes = ["x-auth-request-", "x-authentik-"];
const identityHeaders = [
  ...["user", "groups", "name", "email"].map((field) => `remote-${field}`),
  ...["user", "groups", "email", "preferred-username", "access-token"].map((field) => `x-forwarded-${field}`),
];
const identityPattern = `^(${[...identityPrefixes, ...identityHeaders.map((name) => `${name}$`)].join("|")})`;

/** Returns the key under which the route map has the backend of an authentication service's route. */
export function getAuthKey(routeId: string): string {
  return `auth://${routeId}|`;
}

/**
 * Returns the route map's entry with the current target of a protected route's checks. Around a reload, one HAProxy worker
 * sends its checks to the private frontend of the other worker, whose route may name another service.
 */
export function getCheckEntry(
  routeId: string,
  backend: string,
  host: string,
  path: string,
): Readonly<Record<string, string>> {
  return { [`check://${routeId}|`]: [backend, host, path].join("|") };
}

/** Returns the rules of the private frontend. They set the variables that the rules of a route's backend read. */
export function renderAuthFrontendLines(configDirectory: string, mapFile: string): readonly string[] {
  return [
    `bind ${getSocket(configDirectory)} mode 600`,
    "http-request set-var(txn.client) req.hdr_ip(x-forwarded-for)",
    "http-request set-var(txn.scheme) req.hdr(x-forwarded-proto)",
    `http-request set-var(txn.route) req.hdr(${routeHeader}),field(1,|)`,
    `http-request set-var(txn.protected) req.hdr(${routeHeader}),field(2,|)`,
    `http-request del-header ${routeHeader}`,
    `http-request set-var(txn.backend) str(auth://),concat(,txn.route,|),map_beg(${mapFile})`,
    `http-request set-var(txn.check) str(check://),concat(,txn.protected,|),map_beg(${mapFile}) unless { var(txn.backend) -m found }`,
    "acl has_other_target var(txn.check) -m found",
    "http-request set-var(txn.backend) var(txn.check),field(1,|) if has_other_target",
    // Also replace the path, because this service might respond to the other service's path with status 200.
    "http-request set-header host %[var(txn.check),field(2,|)] if has_other_target",
    "http-request set-pathq %[var(txn.check),field(3,|)] if has_other_target",
    "http-request set-var(txn.url) base",
    "http-request deny deny_status 503 unless { var(txn.backend) -m found }",
  ];
}

/** Returns the rules of a protected route. A request passes only if the script has reported success. */
export function renderForwardAuthRules(
  configDirectory: string,
  routeId: string,
  { path, headers }: ForwardAuth,
  target: AuthTarget | undefined,
): readonly string[] {
  if (target === undefined) return ["http-request deny deny_status 503"];
  const names = headers.map((name) => name.toLowerCase());
  // The authentication service needs the client's credentials, even if its response replaces them.
  const isCredential = (name: string): boolean => name === "authorization" || name === "cookie";
  const routeIds = `${target.routeId}|${routeId}`;
  const scriptArguments = [getSocket(configDirectory), routeIds, target.host, path, `,${names.join()}`];
  return [
    `http-request del-header '${identityPattern.replaceAll("-", "[-_]")}' -m reg`,
    ...names.filter((name) => !isCredential(name)).map(renderDeleteRule),
    `http-request lua.forward_auth ${scriptArguments.map((argument) => `'${argument}'`).join(" ")}`,
    "http-request use-service lua.relay_auth_response if { var(txn.auth) -m str denied }",
    "http-request deny deny_status 503 unless { var(txn.auth) -m str allowed }",
    ...names.filter(isCredential).map(renderDeleteRule),
    ...headers.map((name, index) => {
      const variable = `var(txn.identity${index + 1})`;
      return `http-request add-header ${name} %[${variable}] if { ${variable} -m found }`;
    }),
    ...cookieRules,
  ];
}

/** Adds the cookies of an accepted check to every response, because the service may have revoked the previous session. */
const cookieRules: readonly string[] = [
  "acl has_cookies var(txn.cookie_count) -m found",
  "http-response lua.drop_replaced_cookies if has_cookies { res.fhdr(set-cookie) -m found }",
  ...Array.from({ length: 8 }, (_, index) => `var(txn.cookie${index + 1})`).map(
    (cookie) => `http-after-response add-header Set-Cookie %[${cookie}] if { ${cookie} -m found }`,
  ),
  // The application may have marked its response as public, but a shared cache must not store a session.
  "http-after-response replace-value Cache-Control '^(public|s-maxage=.*)$' private if has_cookies",
  "http-after-response add-header Cache-Control private if has_cookies !{ res.hdr(cache-control) -i private no-store }",
  `http-after-response del-header '${cdnHeaderPattern.source}' -m reg if has_cookies`,
];

function getSocket(configDirectory: string): string {
  return `unix@${configDirectory}/../run/auth.sock`;
}
