export interface PluginCall {
  /** Such as "/NetworkDriver.Join". */
  readonly path: string;
  readonly body: string;
}

/**
 * Parses a packet that contains exactly one simple HTTP request. The Docker Engine normally sends plugin calls in this
 * form. Returns undefined for anything else, such as a request that is split across packets.
 */
export function parsePluginCall(packet: Uint8Array): PluginCall | undefined {
  const text = new TextDecoder().decode(packet);
  const end = text.indexOf("\r\n\r\n");
  const head = text.slice(0, end + 2);
  const [, path] = /^POST (\/[\w.]+) HTTP\/1\.1\r\n/.exec(head) ?? [];
  const [length, ...duplicates] = head.matchAll(/\r\ncontent-length: *(\d+)(?=\r\n)/gi);
  if (end < 0 || path === undefined || length === undefined || duplicates.length > 0) return undefined;
  if (/\r\n(transfer-encoding|expect|upgrade|content-encoding)\s*:/i.test(head)) return undefined;
  // The character count equals the byte count only for ASCII text. The Docker Engine sends only ASCII.
  const isComplete = text.length === packet.length && text.length === end + 4 + Number(length[1]);
  return isComplete ? { path, body: text.slice(end + 4) } : undefined;
}

/** Encodes an HTTP response that asks the engine to close the connection. */
export function encodePluginResponse(status: 200 | 500, body: string): Uint8Array {
  const content = new TextEncoder().encode(body);
  const head = [
    `HTTP/1.1 ${status} ${status === 200 ? "OK" : "Internal Server Error"}`,
    `Content-Type: ${contentType}`,
    `Content-Length: ${content.length}`,
    "Connection: close",
  ];
  const start = new TextEncoder().encode(`${head.join("\r\n")}\r\n\r\n`);
  const reply = new Uint8Array(start.length + content.length);
  reply.set(start);
  reply.set(content, start.length);
  return reply;
}

export const contentType = "application/vnd.docker.plugins.v1.2+json";
