import type { Clock } from "../../../base/clock.ts";
import { wait } from "../../../base/io/wait.ts";
import { getField } from "../../../base/json.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import type { ApiLog } from "../call.ts";
import { type ApiResponse, type Call, readBody } from "../call.ts";
import { parseTimestamp } from "../http/query.ts";
import { chunkByLines, mergeStreams } from "../http/streams.ts";
import type { LocalContext } from "../local-route.ts";

interface EventDependencies {
  readonly clock: Clock;
  readonly log: ApiLog;
}

/**
 * Merges the engine's events and the swarm's events into one stream. The stream ends when the engine's stream ends, for
 * example at the `until` time. After a leader change, the swarm's events are requested again.
 */
export async function watchAllEvents(
  context: LocalContext,
  call: Call,
  { clock, log }: EventDependencies,
): Promise<ApiResponse> {
  const until = parseTimestamp(call.query, "until");
  const swarm = await requestSwarmEvents(context, call);
  const { accept: _, ...headers } = call.headers; // Drops Accept so that the engine responds with JSON lines, as the swarm does.
  const engine = await context.engine.relay({ ...call, headers });
  if (engine.status !== 200 || engine.body instanceof Uint8Array) return engine;
  const response = { status: 200, headers: { "content-type": "application/json" } };
  if (until !== undefined && until <= clock.now())
    return { ...response, body: await mergeChronologically([engine, swarm]) };
  const lines = streamSwarmEvents(context, call, { first: swarm?.body, log });
  return { ...response, body: mergeStreams(chunkByLines(engine.body), lines) };
}

/** Merges the past events of both responses in chronological order. */
async function mergeChronologically(responses: readonly (ApiResponse | undefined)[]): Promise<Uint8Array> {
  const texts = await Promise.all(
    responses.map(async (response) => response && (await readBody(response)).toString("utf8")),
  );
  const lines = texts.flatMap((text = "") => text.split("\n")).filter((line) => line !== "");
  const events = lines.map((line) => ({ line, at: Number(getField(JSON.parse(line), "timeNano")) }));
  return Buffer.from(
    events
      .sort((left, right) => left.at - right.at)
      .map(({ line }) => `${line}\n`)
      .join(""),
  );
}

const resubscribeDelayMs = 1_000;

async function* streamSwarmEvents(
  context: LocalContext,
  call: Call,
  { first, log }: { readonly first: ApiResponse["body"] | undefined; readonly log: ApiLog },
): AsyncGenerator<Uint8Array> {
  let stream = first;
  const query = new URLSearchParams(call.query);
  while (!call.signal.aborted) {
    try {
      if (stream !== undefined && !(stream instanceof Uint8Array)) {
        for await (const lines of chunkByLines(stream)) {
          query.set("since", getNextSince(lines));
          yield lines;
        }
      }
    } catch (error) {
      if (!call.signal.aborted) log.warn("swarm event stream was interrupted", { error: String(error) });
    }
    // The error can be ignored, because an abort also ends the loop.
    await wait(resubscribeDelayMs, call.signal).catch(() => undefined);
    const nextCall = { ...call, query, url: `/v1.${call.minor}/events?${query}` };
    stream = call.signal.aborted ? undefined : (await requestSwarmEvents(context, nextCall))?.body;
  }
}

/**
 * Returns the `since` value for resubscribing after a leader change. The value is just after the time of the last
 * event, so that no event is missed or repeated.
 */
function getNextSince(lines: Uint8Array): string {
  const text = Buffer.from(lines).toString("utf8");
  const [, nanos = ""] = /^"timeNano":(\d+)/.exec(text.slice(text.lastIndexOf('"timeNano":'))) ?? [];
  return ((Number(nanos.slice(0, -6)) + 1) / 1_000).toFixed(3);
}

/**
 * Returns the swarm's event stream. Returns undefined while the cluster is unreachable, so that the client receives
 * only the engine's events.
 */
async function requestSwarmEvents(context: LocalContext, call: Call): Promise<ApiResponse | undefined> {
  try {
    const response = await context.cluster(call);
    return response.status === 200 ? response : undefined;
  } catch (error) {
    if (error instanceof SkeinError) return undefined;
    throw error;
  }
}
