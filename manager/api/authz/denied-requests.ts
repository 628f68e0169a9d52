import { getErrorMessage } from "../../../base/error.ts";
import type { Caller } from "../../../model/cluster/access.ts";
import type { DeniedRequest } from "../../../model/cluster/audit.ts";
import { limits } from "../../../model/shared/limit.ts";
import { PermissionDeniedError } from "../../authz/rbac/routes.ts";
import {
  type ApiLog,
  type ApiResponse,
  bufferResponse,
  type ClusterClient,
  type ClusterRoute,
  empty,
} from "../call.ts";
import { decodeForwardedCall } from "../forwarding/forwarded-call.ts";
import { splitUrl, splitVersion } from "../http/api-version.ts";
import { readJson } from "../http/body.ts";

/**
 * An internal route that only managers call. The route is not served on any socket, so clients cannot use it to write
 * to the audit log.
 */
export const deniedRequestsRoute: ClusterRoute = {
  method: "POST",
  path: "/skein/v1/audit/refusals",
  role: "admin",
  isInternal: true,
  handle: async (manager, call): Promise<ApiResponse> => {
    const requests = readJson(call) as readonly DeniedRequest[]; // The cast is safe because a manager wrote the body.
    await manager.submit({ kind: "noteRefusedRequests", requests }, call.signal);
    return empty(204);
  },
};

const flushIntervalMs = 5_000;
/**
 * The limits for one batch of denied requests. Each caller gets a separate audit entry for each distinct request, up to
 * `maxDistinctRequestsPerCaller`. The caller's further requests are merged into one entry per denial reason, until the
 * caller has `maxEntriesPerCaller` entries. All remaining denial reasons share one additional entry.
 */
const maxCallers = 20;
const maxDistinctRequestsPerCaller = 5;
const maxEntriesPerCaller = 25;

type DenialEntry = Pick<DeniedRequest, "asked" | "reason">;

function getKey({ asked: requested, reason }: DenialEntry): string {
  return `${requested}\n${reason}`;
}

/**
 * Returns the audit entry under which a denied request is counted. If requests with different denial reasons must share
 * an entry, that entry gives a generic reason.
 */
function selectEntry(lines: ReadonlyMap<string, unknown>, line: DenialEntry): DenialEntry {
  if (lines.has(getKey(line)) || lines.size < maxDistinctRequestsPerCaller) return line;
  const entryForReason = { asked: "other requests", reason: line.reason };
  if (lines.has(getKey(entryForReason)) || lines.size < maxEntriesPerCaller) return entryForReason;
  return { asked: "other requests", reason: "reasons omitted: too many different requests were denied" };
}

interface Request {
  readonly method?: string | undefined;
  readonly url?: string | undefined;
}

/**
 * Records denied requests in the audit log. They are sent in rate-limited batches, so that read-only callers cannot
 * flood Raft.
 */
export class DeniedRequestRecorder {
  readonly #cluster: ClusterClient["cluster"];
  readonly #log: ApiLog;
  readonly #closed = new AbortController();
  readonly #pending = new Map<string, Map<string, DeniedRequest>>();
  #isThrottled = false;

  constructor(cluster: ClusterClient["cluster"], log: ApiLog) {
    this.#cluster = cluster;
    this.#log = log;
  }

  /** Records the request if it failed with a permission error. */
  record({ name, from }: Caller, { method, url = "/" }: Request, error: unknown): void {
    if (!(error instanceof PermissionDeniedError)) return;
    const by = this.#pending.has(name) || this.#pending.size < maxCallers ? name : "other callers";
    const callerEntries = this.#pending.get(by) ?? new Map<string, DeniedRequest>();
    // Omit the query string, because some clients put the whole request content in it.
    const route = `${method} ${splitVersion(splitUrl(url).path).path}`.slice(0, limits.auditedTextMax);
    const reason = error.message.slice(0, limits.auditedTextMax);
    const line = selectEntry(callerEntries, { asked: route, reason });
    const count = (callerEntries.get(getKey(line))?.count ?? 0) + 1;
    this.#pending.set(by, callerEntries.set(getKey(line), { by, ...(from !== undefined && { from }), ...line, count }));
    if (!this.#isThrottled) void this.#flush();
  }

  close(): void {
    this.#closed.abort();
    this.#logUnrecorded(this.#takePending(), "skeind is shutting down");
  }

  async #flush(): Promise<void> {
    const requests = this.#takePending();
    this.#isThrottled = requests.length > 0;
    if (!this.#isThrottled) return;
    await this.#send(requests).catch((error: unknown) => this.#logUnrecorded(requests, getErrorMessage(error)));
    setTimeout(() => void this.#flush(), flushIntervalMs).unref();
  }

  #takePending(): readonly DeniedRequest[] {
    const requests = [...this.#pending.values()].flatMap((callerEntries) => [...callerEntries.values()]);
    this.#pending.clear();
    return requests;
  }

  async #send(requests: readonly DeniedRequest[]): Promise<void> {
    const { method, path } = deniedRequestsRoute;
    const [headers, body] = [{ "content-type": "application/json" }, Buffer.from(JSON.stringify(requests))];
    const { status } = await bufferResponse(
      this.#cluster(decodeForwardedCall({ method, path, headers, body }, this.#closed.signal)),
    );
    if (status !== 204) throw new Error(`the leader responded with status ${status}`);
  }

  /**
   * Writes the denied requests to the daemon log. This fallback is used when the audit log is unavailable: on a worker,
   * or on a manager that has no leader.
   */
  #logUnrecorded(requests: readonly DeniedRequest[], cause: string): void {
    for (const request of requests)
      this.#log.warn("failed to record a denied request in the audit log", { ...request, why: cause });
  }
}
