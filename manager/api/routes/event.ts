import type { Clock, Instant } from "../../../base/clock.ts";
import type { CommittedChange, ManagerBackend, SwarmEvent } from "../backend.ts";
import type { ApiResponse, Call, ClusterRoute } from "../call.ts";
import { convertEvent } from "../convert/event.ts";
import { type Filters, hasExactLabels, matchesAny, parseFilters } from "../filters.ts";
import { parseTimestamp } from "../http/query.ts";
import { encodeJsonLine } from "../http/streams.ts";

/** The leader sends the swarm's events, and the receiving node adds its engine's events. */
export function eventRoutes(clock: Clock): readonly ClusterRoute[] {
  return [
    { method: "GET", path: "/events", role: "view", streams: true, handle: (...args) => watchEvents(clock, ...args) },
  ];
}

async function watchEvents(clock: Clock, manager: ManagerBackend, { query, signal }: Call): Promise<ApiResponse> {
  const filters = parseFilters(query.get("filters") ?? "");
  const until = parseTimestamp(query, "until");
  const deadline = until === undefined ? [] : [AbortSignal.timeout(clampTimerMs(until - clock.now()))];
  const changes = manager.watch(AbortSignal.any([signal, ...deadline]))[Symbol.asyncIterator]();
  // Subscribe before the response headers are sent. A client may make a change as soon as it receives the headers, and
  // the client must receive the event for that change.
  const first = changes.next();
  first.catch(() => undefined); // The body stream rethrows this error. This handler prevents an unhandled rejection if the body is never read.
  // `changes` delivers everything committed from now on, so only earlier events need to be read here.
  const past = getPastEvents(manager, parseTimestamp(query, "since"), until);
  const body = streamEventLines({ past, changes, first, filters });
  return { status: 200, headers: { "content-type": "application/json" }, body };
}

/** As in Docker Engine, a client that sets neither `since` nor `until` receives only new events. */
function getPastEvents(manager: ManagerBackend, since?: Instant, until?: Instant): readonly SwarmEvent[] {
  if (since === undefined && until === undefined) return [];
  const first = (since ?? 0) * nanosPerMs;
  const last = (until ?? Number.POSITIVE_INFINITY) * nanosPerMs;
  return manager.latestEvents().filter(({ timeNano }) => timeNano >= first && timeNano <= last);
}

const nanosPerMs = 1_000_000;

/** Clamps the delay to the timer maximum of 24.8 days. A client that watches longer must reconnect. */
function clampTimerMs(delayMs: number): number {
  return Math.min(Math.max(0, Math.ceil(delayMs)), 2 ** 31 - 1);
}

interface EventSource {
  readonly past: readonly SwarmEvent[];
  readonly changes: AsyncIterator<CommittedChange>;
  readonly first: Promise<IteratorResult<CommittedChange>>;
  readonly filters: Filters;
}

async function* streamEventLines({ past, changes, first, filters }: EventSource): AsyncGenerator<Uint8Array> {
  try {
    for (const event of past) if (matches(event, filters)) yield encodeJsonLine(event);
    for (let step = await first; !step.done; step = await changes.next()) {
      const event = convertEvent(step.value);
      if (event !== undefined && matches(event, filters)) yield encodeJsonLine(event);
    }
  } finally {
    await changes.return?.();
  }
}

const objectTypes = [
  "node",
  "service",
  "network",
  "secret",
  "config",
  "container",
  "daemon",
  "image",
  "plugin",
  "volume",
];

function matches(event: SwarmEvent, filters: Filters): boolean {
  const { ID: id, Attributes: attributes } = event.Actor;
  const isActor = (value: string): boolean => id.startsWith(value) || attributes["name"] === value;
  return (
    matchesAny(filters, "type", (value) => event.Type === value) &&
    matchesAny(filters, "event", (value) => event.Action === value) &&
    matchesAny(filters, "scope", (value) => event.scope === value) &&
    objectTypes.every((objectType) =>
      matchesAny(filters, objectType, (value) => event.Type === objectType && isActor(value)),
    ) &&
    hasExactLabels(filters, "label", attributes)
  );
}
