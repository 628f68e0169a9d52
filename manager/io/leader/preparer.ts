import { abortable } from "../../../base/io/abortable.ts";
import { KeyedQueue } from "../../../base/io/keyed-queue.ts";
import { runInSlices } from "../../../base/io/slices.ts";
import type { Command, CommandResult } from "../../../model/cluster/command.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import type { Completion } from "../../control/commands/definition.ts";
import type { Context } from "../../control/context.ts";
import { prepareCommand } from "../../control/control.ts";
import { createDraft, type Draft } from "../../store/draft.ts";
import { FrozenView } from "../../store/frozen-view.ts";
import type { Store } from "../store.ts";

/** Returns the rest of a prepared command, or undefined if the preparation is outdated in the cycle's draft. */
export type Preparation = (draft: Draft) => Completion | undefined;

interface PreparerOptions {
  readonly store: Store;
  readonly createContext: () => Context;
  /** Returns monotonic milliseconds. */
  readonly now: () => number;
  /** Aborts when the leadership ends. */
  readonly shutdown: AbortSignal;
}

interface Request {
  readonly command: Command;
  readonly signal: AbortSignal;
  readonly enqueue: (preparation: Preparation | undefined) => Promise<CommandResult>;
}

/** A preparation that needs more pauses counts as long. */
const shortPausesMax = 5;

/**
 * Runs the `prepare` phase of commands outside the planning cycle, so that other inputs do not wait for it. If the
 * preparation keeps becoming outdated, the planning cycle executes the whole command, so changes cannot starve it.
 */
export class Preparer {
  readonly #options: PreparerOptions;
  /** Long preparations run one at a time, because each can need hundreds of megabytes. */
  readonly #longQueue = new KeyedQueue();

  constructor(options: PreparerOptions) {
    this.#options = options;
  }

  async submit(request: Request): Promise<CommandResult> {
    const { signal, enqueue } = request;
    const submitLong = async (): Promise<CommandResult> =>
      (await this.#attempt(request, "long")) ?? (await this.#attempt(request, "long")) ?? (await enqueue(undefined));
    return (
      (await this.#attempt(request, "short")) ?? (await abortable(this.#longQueue.run("", signal, submitLong), signal))
    );
  }

  /** Returns undefined, and enqueues nothing, if a short attempt needs too many pauses, or a long attempt is outdated. */
  async #attempt(request: Request, kind: "short" | "long"): Promise<CommandResult | undefined> {
    const { store } = this.#options;
    const { state } = store;
    const view = new FrozenView(state);
    // The preparation uses the current time, and each change of the clock is recorded in this row.
    view.cluster();
    let hasNewCommit = false;
    const stopListening = store.onCommit((changes) => {
      view.keepOriginals(changes);
      hasNewCommit = true;
    });
    const isDryRun = "isDryRun" in request.command && request.command.isDryRun === true;
    // Finishing an outdated attempt would use up the request's timeout, which the next attempt needs.
    const shouldStop = (pauses: number): boolean => {
      if (kind === "short") return pauses > shortPausesMax;
      if (isDryRun || !hasNewCommit) return false;
      hasNewCommit = false;
      return view.isOutdated();
    };
    try {
      const prepared = await this.#prepare(view, request, shouldStop);
      if (prepared === undefined) return undefined;
      // A result without writes was correct at a moment during the request, so it needs no comparison with the state.
      if (typeof prepared !== "function") return await request.enqueue(() => () => toResult(prepared));
      if (kind === "long" && view.isOutdated()) return undefined;
      return await request.enqueue((draft) =>
        draft.base !== state || view.isOutdated(draft.changes()) ? undefined : prepared,
      );
    } finally {
      stopListening();
    }
  }

  async #prepare(
    view: FrozenView,
    { command, signal }: Request,
    shouldStop: (pauses: number) => boolean,
  ): Promise<Completion | Outcome | undefined> {
    const { createContext, now, shutdown } = this.#options;
    let pauses = 0;
    const requireActive = (): void => {
      signal.throwIfAborted();
      if (shutdown.aborted) throw new SkeinError("NO_LEADER", {});
    };
    const onResume = (): void => {
      requireActive();
      pauses += 1;
      if (shouldStop(pauses)) throw new StoppedError();
    };
    requireActive();
    try {
      const prepared = await runInSlices(prepareCommand(createDraft(view), command, createContext()), {
        now,
        onResume,
      });
      return typeof prepared === "function" ? prepared : { result: prepared };
    } catch (error) {
      requireActive();
      return error instanceof StoppedError ? undefined : { error };
    }
  }
}

class StoppedError extends Error {}

/** The planning cycle still returns the outcome, because it confirms the leadership and audits a rejection. */
type Outcome = { readonly result: CommandResult } | { readonly error: unknown };

function toResult(outcome: Outcome): CommandResult {
  if ("error" in outcome) throw outcome.error;
  return outcome.result;
}
