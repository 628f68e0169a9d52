import { getErrorMessage } from "../../base/error.ts";
import { limits } from "../../base/limit.ts";
import type { Caller } from "../../model/cluster/access.ts";
import type { DeniedRequest } from "../../model/cluster/audit.ts";
import { MissingRight } from "../rights/route-right.ts";
import type { ApiLog } from "./api-log.ts";
import { type Answer, type ClusterRoute, empty, type Here, whole } from "./call.ts";
import { handedCall } from "./handed-call.ts";
import { splitUrl, splitVersion } from "./http/api-version.ts";
import { readJson } from "./http/body.ts";

/** An internal route for managers. It is not served on any socket, so clients cannot write to the audit log. */
export const refusalsRoute: ClusterRoute = {
  method: "POST",
  path: "/skein/v1/audit/refusals",
  handle: async (manager, call): Promise<Answer> => {
    const requests = readJson(call) as readonly DeniedRequest[]; // The cast is safe because a manager wrote the body.
    await manager.submit({ kind: "noteRefusedRequests", requests }, call.signal);
    return empty(204);
  },
};

const pauseMs = 5_000;
/**
 * Batch limits. Each caller gets a line for each of `kindsMax` distinct requests, and then one per further reason, up
 * to `linesMax`.
 */
const callersMax = 20;
const kindsMax = 5;
const linesMax = 25;

type Line = Pick<DeniedRequest, "asked" | "reason">;

function keyOf({ asked, reason }: Line): string {
  return `${asked}\n${reason}`;
}

/**
 * Returns the line under which a denied request is counted. Requests with different reasons never share a reason text.
 */
function lineFor(lines: ReadonlyMap<string, unknown>, line: Line): Line {
  if (lines.has(keyOf(line)) || lines.size < kindsMax) return line;
  const byReason = { asked: "other requests", reason: line.reason };
  if (lines.has(keyOf(byReason)) || lines.size < linesMax) return byReason;
  return { asked: "other requests", reason: "too many different denials to list their reasons" };
}

interface Request {
  readonly method?: string | undefined;
  readonly url?: string | undefined;
}

/**
 * Records denied requests in the audit log. They are sent in rate-limited batches, so that read-only callers cannot
 * flood Raft.
 */
export class RefusedRequests {
  readonly #cluster: Here["cluster"];
  readonly #log: ApiLog;
  readonly #closed = new AbortController();
  readonly #waiting = new Map<string, Map<string, DeniedRequest>>();
  #isPaused = false;

  constructor(cluster: Here["cluster"], log: ApiLog) {
    this.#cluster = cluster;
    this.#log = log;
  }

  /** Records the request if it failed with a permission error. */
  note({ name, from }: Caller, { method, url = "/" }: Request, error: unknown): void {
    if (!(error instanceof MissingRight)) return;
    const by = this.#waiting.has(name) || this.#waiting.size < callersMax ? name : "other callers";
    const kinds = this.#waiting.get(by) ?? new Map<string, DeniedRequest>();
    // The query is omitted, because some clients put the whole request content there.
    const route = `${method} ${splitVersion(splitUrl(url).path).path}`.slice(0, limits.auditedTextMax);
    const reason = error.message.slice(0, limits.auditedTextMax);
    const line = lineFor(kinds, { asked: route, reason });
    const count = (kinds.get(keyOf(line))?.count ?? 0) + 1;
    this.#waiting.set(by, kinds.set(keyOf(line), { by, ...(from !== undefined && { from }), ...line, count }));
    if (!this.#isPaused) void this.#flush();
  }

  close(): void {
    this.#closed.abort();
    this.#toLog(this.#take(), "skeind is shutting down");
  }

  async #flush(): Promise<void> {
    const requests = this.#take();
    this.#isPaused = requests.length > 0;
    if (!this.#isPaused) return;
    await this.#send(requests).catch((error: unknown) => this.#toLog(requests, getErrorMessage(error)));
    setTimeout(() => void this.#flush(), pauseMs).unref();
  }

  #take(): readonly DeniedRequest[] {
    const requests = [...this.#waiting.values()].flatMap((kinds) => [...kinds.values()]);
    this.#waiting.clear();
    return requests;
  }

  async #send(requests: readonly DeniedRequest[]): Promise<void> {
    const { method, path } = refusalsRoute;
    const [headers, body] = [{ "content-type": "application/json" }, Buffer.from(JSON.stringify(requests))];
    const { status } = await whole(this.#cluster(handedCall({ method, path, headers, body }, this.#closed.signal)));
    if (status !== 204) throw new Error(`the leader responded with status ${status}`);
  }

  /** Falls back to the daemon log, because workers and leaderless managers cannot write to the audit log. */
  #toLog(requests: readonly DeniedRequest[], why: string): void {
    for (const request of requests)
      this.#log.warn("failed to record a denied request in the audit log", { ...request, why });
  }
}
