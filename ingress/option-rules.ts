import type { Header } from "../model/http/route-options.ts";
import { bodyLimitBackendRules } from "./body-limit.ts";
import { rateBackendRules } from "./rate-limit.ts";
import { type StaticOptions, timeoutRule } from "./runtime-options.ts";

/* Renders the static options of a route as rules of its backend, so that they cost the other routes nothing. */

/** HAProxy matches these types as prefixes. "text/" would also compress event streams, which delays their events. */
const compressedTypes = [
  "text/html text/css text/javascript text/xml text/csv text/markdown image/svg+xml font/ttf font/otf",
  "application/javascript application/json application/ld+json application/manifest+json application/problem+json",
  "application/xml application/xhtml+xml application/rss+xml application/atom+xml application/wasm",
].join(" ");

const compressionLines = [
  "filter compression",
  "compression algo gzip",
  `compression type ${compressedTypes}`,
  // Older versions hold back the last bytes of each chunk until the next chunk arrives. Logs and progress messages are
  // often streamed as plain text, and HAProxy cannot compress only the responses that have a length.
  ".if version_atleast(2.9)",
  "compression type text/plain",
  ".endif",
];

/** Returns the rules that run before authentication. The rate limit thus also protects the password check. */
export function renderAdmissionRules({ corsOrigins }: StaticOptions): readonly string[] {
  return [
    // Check the origin first, so that a script can read the status of a rejected request.
    ...(corsOrigins === undefined ? [] : renderOriginRules(corsOrigins)),
    ...rateBackendRules,
    ...bodyLimitBackendRules,
    // Browsers send a preflight request without credentials.
    ...(corsOrigins === undefined ? [] : [preflightRule]),
  ];
}

/** Returns the rules that run after authentication. */
export function renderForwardingRules(options: StaticOptions): readonly string[] {
  const { requestHeaders = [], responseHeaders = [], compress } = options;
  return [
    ...requestHeaders.flatMap((header) => [
      renderDeleteRule(header.name),
      ...(header.value === "" ? [] : [`http-request ${renderSetAction(header)}`]),
    ]),
    ...responseHeaders.map(renderResponseHeaderRule),
    ...(compress === true ? compressionLines : []),
    timeoutRule,
  ];
}

/** Matches the lowercase names of the headers that override Cache-Control in a CDN or another shared cache. */
export const cdnHeaderPattern = /^(.*cdn-cache-control|surrogate-control|edge-control|x-accel-expires)$/;

function renderResponseHeaderRule(header: Header): string {
  const name = header.name.toLowerCase();
  const action = header.value === "" ? `del-header ${header.name}` : renderSetAction(header);
  // Unlike `http-response` rules, this rule also applies to the responses of the proxy itself.
  if (name !== "cache-control" && name !== "expires" && !cdnHeaderPattern.test(name))
    return `http-after-response ${action}`;
  // A cached error or redirect to the sign-in page would outlast its cause, such as a 404 during a rolling update.
  const allowsCaching = !/no-store|no-cache/i.test(header.value) && /^$|public|[1-9]/i.test(header.value);
  return `http-response ${action}${allowsCaching ? " if { status lt 400 } !{ var(txn.auth) -m str denied }" : ""}`;
}

/** Returns an upper bound for the size of the headers that the options add to a message, in whole KiB. */
export function getAddedHeaderBytes({ requestHeaders = [], responseHeaders = [], forwardAuth }: StaticOptions): number {
  // The authentication service can return long tokens.
  if (forwardAuth !== undefined) return 16_384;
  // HAProxy needs 8 bytes for each header. CORS and compression add less than 1 KiB.
  const sum = (headers: readonly Header[]): number =>
    headers.reduce((bytes, { name, value }) => bytes + name.length + value.length + 8, 1_024);
  return Math.ceil(Math.max(sum(requestHeaders), sum(responseHeaders)) / 1_024) * 1_024;
}

export function renderErrorPageRules(file: string): readonly string[] {
  return [
    ...[502, 503, 504].map(
      (status) =>
        `http-error status ${status} content-type "text/html; charset=utf-8" file ${file} hdr Cache-Control no-store`,
    ),
    // The script in `no-response.ts` creates its own responses.
    `http-request set-var(txn.error_page) str(${file})`,
  ];
}

/** Deletes a request header. CGI and WSGI applications treat "_" and "-" as equal, so every spelling is deleted. */
export function renderDeleteRule(name: string): string {
  return `http-request del-header '^${name.toLowerCase().replace(/[-_]/g, "[-_]")}$' -m reg`;
}

/** Only the quote is special within single quotes. HAProxy then reads the value as a log format, in which "%" is special. */
function renderSetAction({ name, value }: Header): string {
  return `set-header ${name} '${value.replaceAll("%", "%%").replaceAll("'", String.raw`'\''`)}'`;
}

const hasAllowedOrigin = "{ var(txn.origin) -m found }";
const preflightRule = [
  "http-request return status 204",
  "hdr Access-Control-Allow-Methods %[req.fhdr(access-control-request-method)]",
  "hdr Access-Control-Allow-Headers %[req.fhdr(access-control-request-headers)]",
  "hdr Access-Control-Max-Age 600",
  `if { method OPTIONS } { req.fhdr(access-control-request-method) -m found } ${hasAllowedOrigin}`,
].join(" ");

function renderOriginRules(origins: readonly string[]): readonly string[] {
  const isPublic = origins.includes("*");
  return [
    ...(isPublic
      ? ["http-request set-var(txn.origin) str(*)"]
      : [
          ...origins.map((origin) => `acl is_listed_origin req.fhdr(origin) -m str ${origin}`),
          "http-request set-var(txn.origin) req.fhdr(origin) if is_listed_origin { req.fhdr_cnt(origin) eq 1 }",
        ]),
    // The application must not allow more origins than the route does.
    "http-after-response del-header Access-Control-Allow-Origin",
    "http-after-response del-header Access-Control-Allow-Credentials",
    `http-after-response add-header Access-Control-Allow-Origin %[var(txn.origin)] if ${hasAllowedOrigin}`,
    ...(isPublic
      ? []
      : [
          `http-after-response add-header Access-Control-Allow-Credentials true if ${hasAllowedOrigin}`,
          "http-after-response add-header Vary Origin",
        ]),
  ];
}
