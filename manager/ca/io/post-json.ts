import { postOutbound } from "../../../base/io/outbound-request.ts";

interface PostOptions {
  /** The optional client certificate and key (PEM). */
  readonly certificate?: string;
  readonly key?: string;
  /** An additional root certificate to trust, besides the default CAs. */
  readonly root?: string;
  readonly timeoutMs: number;
}

const maxResponseBytes = 1024 * 1024;

/** Posts a JSON document and returns the JSON response, regardless of the HTTP status. Does not follow redirects. */
export async function postJson(url: string, body: unknown, options: PostOptions): Promise<unknown> {
  const { root, ...connection } = options;
  const headers = { "content-type": "application/json" };
  const response = await postOutbound(url, { ...connection, extraCa: root, headers, body: JSON.stringify(body) });
  const parts: Buffer[] = [];
  let bytes = 0;
  for await (const part of response as AsyncIterable<Buffer>) {
    bytes += part.length;
    if (bytes > maxResponseBytes) throw new Error("the response is too large");
    parts.push(part);
  }
  const text = Buffer.concat(parts).toString("utf8");
  try {
    return JSON.parse(text);
  } catch (error) {
    throw new Error(`the response is not JSON: ${text.slice(0, 100)}`, { cause: error });
  }
}
