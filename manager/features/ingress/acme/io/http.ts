import type { IncomingHttpHeaders } from "node:http";
import { type OutboundRequestOptions, sendOutboundRequest } from "../../../../../base/io/outbound-request.ts";

export interface HttpResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
}

export type JsonObject = Readonly<Record<string, unknown>>;

const timeoutMs = 30_000;
const maxResponseBytes = 256 * 1024;

/** Sends a request to the CA or the DNS provider, and buffers the response. Does not follow redirects. */
export async function send(
  method: string,
  url: string,
  request: Partial<OutboundRequestOptions> & { readonly signal: AbortSignal },
): Promise<HttpResponse> {
  const response = await sendOutboundRequest(method, url, { headers: {}, body: "", timeoutMs, ...request });
  const parts: Buffer[] = [];
  let bytes = 0;
  for await (const part of response as AsyncIterable<Buffer>) {
    bytes += part.length;
    if (bytes > maxResponseBytes) throw new Error("the response is too large");
    parts.push(part);
  }
  return { status: response.statusCode ?? 0, headers: response.headers, text: Buffer.concat(parts).toString("utf8") };
}

/** Returns an empty object unless the body is a JSON object. */
export function parseObject({ text }: HttpResponse): JsonObject {
  try {
    return asObject(JSON.parse(text));
  } catch {
    return {};
  }
}

export function asObject(value: unknown): JsonObject {
  return typeof value === "object" && value !== null ? (value as JsonObject) : {};
}

/** Shortens text from a remote server and removes control characters, because the text is stored and shown to users. */
export function sanitize(text: string): string {
  return text.replace(/[\p{Cc}\p{Cf}]+/gu, " ").slice(0, 400);
}

/**
 * Reads the Retry-After header. If the header contains a date, the delay is computed from the server's own time where
 * possible, so that clock skew has no effect.
 */
export function getRetryAfterMs({ headers }: HttpResponse, now: number): number | undefined {
  const value = headers["retry-after"] ?? "";
  const ms = /^\d+$/.test(value) ? Number(value) * 1000 : Date.parse(value) - (Date.parse(headers.date ?? "") || now);
  return Number.isFinite(ms) ? Math.max(ms, 0) : undefined;
}
