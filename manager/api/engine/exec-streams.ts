import { getField } from "../../../base/json.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { type EngineTarget, targetUrlPattern } from "./target.ts";

/** A client inspects its exec right after the stream has ended. */
const maxEndedStreams = 1_000;

/**
 * A client cannot tell a cut exec stream from its normal end, and the engine reports the command's exit code even if the
 * output was lost on the way. This node therefore withholds the exit code unless it has relayed the whole output.
 */
export class ExecStreams {
  readonly #open = new Set<string>();
  /** Oldest first. */
  readonly #ended = new Map<string, "complete" | "cut">();

  /** Records a hijacked connection if it belongs to an exec, and returns the function that records its end. */
  track(url: string): (outcome: "complete" | "cut") => void {
    const id = findExecId(url, "start");
    // The engine rejects a second start, which must not replace the first outcome.
    if (id === undefined || this.#open.has(id) || this.#ended.has(id)) return () => undefined;
    this.#open.add(id);
    return (outcome) => {
      if (!this.#open.delete(id)) return;
      const [oldest] = this.#ended.set(id, outcome).keys();
      if (oldest !== undefined && this.#ended.size > maxEndedStreams) this.#ended.delete(oldest);
    };
  }

  /** Throws if the request inspects an exec whose output may be incomplete. */
  async checkInspection({ engine, url }: EngineTarget, signal: AbortSignal): Promise<void> {
    const id = findExecId(url, "json");
    if (id === undefined || this.#open.has(id) || this.#ended.get(id) === "complete") return;
    if (!this.#ended.has(id)) {
      // An exec that has started without a record has lost its stream in a restart of skeind.
      const { value } = await engine.get(`/exec/${id}/json`, signal);
      if (getField(value, "OpenStdout") !== true || !getField(value, "Pid")) return;
    }
    throw new SkeinError("UNKNOWN", {
      reason: "the connection to the command was lost, so its output may be incomplete: run the command again",
    });
  }
}

function findExecId(url: string, action: "start" | "json"): string | undefined {
  const [, , noun, id, rest = ""] = targetUrlPattern.exec(url) ?? [];
  return noun === "exec" && rest.split("?")[0] === `/${action}` ? id : undefined;
}
