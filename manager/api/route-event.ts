import type { Clock, Instant } from "../../base/clock.ts";
import type { Answer, Call, ClusterRoute } from "./call.ts";
import { convertEvent } from "./convert-event.ts";
import { anyOf, type Filters, hasExactLabels, parseFilters } from "./filters.ts";
import { instantOf } from "./http/query.ts";
import type { CommittedChange, ManagerPort, SwarmEvent } from "./port.ts";

/** The leader sends the swarm's events, and the receiving node adds its engine's events. */
export function eventRoutes(clock: Clock): readonly ClusterRoute[] {
  return [{ method: "GET", path: "/events", streams: true, handle: (...asked) => watchEvents(clock, ...asked) }];
}

async function watchEvents(clock: Clock, manager: ManagerPort, { query, signal }: Call): Promise<Answer> {
  const filters = parseFilters(query.get("filters") ?? "");
  const until = instantOf(query, "until");
  const over = until === undefined ? [] : [AbortSignal.timeout(timerMs(until - clock.now()))];
  const changes = manager.watch(AbortSignal.any([signal, ...over]))[Symbol.asyncIterator]();
  // Subscribes before the response headers are sent, so that the client receives events for changes that it makes right
  // after the headers arrive.
  const first = changes.next();
  first.catch(() => undefined); // The body stream rethrows this error. Without a reader, it must not become an unhandled rejection.
  // Everything committed from here on arrives through `changes`.
  const past = pastEvents(manager, instantOf(query, "since"), until);
  const body = linesOf({ past, changes, first, filters });
  return { status: 200, headers: { "content-type": "application/json" }, body };
}

/** As with engines, a client that gives neither `since` nor `until` gets new events only. */
function pastEvents(manager: ManagerPort, since?: Instant, until?: Instant): readonly SwarmEvent[] {
  if (since === undefined && until === undefined) return [];
  const first = (since ?? 0) * nanosPerMs;
  const last = (until ?? Number.POSITIVE_INFINITY) * nanosPerMs;
  return manager.latestEvents().filter(({ timeNano }) => timeNano >= first && timeNano <= last);
}

const nanosPerMs = 1_000_000;

/** Clamps the delay to the timer maximum of 24.8 days. A client that watches longer must reconnect. */
function timerMs(wanted: number): number {
  return Math.min(Math.max(0, Math.ceil(wanted)), 2 ** 31 - 1);
}

interface Watched {
  readonly past: readonly SwarmEvent[];
  readonly changes: AsyncIterator<CommittedChange>;
  readonly first: Promise<IteratorResult<CommittedChange>>;
  readonly filters: Filters;
}

async function* linesOf({ past, changes, first, filters }: Watched): AsyncGenerator<Uint8Array> {
  try {
    for (const event of past) if (matches(event, filters)) yield lineOf(event);
    for (let step = await first; !step.done; step = await changes.next()) {
      const event = convertEvent(step.value);
      if (event !== undefined && matches(event, filters)) yield lineOf(event);
    }
  } finally {
    await changes.return?.();
  }
}

function lineOf(event: SwarmEvent): Uint8Array {
  return Buffer.from(`${JSON.stringify(event)}\n`);
}

const nouns = ["node", "service", "network", "secret", "config", "container", "daemon", "image", "plugin", "volume"];

function matches(event: SwarmEvent, filters: Filters): boolean {
  const { ID: id, Attributes: attributes } = event.Actor;
  const isActor = (value: string): boolean => id.startsWith(value) || attributes["name"] === value;
  return (
    anyOf(filters, "type", (value) => event.Type === value) &&
    anyOf(filters, "event", (value) => event.Action === value) &&
    anyOf(filters, "scope", (value) => event.scope === value) &&
    nouns.every((noun) => anyOf(filters, noun, (value) => event.Type === noun && isActor(value))) &&
    hasExactLabels(filters, "label", attributes)
  );
}
