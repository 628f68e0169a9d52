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

/** For managers only. It is not served on any socket, so that no client can write into the audit list. */
export const refusalsRoute: ClusterRoute = {
  method: "POST",
  path: "/skein/v1/audit/refusals",
  handle: async (manager, call): Promise<Answer> => {
    const requests = readJson(call) as readonly DeniedRequest[]; // A manager has written it.
    await manager.submit({ kind: "noteRefusedRequests", requests }, call.signal);
    return empty(204);
  },
};

const pauseMs = 5_000;
/** Limits of one batch: a caller has lines for `kindsMax` requests, and then lines for further reasons, up to `linesMax`. */
const callersMax = 20;
const kindsMax = 5;
const linesMax = 25;

type Line = Pick<DeniedRequest, "asked" | "reason">;

function keyOf({ asked, reason }: Line): string {
  return `${asked}\n${reason}`;
}

/** The line that counts a denied request. A line never shows the reason of one request for another request. */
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
 * Brings requests that a role does not allow into the audit list. They are sent in batches with a pause between them, so
 * that callers who may change nothing cannot keep Raft busy.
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

  /** Notes the request if it has failed for lack of a right. */
  note({ name, from }: Caller, { method, url = "/" }: Request, error: unknown): void {
    if (!(error instanceof MissingRight)) return;
    const by = this.#waiting.has(name) || this.#waiting.size < callersMax ? name : "other callers";
    const kinds = this.#waiting.get(by) ?? new Map<string, DeniedRequest>();
    // The query is left out, because some clients put a request's whole content there.
    const route = `${method} ${splitVersion(splitUrl(url).path).path}`.slice(0, limits.auditedTextMax);
    const reason = error.message.slice(0, limits.auditedTextMax);
    const line = lineFor(kinds, { asked: route, reason });
    const count = (kinds.get(keyOf(line))?.count ?? 0) + 1;
    this.#waiting.set(by, kinds.set(keyOf(line), { by, ...(from !== undefined && { from }), ...line, count }));
    if (!this.#isPaused) void this.#flush();
  }

  close(): void {
    this.#closed.abort();
    this.#toLog(this.#take(), "skeind stops");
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
    if (status !== 204) throw new Error(`the leader answered with status ${status}`);
  }

  /** Workers, and managers without a leader, cannot write the list. */
  #toLog(requests: readonly DeniedRequest[], why: string): void {
    for (const request of requests) this.#log.warn("a refused request is not in the audit list", { ...request, why });
  }
}
