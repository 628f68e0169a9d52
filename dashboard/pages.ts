import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import type { IncomingMessage, ServerResponse } from "node:http";
import { extname, join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { gunzipSync, gzipSync } from "node:zlib";

/** Where the built pages are: beside the built programs or, for programs that run from the sources, in `dist`. */
const places = ["../web/", "../dist/skein/web/"].map((path) => fileURLToPath(new URL(path, import.meta.url)));

/** The folder with the built pages; undefined if there is none. */
export function findPages(): string | undefined {
  return places.find((folder) => existsSync(`${folder}assets`) && existsSync(`${folder}index.html`));
}

/**
 * Nothing is loaded from elsewhere, and no other page may frame these or send their forms. Styles may be inline, because
 * the terminal writes its own.
 */
const policy = [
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
  "content-security-policy": policy,
  "x-content-type-options": "nosniff",
  "referrer-policy": "no-referrer",
  "cross-origin-opener-policy": "same-origin",
} as const;

export type ServePages = (request: IncomingMessage, response: ServerResponse) => void;

const types: Readonly<Record<string, string>> = {
  ".css": "text/css",
  ".html": "text/html; charset=utf-8",
  ".js": "text/javascript",
  ".svg": "image/svg+xml",
};

interface Page {
  /** Compressed, as browsers take it: that needs a third of the memory. */
  readonly body: Buffer;
  readonly headers: Readonly<Record<string, string>>;
}

/**
 * Serves the files in the folder from memory: there are few, and an upgrade replaces them while the process runs. Every
 * other address is the page's own: it shows there what the address names.
 */
export function pagesIn(folder: string): ServePages {
  const entries = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const paths = entries.map((entry) => join(entry.parentPath, entry.name));
  const pages = new Map(paths.map((path) => [`/${relative(folder, path)}`, readPage(path)]));
  return (request, response) => {
    const [path = ""] = (request.url ?? "").split("?");
    const page = pages.get(path) ?? (path.startsWith("/assets/") ? undefined : pages.get("/index.html"));
    if (page === undefined) response.writeHead(404, headers).end();
    else if (request.headers["if-none-match"] === page.headers["etag"]) response.writeHead(304, page.headers).end();
    else send(page, request, response);
  };
}

function send(page: Page, request: IncomingMessage, response: ServerResponse): void {
  const isCompressed = /\bgzip\b/.test(request.headers["accept-encoding"] ?? "");
  const body = isCompressed ? page.body : gunzipSync(page.body);
  const encoding = { vary: "accept-encoding", ...(isCompressed && { "content-encoding": "gzip" }) };
  response.writeHead(200, { ...page.headers, ...encoding, "content-length": body.length }).end(body);
}

function readPage(path: string): Page {
  const body = readFileSync(path);
  const etag = `"${createHash("sha256").update(body).digest("base64url")}"`;
  const type = types[extname(path)] ?? "application/octet-stream";
  // Browsers ask each time whether they have the newest.
  return { body: gzipSync(body), headers: { ...headers, "content-type": type, "cache-control": "no-cache", etag } };
}
