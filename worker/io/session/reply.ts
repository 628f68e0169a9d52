import type { Clock } from "../../../base/clock.ts";
import { getErrorMessage } from "../../../base/error.ts";
import type { Topics } from "../../../model/node/query.ts";
import { clockQuery, doctorQuery } from "../../../model/parse/node-queries.ts";
import { limits } from "../../../model/shared/limit.ts";
import type { skein } from "../../../proto/gen/skein.js";
import type { DataPlane } from "../../data-plane.ts";

/**
 * The maximum reply size. A larger reply would cause the session to be closed. The leader would then repeat the request
 * in the next session.
 */
const maxReplyBytes = limits.workerMessageBytesMax - 1_024;

/** Never rejects. Errors are returned in the reply. */
export async function handleLeaderRequest(
  request: skein.v1.Question.$Properties,
  topics: Topics,
): Promise<skein.v1.Reply.$Properties> {
  const id = request.id ?? 0;
  try {
    const handler = topics[request.topic ?? ""];
    if (handler === undefined) return { id, error: `this node does not support ${request.topic} requests` };
    const body: unknown = JSON.parse(Buffer.from(request.body ?? []).toString());
    const reply = Buffer.from(JSON.stringify((await handler(body)) ?? null));
    if (reply.length > maxReplyBytes) return { id, error: `the reply is too large: ${reply.length} bytes` };
    return { id, body: reply };
  } catch (error) {
    return { id, error: getErrorMessage(error) };
  }
}

/** Handles the leader's requests for `skein doctor`. */
export function createDoctorTopics({
  dataplane,
  clock,
}: {
  readonly dataplane: DataPlane;
  readonly clock: Clock;
}): Topics {
  return {
    ...clockQuery.handle(async () => ({ now: clock.now() })),
    ...doctorQuery.handle(async (step) => ({ results: await dataplane.diagnose?.(step) })),
  };
}
