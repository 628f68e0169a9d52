import type { Clock } from "../../base/clock.ts";
import { SkeinError } from "../../base/error.ts";
import { wait } from "../../base/io/wait.ts";
import type { ApiLog } from "./api-log.ts";
import { type Answer, bytesOf, type Call, type Here } from "./call.ts";
import { instantOf } from "./http/query.ts";
import { memberOf } from "./json.ts";
import { mergeInto, wholeLines } from "./merge.ts";

interface Tools {
  readonly clock: Clock;
  readonly log: ApiLog;
}

/**
 * Merges the engine's events and the swarm's events into one stream, which ends when the engine's stream does
 * (`until`). After a leader change, the swarm's events are requested again.
 */
export async function watchAll(here: Here, call: Call, { clock, log }: Tools): Promise<Answer> {
  const until = instantOf(call.query, "until");
  const swarm = await swarmEvents(here, call);
  const { accept: _, ...headers } = call.headers; // Drops Accept so that the engine responds with JSON lines, as the swarm does.
  const engine = await here.engine.relay({ ...call, headers });
  if (engine.status !== 200 || engine.body instanceof Uint8Array) return engine;
  const answer = { status: 200, headers: { "content-type": "application/json" } };
  if (until !== undefined && until <= clock.now()) return { ...answer, body: await inOrder([engine, swarm]) };
  const lines = swarmLines(here, call, { first: swarm?.body, log });
  return { ...answer, body: mergeInto(wholeLines(engine.body), lines) };
}

/** Merges the past events of both responses in chronological order. */
async function inOrder(answers: readonly (Answer | undefined)[]): Promise<Uint8Array> {
  const texts = await Promise.all(answers.map(async (answer) => answer && (await bytesOf(answer)).toString("utf8")));
  const lines = texts.flatMap((text = "") => text.split("\n")).filter((line) => line !== "");
  const events = lines.map((line) => ({ line, at: Number(memberOf(JSON.parse(line), "timeNano")) }));
  return Buffer.from(
    events
      .sort((left, right) => left.at - right.at)
      .map(({ line }) => `${line}\n`)
      .join(""),
  );
}

const watchAgainMs = 1_000;

async function* swarmLines(
  here: Here,
  call: Call,
  { first, log }: { readonly first: Answer["body"] | undefined; readonly log: ApiLog },
): AsyncGenerator<Uint8Array> {
  let stream = first;
  const query = new URLSearchParams(call.query);
  while (!call.signal.aborted) {
    try {
      if (stream !== undefined && !(stream instanceof Uint8Array)) {
        for await (const lines of wholeLines(stream)) {
          query.set("since", justAfter(lines));
          yield lines;
        }
      }
    } catch (error) {
      if (!call.signal.aborted) log.warn("swarm event stream was interrupted", { error: String(error) });
    }
    await wait(watchAgainMs, call.signal).catch(() => undefined); // An abort ends the loop.
    const again = { ...call, query, url: `/v1.${call.minor}/events?${query}` };
    stream = call.signal.aborted ? undefined : (await swarmEvents(here, again))?.body;
  }
}

/**
 * Returns the `since` value for the next leader. It is just after the last event, so that no event is missed or
 * repeated.
 */
function justAfter(lines: Uint8Array): string {
  const text = Buffer.from(lines).toString("utf8");
  const [, nanos = ""] = /^"timeNano":(\d+)/.exec(text.slice(text.lastIndexOf('"timeNano":'))) ?? [];
  return ((Number(nanos.slice(0, -6)) + 1) / 1_000).toFixed(3);
}

/**
 * Returns the swarm's event stream, or undefined while the cluster is unreachable. The client then gets only the
 * engine's events.
 */
async function swarmEvents(here: Here, call: Call): Promise<Answer | undefined> {
  try {
    const answer = await here.cluster(call);
    return answer.status === 200 ? answer : undefined;
  } catch (error) {
    if (error instanceof SkeinError) return undefined;
    throw error;
  }
}
