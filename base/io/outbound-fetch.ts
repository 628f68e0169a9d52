import { buffer } from "node:stream/consumers";
import { sendOutboundRequest } from "./outbound-request.ts";

export interface OutboundFetchOptions {
  readonly method?: string;
  readonly headers?: Headers | Readonly<Record<string, string>>;
  readonly body?: unknown;
  readonly signal?: AbortSignal | undefined;
}

const timeoutMs = 30_000;

/**
 * A `fetch` for small text requests that uses the host's proxy settings and CA store, which the global `fetch` ignores.
 * It follows no redirect, and fails with the same error as the global `fetch`.
 */
export async function fetchOutbound(url: string, options: OutboundFetchOptions): Promise<Response> {
  const { method = "GET", body, signal } = options;
  try {
    const headers = Object.fromEntries(new Headers(options.headers));
    const text = typeof body === "string" || body instanceof URLSearchParams ? body.toString() : "";
    const response = await sendOutboundRequest(method, url, {
      headers,
      body: text,
      timeoutMs,
      ...(signal && { signal }),
    });
    const content = await buffer(response);
    return new Response(content.length === 0 ? null : new Uint8Array(content), {
      status: response.statusCode ?? 500,
      headers: Object.entries(response.headers).map(([name, value]): [string, string] => [name, String(value)]),
    });
  } catch (cause) {
    throw new TypeError("fetch failed", { cause });
  }
}
