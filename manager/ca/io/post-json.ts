import { postOutbound } from "../../../base/io/outbound-request.ts";

interface PostOptions {
  /** The client's certificate and key (PEM), if it has one. */
  readonly certificate?: string;
  readonly key?: string;
  /** A root certificate that the server's certificate may be signed by, besides the usual ones. */
  readonly root?: string;
  readonly timeoutMs: number;
}

const answerBytesMax = 1024 * 1024;

/** Posts a JSON document and returns the JSON answer, whatever its status. Follows no redirects. */
export async function postJson(url: string, body: unknown, options: PostOptions): Promise<unknown> {
  const { root, ...connection } = options;
  const headers = { "content-type": "application/json" };
  const response = await postOutbound(url, { ...connection, extraCa: root, headers, body: JSON.stringify(body) });
  const parts: Buffer[] = [];
  let bytes = 0;
  for await (const part of response as AsyncIterable<Buffer>) {
    bytes += part.length;
    if (bytes > answerBytesMax) throw new Error("the answer is too long");
    parts.push(part);
  }
  const text = Buffer.concat(parts).toString("utf8");
  try {
    return JSON.parse(text);
  } catch (error) {
    throw new Error(`the answer is not JSON: ${text.slice(0, 100)}`, { cause: error });
  }
}
