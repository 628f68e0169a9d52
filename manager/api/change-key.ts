import { createHash } from "node:crypto";
import { SkeinError } from "../../base/error.ts";
import type { CommandResult } from "../../model/cluster/command.ts";
import { getStoredResult, type IdempotencyKey } from "../../model/cluster/idempotency.ts";
import { type Answer, type Call, type ClusterRoute, empty, json } from "./call.ts";
import { submittingBy } from "./presumed-leader.ts";

/**
 * The client sends this header with a change. If it sends the same change with the same key again, it gets the first
 * answer.
 */
const keyHeader = "idempotency-key";
/**
 * Sent between managers: the digest of the call as the client sent it. Some calls are changed on their way, for example
 * when a name is looked up first.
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

/** Whether the call is a change that managers make only once, however often they get it. */
export function hasKey(call: Outline): boolean {
  return !isRead(call) && keyHeader in call.headers;
}

/** Whether the call may reach managers twice without anything being done twice. */
export function isRepeatable(call: Outline): boolean {
  return isRead(call) || hasKey(call);
}

/**
 * The client's headers as they are passed on. Only the manager that the client asked may set the digest, so a digest
 * from the client is dropped.
 */
export function withDigest({ method, url, headers, body }: Sent): Call["headers"] {
  const { [digestHeader]: _, ...own } = headers;
  const id = own[keyHeader];
  if (id === undefined) return digestHeader in headers ? own : headers;
  return { ...own, [digestHeader]: digestOf({ method, url, headers, body }) };
}

/**
 * The route for this call. A change with a key is made once; after that, calls only get its answer. Throws BAD_REQUEST
 * for an invalid key.
 */
export function underKey(route: ClusterRoute, call: Call): ClusterRoute {
  const key = isRead(call) ? undefined : keyOf(call);
  if (key === undefined) return route;
  return {
    ...route,
    handle: async (manager, matched) => {
      // Checked before the route looks for the object of the change, which the first call may have removed.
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
    const reason = "invalid Idempotency-Key: send 16 to 128 letters, digits or -, chosen at random for each change";
    throw new SkeinError("BAD_REQUEST", { reason });
  }
  return { id, digest: call.headers[digestHeader] ?? digestOf(call) };
}

/** The digest includes the key, so that it does not tell anybody whether two secrets are the same. */
function digestOf({ method, url, headers, body }: Sent): string {
  const head = JSON.stringify([headers[keyHeader], method, url]);
  return createHash("sha256").update(head).update(body).digest("base64url").slice(0, 22);
}

/** The route's answer to the first call. It follows from the route and from the result of the command. */
function answerOf({ method, path }: ClusterRoute, { id, warnings }: CommandResult): Answer {
  const noun = path.split("/")[1] ?? "";
  const isPayload = noun === "secrets" || noun === "configs";
  const said = warnings.length === 0 ? null : warnings;
  if (method === "DELETE") return empty(isPayload || noun === "networks" ? 204 : 200);
  if (path === "/networks/create") return json(201, { Id: id, Warning: warnings.join("; ") });
  if (path.endsWith("/create")) return json(201, isPayload ? { ID: id } : { ID: id, Warnings: said });
  return isPayload || noun === "nodes" || noun === "swarm" ? empty(200) : json(200, { Warnings: said });
}
