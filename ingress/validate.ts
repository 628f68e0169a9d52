import { isIpv4, isIpv4Block, isIpv6Block } from "../base/ip/address.ts";
import type { Rejection } from "../model/http/node-status.ts";
import { areOptionsValid, describeMissingAuthRoute } from "../model/http/route-options.ts";
import type { ProxyCertificate, ProxyRoute, ProxyState } from "./proxy-state.ts";

/*
 * Managers validate routes when they are created, and the node validates them again here. This guarantees that a
 * manager cannot inject special characters into HAProxy's configuration, maps or runtime API.
 */

const hostPattern = /^(?=.{1,253}$)(\*\.)?[a-z0-9_-]{1,63}(\.[a-z0-9_-]{1,63})*$/;
const pathPattern = /^(?=.{1,256}$)(\/|(\/[\w.~@+=-]+)+)$/;
const userPattern = /^[\w.@+-]{1,64}:\$[\w$./=]{1,255}$/;
/**
 * Matches the password hash formats that crypt(3) supports, and limits their cost factor. HAProxy hashes a password in its
 * event loop, and aborts if that takes several seconds.
 */
const hashPattern = /:\$(2[aby]\$(0[4-9]|1[0-2])\$|[56]\$(rounds=\d{1,5}\$|(?!rounds=))|1\$|y\$j9T\$)/;
const pemBlockPattern = /-----BEGIN [A-Z ]+-----[A-Za-z0-9+/=\s]+?-----END [A-Z ]+-----/g;
/**
 * The maximum size of a maintenance page. HAProxy must fit the page and its response headers into one buffer.
 */
const maxPageBytes = 14_000;

/**
 * Replaces invalid routes with routes that respond with status 503, removes invalid certificates, and returns the
 * reason for each rejection.
 */
export function validateState(state: ProxyState): {
  readonly state: ProxyState;
  readonly rejections: readonly Rejection[];
} {
  const rejections: Rejection[] = [];
  const acceptOrRecordRejection = (kind: Rejection["kind"], id: string, reason: string | undefined): boolean => {
    if (reason !== undefined) rejections.push({ kind, id, reason });
    return reason === undefined;
  };
  const { acmeThumbprint = "", ...rest } = state;
  normalizedPems = new Map(state.certificates.map(({ pem }) => [pem, normalizedPems.get(pem) ?? normalizePem(pem)]));
  return {
    rejections,
    state: {
      ...rest,
      routes: state.routes.flatMap((route) => {
        if (!acceptOrRecordRejection("route", route.id, findRouteError(route))) return replaceInvalidRoute(route);
        // The route's own rules then deny every request, so that its error page and headers still apply.
        acceptOrRecordRejection("route", route.id, findMissingAuthRoute(route));
        return [route];
      }),
      certificates: state.certificates
        .map((certificate) => ({ ...certificate, pem: normalizedPems.get(certificate.pem) ?? "" }))
        .filter((certificate) =>
          acceptOrRecordRejection("certificate", certificate.host, findCertificateError(certificate)),
        ),
      trustedProxies: state.trustedProxies.filter(isCidrBlock),
      ...(/^[\w-]{43}$/.test(acmeThumbprint) && { acmeThumbprint }),
    },
  };
}

/**
 * Returns a replacement for an invalid route. The replacement responds with status 503. Simply removing the route would
 * be unsafe: its requests would match a shorter prefix or a wildcard, and bypass its allow list and authentication. No
 * replacement is returned if the hosts or the path are invalid.
 */
export function toUnavailableRoute({ id, hosts, path, isHttps, usesAcme = false }: ProxyRoute): readonly ProxyRoute[] {
  const unavailableRoute = { id, hosts, path, isHttps, usesAcme, endpoints: [], replicas: 0 };
  return findRouteError(unavailableRoute) === undefined ? [unavailableRoute] : [];
}

/** Keeps the error page, and the allow list that restricts it, unless they are invalid themselves. */
function replaceInvalidRoute(route: ProxyRoute): readonly ProxyRoute[] {
  const { errorPage, allow } = route;
  return toUnavailableRoute(route).map((replacement) => {
    if (errorPage === undefined) return replacement;
    const withPage = { ...replacement, errorPage, ...(allow !== undefined && { allow }) };
    return findRouteError(withPage) === undefined ? withPage : replacement;
  });
}

function findMissingAuthRoute({ authTarget, options: { forwardAuth } = {} }: ProxyRoute): string | undefined {
  if (forwardAuth === undefined || authTarget !== undefined) return undefined;
  return `forward-auth: ${describeMissingAuthRoute(forwardAuth)}`;
}

function findRouteError(route: ProxyRoute): string | undefined {
  const { hosts, path, endpoints, allow = [], users = [], redirectTo, maintenancePage = "" } = route;
  if (!hosts.every((host) => hostPattern.test(host))) return "invalid host name";
  if (!pathPattern.test(path)) return "invalid path";
  if (redirectTo !== undefined && !hostPattern.test(redirectTo)) return "invalid redirect host";
  if (!allow.every(isCidrBlock)) return "invalid address in the allow list";
  if (!users.every((user) => userPattern.test(user)))
    return 'the basic authentication secret must contain "user:hash" lines';
  if (!users.every((user) => hashPattern.test(user)))
    return "the basic authentication secret contains an unsupported or too expensive hash: create it with `openssl passwd -6` or `htpasswd -nB`";
  if (route.options !== undefined && !areOptionsValid(route.options)) return "invalid option";
  const { authTarget } = route;
  if (
    authTarget !== undefined &&
    !(hostPattern.test(authTarget.host) && /^[\w/-]+$/.test(authTarget.routeId + route.id))
  )
    return "invalid route of the authentication service";
  if (!endpoints.every(({ address, port }) => isIpv4(address) && isPort(port))) return "invalid task address";
  if (new TextEncoder().encode(route.errorPage).length > maxPageBytes)
    return `the error page is larger than ${maxPageBytes} bytes`;
  if (new TextEncoder().encode(maintenancePage).length > maxPageBytes) {
    return `the maintenance page is larger than ${maxPageBytes} bytes`;
  }
  return undefined;
}

function findCertificateError({ host, pem }: ProxyCertificate): string | undefined {
  if (!hostPattern.test(host)) return "invalid host name";
  if (!pem.includes("BEGIN CERTIFICATE")) return "the PEM data contains no certificate";
  return pem.includes("PRIVATE KEY-----") ? undefined : "the PEM data contains no unencrypted private key";
}

/** The results of `normalizePem` for the most recent state, so that an update parses only the new certificates. */
let normalizedPems: ReadonlyMap<string, string> = new Map();

/**
 * Extracts the PEM blocks and drops empty lines. HAProxy's runtime API would treat an empty line as the end of the
 * payload.
 */
function normalizePem(pem: string): string {
  const blocks = (pem.match(pemBlockPattern) ?? []).filter((block) => !block.includes("ENCRYPTED PRIVATE KEY"));
  return blocks.map((block) => `${block.replace(/\s*[\r\n]\s*/g, "\n")}\n`).join("");
}

function isCidrBlock(text: string): boolean {
  return isIpv4Block(text) || isIpv6Block(text);
}

function isPort(port: number): boolean {
  return Number.isInteger(port) && port > 0 && port < 65_536;
}
