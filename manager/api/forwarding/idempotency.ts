import { createHash } from "node:crypto";
import { getStoredResult, type IdempotencyKey } from "../../../model/cluster/idempotency.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import type { Call, ClusterRoute } from "../call.ts";
import { respondOk, respondWithWarnings } from "../command-route.ts";
import { withSubmit } from "./presumed-leader.ts";

/**
 * The header that carries the idempotency key. If a client repeats a write with the same key, the client gets the
 * response to the first attempt.
 */
const keyHeader = "idempotency-key";
/**
 * An internal header that holds the digest of the client's original request. The leader cannot compute this digest
 * itself, because some requests are rewritten before they reach the leader, for example to resolve a name.
 */
const digestHeader = "skein-change-digest";

interface RequestHead {
  readonly method: string;
  readonly headers: object;
}
type ClientRequest = Pick<Call, "method" | "url" | "headers" | "body">;

export function isRead({ method }: Pick<Call, "method">): boolean {
  return method === "GET" || method === "HEAD";
}

/** Whether the call is a write with an idempotency key, which managers apply at most once. */
export function hasIdempotencyKey(call: RequestHead): boolean {
  return !isRead(call) && keyHeader in call.headers;
}

/** Whether the call can safely reach the managers twice. */
export function isIdempotent(call: RequestHead): boolean {
  return isRead(call) || hasIdempotencyKey(call);
}

/**
 * Returns the client's headers with the request digest added. Only the receiving manager may set the digest, so a
 * client's value is dropped.
 */
export function addDigestHeader({ method, url, headers, body }: ClientRequest): Call["headers"] {
  const { [digestHeader]: _, ...clientHeaders } = headers;
  const id = clientHeaders[keyHeader];
  if (id === undefined) return digestHeader in headers ? clientHeaders : headers;
  return { ...clientHeaders, [digestHeader]: hashRequest({ method, url, headers, body }) };
}

/**
 * Wraps the route so that a write with an idempotency key is applied once, and retries get the stored response. Throws
 * BAD_REQUEST for an invalid key.
 */
export function withIdempotency(route: ClusterRoute, call: Call): ClusterRoute {
  const key = isRead(call) ? undefined : parseIdempotencyKey(call);
  if (key === undefined || route.isRepeatable === true) return route;
  return {
    ...route,
    handle: async (manager, matched) => {
      // Check for a stored result before the route looks up its target object, because the first attempt may have
      // removed that object.
      const stored = getStoredResult(key, manager.view().keyedChange(key.id));
      if (stored !== undefined)
        return (route.replay ?? (route.method === "DELETE" ? respondOk : respondWithWarnings))(stored);
      const managerWithKey = withSubmit(manager, (command, signal) => manager.submit({ ...command, key }, signal));
      return await route.handle(managerWithKey, matched);
    },
  };
}

export function parseIdempotencyKey(call: ClientRequest): IdempotencyKey | undefined {
  const id = call.headers[keyHeader];
  if (id === undefined) return undefined;
  if (!/^[\w.:+/="-]{16,128}$/.test(id)) {
    const reason =
      "invalid Idempotency-Key: use 16 to 128 letters, digits or dashes, generated randomly for each change";
    throw new SkeinError("BAD_REQUEST", { reason });
  }
  return { id, digest: call.headers[digestHeader] ?? hashRequest(call) };
}

/**
 * Hashes the request together with its idempotency key. Without the key, equal digests would reveal that two secrets
 * have the same content.
 */
function hashRequest({ method, url, headers, body }: ClientRequest): string {
  const head = JSON.stringify([headers[keyHeader], method, url]);
  return createHash("sha256").update(head).update(body).digest("base64url").slice(0, 22);
}
