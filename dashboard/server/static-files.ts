import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import type { IncomingMessage, ServerResponse } from "node:http";
import { extname, join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { gunzipSync, gzipSync } from "node:zlib";

/** The location of the built UI relative to this module: in the bundled CLI, in the bundled daemon, and in a clone. */
const uiDirectories = ["../web/", "../../web/", "../../dist/skein/web/"].map((path) =>
  fileURLToPath(new URL(path, import.meta.url)),
);

/** Returns the directory of the built UI, or undefined if it has not been built. */
export function findUiDirectory(): string | undefined {
  return uiDirectories.find((directory) => existsSync(`${directory}assets`) && existsSync(`${directory}index.html`));
}

/**
 * The Content Security Policy blocks external resources, framing and form submission. Inline styles are allowed because
 * xterm.js generates them.
 */
const contentSecurityPolicy = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self' 'unsafe-inline'",
  "img-src 'self'",
  "connect-src 'self'",
  "form-action 'none'",
  "frame-ancestors 'none'",
  "base-uri 'none'",
].join("; ");

const headers = {
  "content-security-policy": contentSecurityPolicy,
  "x-content-type-options": "nosniff",
  "referrer-policy": "no-referrer",
  "cross-origin-opener-policy": "same-origin",
} as const;

export type StaticHandler = (request: IncomingMessage, response: ServerResponse) => void;

const contentTypes: Readonly<Record<string, string>> = {
  ".css": "text/css",
  ".html": "text/html; charset=utf-8",
  ".js": "text/javascript",
  ".svg": "image/svg+xml",
};

interface StaticFile {
  /** The gzipped content. Browsers accept gzip directly, and the compressed content needs a third of the memory. */
  readonly body: Buffer;
  readonly headers: Readonly<Record<string, string>>;
}

/**
 * Serves the directory's files from memory. There are only a few files. They are all read at startup, because an
 * upgrade replaces them on disk while the process is running. Unknown paths outside /assets/ get index.html for
 * client-side routing.
 */
export function createStaticHandler(directory: string): StaticHandler {
  const entries = readdirSync(directory, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const paths = entries.map((entry) => join(entry.parentPath, entry.name));
  const files = new Map(paths.map((path) => [`/${relative(directory, path)}`, readStaticFile(path)]));
  return (request, response) => {
    const [path = ""] = (request.url ?? "").split("?");
    const file = files.get(path) ?? (path.startsWith("/assets/") ? undefined : files.get("/index.html"));
    if (file === undefined) response.writeHead(404, headers).end();
    else if (request.headers["if-none-match"] === file.headers["etag"]) response.writeHead(304, file.headers).end();
    else send(file, request, response);
  };
}

function send(file: StaticFile, request: IncomingMessage, response: ServerResponse): void {
  const isCompressed = /\bgzip\b/.test(request.headers["accept-encoding"] ?? "");
  const body = isCompressed ? file.body : gunzipSync(file.body);
  const encoding = { vary: "accept-encoding", ...(isCompressed && { "content-encoding": "gzip" }) };
  response.writeHead(200, { ...file.headers, ...encoding, "content-length": body.length }).end(body);
}

function readStaticFile(path: string): StaticFile {
  const body = readFileSync(path);
  const etag = `"${createHash("sha256").update(body).digest("base64url")}"`;
  const type = contentTypes[extname(path)] ?? "application/octet-stream";
  // `no-cache` makes browsers revalidate on every load.
  return { body: gzipSync(body), headers: { ...headers, "content-type": type, "cache-control": "no-cache", etag } };
}
