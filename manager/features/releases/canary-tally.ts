import type { TaskTraffic } from "../../../model/http/node-status.ts";
import type { RequestCounts } from "./canary-decision.ts";

const noRequests: RequestCounts = {
  responses: 0,
  completed: 0,
  streams: 0,
  stalled: 0,
  errors: 0,
  failures: 0,
  waiting: 0,
};

/** Counts the requests that one node's proxy has sent to the canary tasks during one update attempt. */
export class ProxyTally {
  /** Whether the proxy currently fails to connect to a canary task. */
  isUnreachable = false;
  #readings = new Map<string, { readonly first: TaskTraffic; readonly last: TaskTraffic }>();
  /** The requests from counters that no longer exist. */
  #finished = noRequests;

  get counts(): RequestCounts {
    return sumCounts([this.#finished, ...[...this.#readings.values()].map(({ first, last }) => subtract(last, first))]);
  }

  /** Takes the current counters of the canary tasks. The first reading of a task is only a baseline. */
  addCounters(entries: readonly TaskTraffic[]): void {
    const before = this.#readings;
    const lastReadings = [...before.values()].map(({ last }) => last);
    const getBaseline = (entry: TaskTraffic): TaskTraffic => {
      const ofTask = lastReadings.filter(({ address }) => address === entry.address);
      const isReloaded = ofTask.length > 0 && ofTask.every((last) => getWorker(last) !== getWorker(entry));
      return isReloaded
        ? { ...entry, attempts: 0, responses: 0, responses5xx: 0, streams: 0, downloads: 0, cancelled: 0, active: 0 }
        : entry;
    };
    this.#readings = new Map(
      entries.map((last) => {
        const key = `${last.address} ${last.epoch}`;
        return [key, { first: before.get(key)?.first ?? getBaseline(last), last }];
      }),
    );
    // A reload resets the counters, so the outcome of the requests that were waiting stays unknown. They keep counting as
    // waiting. Otherwise, reloads would hide a task that hangs.
    const ended = [...before].filter(([key]) => !this.#readings.has(key));
    this.#finished = sumCounts([this.#finished, ...ended.map(([, { first, last }]) => subtract(last, first))]);
    this.isUnreachable = entries.some(({ isUnreachable }) => isUnreachable);
  }
}

function getWorker({ epoch }: TaskTraffic): string | undefined {
  return epoch.split("/")[0];
}

export function sumCounts(all: readonly RequestCounts[]): RequestCounts {
  const sum = (field: keyof RequestCounts): number => all.reduce((total, counts) => total + counts[field], 0);
  return {
    responses: sum("responses"),
    completed: sum("completed"),
    streams: sum("streams"),
    stalled: sum("stalled"),
    errors: sum("errors"),
    failures: sum("failures"),
    waiting: sum("waiting"),
  };
}

/**
 * Returns the requests between two readings. An attempt without a response has failed unless it is still open. `active`
 * also includes streams, which have a response, so some failures may be counted as waiting. None is left out.
 */
function subtract(last: TaskTraffic, first: TaskTraffic): RequestCounts {
  const getIncrease = (field: "attempts" | "responses" | "responses5xx" | "streams" | "cancelled" | "active"): number =>
    Math.max(0, last[field] - first[field]);
  const unanswered = Math.max(0, getIncrease("attempts") - getIncrease("responses"));
  const waiting = Math.min(unanswered, last.active);
  const unfinished = getIncrease("active") + getIncrease("cancelled");
  // The counters do not show which requests are unfinished, so assume that every stream and download is.
  const downloads = last.downloads === undefined ? unfinished : last.downloads - (first.downloads ?? 0);
  const excused = unanswered + getIncrease("streams") + downloads + Math.min(first.active, getIncrease("cancelled"));
  return {
    responses: getIncrease("responses"),
    completed: Math.max(getIncrease("streams"), getIncrease("responses") - unfinished),
    streams: getIncrease("streams"),
    stalled: Math.max(0, unfinished - excused),
    errors: getIncrease("responses5xx"),
    failures: unanswered - waiting,
    waiting,
  };
}
