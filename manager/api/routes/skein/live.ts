import { setImmediate } from "node:timers/promises";
import type { Clock } from "../../../../base/clock.ts";
import { wait } from "../../../../base/io/wait.ts";
import { getField } from "../../../../base/json.ts";
import type { LiveRow } from "../../../../model/api/live.ts";
import type { Caller } from "../../../../model/cluster/access.ts";
import { clusterNameLabel } from "../../../../model/cluster/name.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { SkeinError } from "../../../../model/shared/error.ts";
import { withPreviews } from "../../../authz/rbac/previews.ts";
import { isVisible, VisibleView } from "../../../authz/rbac/visible-view.ts";
import type { CommittedChange } from "../../backend.ts";
import type { ApiResponse, Call } from "../../call.ts";
import { type SummaryTable, summaries } from "../../convert/live-summary.ts";
import { tryCluster } from "../../forwarding/try-cluster.ts";
import { serializeInBatches } from "../../http/json-list.ts";
import { encodeJsonLine } from "../../http/streams.ts";
import type { LocalContext, LocalRoute } from "../../local-route.ts";
import { ProblemTracker } from "../../problem-tracker.ts";
import { deriveDraftKey } from "./draft-key.ts";

/**
 * `GET /skein/v1/live`: streams a summary of the cluster followed by every change, as JSON lines. Any manager serves it
 * from its applied state, so open dashboards put no load on the leader.
 */
export function liveRoutes(clock: Clock): readonly LocalRoute[] {
  return [
    { method: "GET", path: "/skein/v1/live", role: "view", handle: (context, call) => follow(context, call, clock) },
  ];
}

/** Changes are batched for this long before they are sent. */
const batchDelayMs = 250;
/** The keepalive interval. Keepalives confirm to clients that their data is current. */
const keepaliveMs = 10_000;
/**
 * The maximum number of changed rows per table to queue for a slow client. Beyond this limit, the client gets a full
 * snapshot instead.
 */
const maxPendingRows = 20_000;

async function follow(context: LocalContext, call: Call, clock: Clock): Promise<ApiResponse> {
  await context.node.waitUntilSettled();
  // On a worker, this throws the appropriate error.
  if (context.node.appliedRows() === undefined) await context.node.access(call.signal);
  const staleReason = getStaleReason(context);
  if (staleReason !== undefined) throw new SkeinError("UNAVAILABLE", { reason: staleReason });
  const headers = { "content-type": "application/x-ndjson", "cache-control": "no-store" };
  return { status: 200, headers, body: streamLines(context, call, clock) };
}

async function* streamLines(context: LocalContext, call: Call, clock: Clock): AsyncGenerator<Uint8Array> {
  const { signal } = call;
  let { caller } = call;
  const changes = new PendingChanges(() => caller, signal);
  const tracker = new ProblemTracker();
  const stop = context.node.onCommit((committed) => {
    for (const change of committed) tracker.add(change);
    changes.add(committed);
    if (tracker.isOutdated) changes.wake();
  });
  try {
    const draftKey = deriveDraftKey(context.node.appliedRows(), caller);
    yield encodeJsonLine({ kind: "caller", caller, version: context.version, draftKey });
    let rows: View | undefined;
    let problems = "";
    let clusterName = "";
    let managersFetchedAt = Number.NEGATIVE_INFINITY;
    for (;;) {
      const now = clock.now();
      const applied = context.node.appliedRows();
      const current = withPreviews(caller, applied);
      if (current.stacks?.join() !== caller.stacks?.join()) {
        [caller, rows] = [current, undefined];
        yield encodeJsonLine({ kind: "caller", caller, version: context.version, draftKey });
      }
      const view = applied && restrictView(caller, applied);
      // Send a full snapshot if there are too many changes or the state object was replaced. The object is replaced
      // when this manager joins the swarm or installs a Raft snapshot.
      if (view !== undefined && (applied !== rows || changes.areTooMany)) yield* streamSnapshot(view, changes);
      else if (view !== undefined) yield* changes.take(view);
      rows = applied;
      const name = applied?.cluster()?.spec.Labels[clusterNameLabel] ?? "";
      if (name !== clusterName) yield encodeJsonLine({ kind: "cluster", name });
      clusterName = name;
      const found = view && applied ? JSON.stringify(tracker.read(applied, view, now)) : "";
      if (found !== problems) yield encodeJsonLine({ kind: "problems", problems: JSON.parse(found || "[]") });
      problems = found;
      if (Math.abs(now - managersFetchedAt) >= keepaliveMs) {
        managersFetchedAt = now;
        yield encodeJsonLine({ kind: "alive", now, ...(await fetchManagerStatus(context, call)) });
      }
      if (view === undefined || !tracker.isOutdated) await changes.wait(keepaliveMs);
      await wait(batchDelayMs, signal);
    }
  } catch (error) {
    if (!signal.aborted) throw error;
  } finally {
    stop();
  }
}

async function* streamSnapshot(view: View, changes: PendingChanges): AsyncGenerator<Uint8Array> {
  changes.clear();
  yield encodeJsonLine({ kind: "reset" });
  for (const table of Object.keys(summaries) as SummaryTable[]) {
    yield* streamRowLines(table, summaries[table].all(view), []);
  }
  yield encodeJsonLine({ kind: "complete" });
}

/**
 * Yields the stream's "rows" messages, one JSON line per event loop iteration. Only the last message includes the
 * `drop` field.
 */
async function* streamRowLines(
  table: SummaryTable,
  put: Iterable<LiveRow>,
  drop: readonly string[],
): AsyncGenerator<Uint8Array> {
  const batches = serializeInBatches(put, (row) => row);
  for (;;) {
    const { done, value } = batches.next();
    yield Buffer.from(
      `{"kind":"rows","table":"${table}","put":[${value}],"drop":${JSON.stringify(done ? drop : [])}}\n`,
    );
    if (done) return;
    await setImmediate();
  }
}

/**
 * Tracks the rows that changed since the last message to the client. Only row IDs are stored, so little memory is
 * needed even for a slow client, and no change is lost.
 */
class PendingChanges {
  areTooMany = false;
  readonly #getReader: () => Caller;
  readonly #changedIds = new Map<SummaryTable, Set<string>>();
  #wake: () => void = () => undefined;

  constructor(getReader: () => Caller, signal: AbortSignal) {
    this.#getReader = getReader;
    signal.addEventListener("abort", () => this.#wake(), { once: true });
  }

  add(committed: readonly CommittedChange[]): void {
    for (const committedChange of committed) {
      const { change } = committedChange;
      if (
        this.areTooMany ||
        !Object.hasOwn(summaries, change.table) ||
        !isRelevantTo(this.#getReader(), committedChange)
      )
        continue;
      const table = change.table as SummaryTable; // The cast is safe because of the check above.
      const ids = this.#changedIds.get(table) ?? new Set();
      this.#changedIds.set(table, ids.add(change.id));
      this.areTooMany = ids.size > maxPendingRows;
    }
    const hasClusterChange = committed.some(({ change }) => change.table === "cluster");
    if (this.#changedIds.size > 0 || committed.length === 0 || hasClusterChange) this.#wake();
  }

  wake(): void {
    this.#wake();
  }

  clear(): void {
    this.areTooMany = false;
    this.#changedIds.clear();
  }

  async *take(view: View): AsyncGenerator<Uint8Array> {
    const written = [...this.#changedIds];
    this.#changedIds.clear();
    for (const [table, ids] of written) {
      const put: LiveRow[] = [];
      const drop: string[] = [];
      for (const id of ids) {
        const summary = summaries[table].get(view, id);
        if (summary === undefined) drop.push(id);
        else put.push(summary);
      }
      yield* streamRowLines(table, put, drop);
    }
  }

  /** Resolves on a change, on timeout, or when the client disconnects. */
  async wait(ms: number): Promise<void> {
    if (this.#changedIds.size > 0) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#wake = resolve;
    const timer = setTimeout(resolve, ms);
    await promise;
    clearTimeout(timer);
  }
}

/** Whether the row is or was visible to the client. Even the ID of a hidden row would leak other stacks' activity. */
function isRelevantTo(reader: Caller, { change, before }: CommittedChange): boolean {
  const isShown = (row: typeof before): boolean => row !== undefined && isVisible(reader, change.table, row);
  return reader.role === "admin" || isShown(before) || isShown(change.row);
}

/** Returns the managers' leadership and reachability as seen by the leader. */
async function fetchManagerStatus(context: LocalContext, call: Call): Promise<object> {
  const staleReason = getStaleReason(context);
  if (staleReason !== undefined) return { leaderless: staleReason };
  const path = "/skein/v1/status";
  const statusCall = { ...call, path, url: path, params: {}, query: new URLSearchParams() };
  const { status, value } = await tryCluster(context, statusCall);
  return status === 200 ? { managers: getField(value, "Managers") } : { leaderless: getField(value, "message") };
}

/**
 * Returns why this manager's data is stale, or undefined if it is current. The data is stale when a full disk prevents
 * the manager from applying changes. A missing leader does not make the data stale, because nothing can change without
 * a leader. Clients get a separate warning for that case.
 */
function getStaleReason(context: LocalContext): string | undefined {
  const { isDiskFull, fullDisks, hasLeader } = context.node.state();
  return isDiskFull && hasLeader
    ? `This manager's data is out of date, so use another manager. Cause: ${fullDisks}.`
    : undefined;
}

function restrictView(caller: Caller, rows: View): View {
  return caller.role === "admin" ? rows : new VisibleView(caller, rows);
}
