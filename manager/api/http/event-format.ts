import type { ApiResponse, Call } from "../call.ts";

const jsonSequence = "application/json-seq";
const mediaTypes: readonly string[] = ["application/jsonl", "application/x-ndjson", jsonSequence];

/**
 * Sets the media type of a JSON lines response from the client's Accept header, as Docker Engine 29 does for events.
 */
export function withNegotiatedFormat(response: ApiResponse, { headers, minor }: Call): ApiResponse {
  if (response.status !== 200) return response;
  const type = findAcceptedType(headers["accept"] ?? "") ?? (minor >= 52 ? "application/jsonl" : "application/json");
  const body = type === jsonSequence ? toJsonSequence(response.body) : response.body;
  return { status: 200, headers: { "content-type": type }, body };
}

/** Returns the supported media type that the client prefers. Wildcards are ignored. */
function findAcceptedType(accept: string): string | undefined {
  const offers = accept.split(",").map((offer) => ({
    type: (offer.split(";", 1)[0] ?? "").trim().toLowerCase(),
    quality: Number(/;\s*q=([\d.]+)/.exec(offer)?.[1] ?? 1),
  }));
  const supportedOffers = offers.filter(({ type, quality }) => mediaTypes.includes(type) && quality > 0);
  return supportedOffers.sort((left, right) => right.quality - left.quality)[0]?.type;
}

/** RFC 7464: a record separator precedes each JSON text. */
async function* toJsonSequence(body: ApiResponse["body"]): AsyncGenerator<Uint8Array> {
  for await (const lines of body instanceof Uint8Array ? [body] : body) {
    const text = Buffer.from(lines).toString("utf8");
    yield Buffer.from(text.replace(/[^\n]+/g, "\u001e$&"));
  }
}
