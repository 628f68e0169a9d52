import { createHash } from "node:crypto";
import { SkeinError } from "../../base/error.ts";
import type { CommandResult } from "../../model/cluster/command.ts";
import { getStoredResult, type IdempotencyKey } from "../../model/cluster/idempotency.ts";
import { type Answer, type Call, type ClusterRoute, empty, json } from "./call.ts";
import { submittingBy } from "./presumed-leader.ts";

/** A client that repeats a write with the same value in this header gets the response to the first attempt. */
const keyHeader = "idempotency-key";
/**
 * Sent between managers. Holds the digest of the client's original request, because some requests are rewritten on the
 * way, for example to resolve a name.
 */
const digestHeader = "skein-change-digest";

interface Outline {
  readonly method: string;
  readonly headers: object;
}
type Sent = Pick<Call, "method" | "url" | "headers" | "body">;

export function isRead({ method }: Pick<Call, "method">): boolean {
  return method === "GET" || method === "HEAD";
}

/** Whether the call is a write with an idempotency key, which managers apply at most once. */
export function hasKey(call: Outline): boolean {
  return !isRead(call) && keyHeader in call.headers;
}

/** Whether the call can safely reach the managers twice. */
export function isRepeatable(call: Outline): boolean {
  return isRead(call) || hasKey(call);
}

/**
 * Returns the client's headers with the request digest added. Only the receiving manager may set the digest, so a
 * client's value is dropped.
 */
export function withDigest({ method, url, headers, body }: Sent): Call["headers"] {
  const { [digestHeader]: _, ...own } = headers;
  const id = own[keyHeader];
  if (id === undefined) return digestHeader in headers ? own : headers;
  return { ...own, [digestHeader]: digestOf({ method, url, headers, body }) };
}

/**
 * Wraps the route so that a write with an idempotency key is applied once, and retries get the stored response. Throws
 * BAD_REQUEST for an invalid key.
 */
export function underKey(route: ClusterRoute, call: Call): ClusterRoute {
  const key = isRead(call) ? undefined : keyOf(call);
  if (key === undefined) return route;
  return {
    ...route,
    handle: async (manager, matched) => {
      // Checked before the route looks up its target, which the first attempt may have removed.
      const made = getStoredResult(key, manager.view().keyedChange(key.id));
      if (made !== undefined) return answerOf(route, made);
      const keyed = submittingBy(manager, (command, signal) => manager.submit({ ...command, key }, signal));
      return await route.handle(keyed, matched);
    },
  };
}

function keyOf(call: Sent): IdempotencyKey | undefined {
  const id = call.headers[keyHeader];
  if (id === undefined) return undefined;
  if (!/^[\w.:+/="-]{16,128}$/.test(id)) {
    const reason =
      "invalid Idempotency-Key: use 16 to 128 letters, digits or dashes, generated randomly for each change";
    throw new SkeinError("BAD_REQUEST", { reason });
  }
  return { id, digest: call.headers[digestHeader] ?? digestOf(call) };
}

/** The digest includes the key, so that it cannot reveal whether two secrets are equal. */
function digestOf({ method, url, headers, body }: Sent): string {
  const head = JSON.stringify([headers[keyHeader], method, url]);
  return createHash("sha256").update(head).update(body).digest("base64url").slice(0, 22);
}

/** Reconstructs the response to the first attempt from the route and the command's stored result. */
function answerOf({ method, path }: ClusterRoute, { id, warnings }: CommandResult): Answer {
  const noun = path.split("/")[1] ?? "";
  const isPayload = noun === "secrets" || noun === "configs";
  const said = warnings.length === 0 ? null : warnings;
  if (method === "DELETE") return empty(isPayload || noun === "networks" ? 204 : 200);
  if (path === "/networks/create") return json(201, { Id: id, Warning: warnings.join("; ") });
  if (path.endsWith("/create")) return json(201, isPayload ? { ID: id } : { ID: id, Warnings: said });
  return isPayload || noun === "nodes" || noun === "swarm" ? empty(200) : json(200, { Warnings: said });
}
