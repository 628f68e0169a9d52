import type { Instant } from "../../base/clock.ts";
import { invalid, SkeinError } from "../../base/error.ts";
import { limits } from "../../base/limit.ts";
import type { Command, CommandResult } from "../../model/cluster/command.ts";
import type { Observation } from "../../model/cluster/observation.ts";
import type { Change } from "../../model/cluster/view.ts";
import { forgetAudited } from "../control/audit.ts";
import type { Context } from "../control/context.ts";
import { execute } from "../control/control.ts";
import { forgetKeyedChanges } from "../control/keyed-change.ts";
import { observe } from "../control/observe.ts";
import { UnplannableError } from "../plan/fault/unplannable.ts";
import { type Entry, encodeEntry } from "../store/codec.ts";
import { absorb, type Draft, draftOf } from "../store/draft.ts";
import { EntrySize, jsonBytes } from "../store/entry-size.ts";
import type { State } from "../store/state.ts";

/** One input of the leader's turn. */
export type Input =
  | { readonly kind: "command"; readonly command: Command }
  | { readonly kind: "observation"; readonly observation: Observation };

/** The result of an input on the draft. It is valid only once the entry is committed. */
export type Outcome =
  | { readonly kind: "done"; readonly result: CommandResult }
  | { readonly kind: "refused"; readonly error: SkeinError };

export interface Turn {
  /** One for each input that was taken, in their order. The remaining inputs are for the next turn. */
  readonly outcomes: readonly Outcome[];
  /** The entry to propose, with its content; undefined if nothing has changed. */
  readonly entry: (Entry & { readonly bytes: Uint8Array }) | undefined;
  readonly wakeAt: Instant;
}

export interface TurnOptions {
  readonly context: Context;
  /** Writes all consequences of the inputs to the draft, and returns when to plan again. May throw UnplannableError. */
  readonly plan: (draft: Draft) => Instant;
  /** Excludes the rows that the error names from further plans. */
  readonly setAside: (error: UnplannableError) => void;
  /** Called with a bug of Skein. The cluster continues without the input that caused it. */
  readonly onMistake: (error: Error) => void;
  readonly entryBytesMax?: number;
}

/**
 * Decides one turn: applies each input to a draft of its own, then plans over all of them, and returns one entry. The number of reports is
 * limited to what fits into an entry. If the entry is still too large, half of the inputs are taken instead, down to one, which may
 * fill the largest entry that Raft accepts. The next turn takes the rest, and also continues an unfinished plan.
 */
export function decideTurn(state: State, inputs: readonly Input[], options: TurnOptions): Turn {
  for (let take = fitting(inputs); ; take = Math.ceil(take / 2)) {
    const turn = attemptPlannable(state, inputs.slice(0, take), options);
    if (turn === undefined) continue;
    const bytes = turn.entry?.bytes.byteLength ?? 0;
    if (take <= 1 || bytes <= (options.entryBytesMax ?? limits.entryBytesMax)) return turn;
    take = turn.outcomes.length;
  }
}

/** Undefined if one of several inputs makes planning fail. The caller then takes fewer, until it is clear which one it is. */
function attemptPlannable(state: State, inputs: readonly Input[], options: TurnOptions): Turn | undefined {
  const { setAside, onMistake } = options;
  for (;;) {
    const turn = tryAttempt(state, inputs, options);
    if (!(turn instanceof UnplannableError)) return turn;
    // Planning also fails without the inputs, so the cause is in the stored rows. Each pass excludes some of them, so the loop ends.
    const before = turn.isOld || inputs.length === 0 ? turn : tryAttempt(state, [], options);
    if (before instanceof UnplannableError) {
      setAside(before);
      continue;
    }
    if (inputs.length > 1) return undefined;
    const isCommand = inputs[0]?.kind === "command";
    // The plan without the input is committed, because the planner's cache has followed that plan.
    if (turn.cause instanceof EntryTooLargeError && (isCommand || turn.culprits.length === 0)) {
      return { ...before, outcomes: [{ kind: "refused", error: invalid(turn.cause.message) }] };
    }
    // A resource is exhausted, such as the ports of a node. That is not a bug.
    if (isCommand && turn.cause instanceof SkeinError && turn.cause.code === "PRECONDITION") {
      return { ...before, outcomes: [{ kind: "refused", error: turn.cause }] };
    }
    if (isCommand) {
      onMistake(turn);
      return { ...before, outcomes: [refusalOf(turn)] };
    }
    setAside(turn);
  }
}

function tryAttempt(state: State, inputs: readonly Input[], options: TurnOptions): Turn | UnplannableError {
  try {
    return attempt(state, inputs, options);
  } catch (error) {
    if (error instanceof UnplannableError) return error;
    throw error;
  }
}

/** How many inputs to start with. A turn that is decided and then discarded costs as much as any other. */
function fitting(inputs: readonly Input[]): number {
  let reports = 0;
  const tooMany = inputs.findIndex((input) => {
    if (input.kind === "observation" && input.observation.kind === "reports")
      reports += input.observation.reports.length;
    return reports > limits.turnReportsMax;
  });
  return tooMany < 0 ? inputs.length : Math.max(1, tooMany);
}

function attempt(state: State, inputs: readonly Input[], { context, plan, onMistake }: TurnOptions): Turn {
  const draft = draftOf(state);
  const size = new EntrySize();
  const outcomes: Outcome[] = [];
  for (const input of inputs) {
    // Otherwise a hundred large configs would be encoded, and discarded, in each of a hundred turns.
    if (size.bytes >= limits.entryBytesMax) break;
    outcomes.push(take(draft, input, { context, onMistake, size }));
  }
  if (inputs.some(isKeyed)) forgetKeyedChanges(draft, context.now);
  if (inputs.some(isAsked) && context.now % forgettingEvery === 0) forgetAudited(draft, context.now);
  const unplanned = draft.changes();
  const wakeAt = plan(draft);
  const changes = draft.changes();
  if (changes.length === 0) return { outcomes, entry: undefined, wakeAt };
  const { now: nowMs } = context;
  const bytes = encodeEntry(nowMs, changes);
  if (inputs.length <= 1 && bytes.length > limits.proposalBytesMax) throw tooLarge(bytes.length, changes, unplanned);
  return { outcomes, entry: { bytes, nowMs, changes }, wakeAt };
}

class EntryTooLargeError extends Error {}

/**
 * Names the service for which the plan has written most, so that it is set aside. Raft would reject the entry, and the leader would make
 * the same plan in every later turn. Only objects that an older version has accepted are large enough for this.
 */
function tooLarge(bytes: number, changes: readonly Change[], unplanned: readonly Change[]): UnplannableError {
  const cause = new EntryTooLargeError(
    `the change exceeds the limit of ${limits.proposalBytesMax} bytes for a Raft entry (${bytes} bytes)`,
  );
  const given = new Set(unplanned.map(({ row }) => row));
  const sizes = new Map<string, EntrySize>();
  for (const change of changes) {
    if (change.row === undefined || given.has(change.row)) continue;
    if (change.table !== "task" && change.table !== "service") continue;
    const id = change.table === "task" ? change.row.serviceId : change.id;
    const size = sizes.get(id) ?? new EntrySize();
    size.add(change);
    sizes.set(id, size);
  }
  const largest = [...sizes].sort(([, left], [, right]) => right.bytes - left.bytes).slice(0, 1);
  return new UnplannableError(
    largest.map(([id]) => ({ table: "service", id, cause })),
    { cause },
  );
}

function isKeyed(input: Input): boolean {
  return input.kind === "command" && input.command.key !== undefined;
}

function isAsked(input: Input): boolean {
  return input.kind === "command" && input.command.by !== undefined;
}

/** About one turn in so many forgets old changes, because that takes a look at all of them. */
const forgettingEvery = 32;

type Taking = Pick<TurnOptions, "context" | "onMistake"> & { readonly size: EntrySize };

/** Applies one input. If a user's command is refused, only that is noted. */
function take(draft: Draft, input: Input, options: Taking): Outcome {
  const outcome = tryInput(draft, input, options);
  if (outcome.kind === "done" || input.kind !== "command" || input.command.by === undefined) return outcome;
  const { by, askedFrom } = input.command;
  const author = { by, ...(askedFrom !== undefined && { askedFrom }) };
  const reason = outcome.error.message;
  tryInput(
    draft,
    { kind: "command", command: { kind: "noteRefusal", refused: input.command, reason, ...author } },
    options,
  );
  return outcome;
}

function tryInput(draft: Draft, input: Input, { context, onMistake, size }: Taking): Outcome {
  const sub = draftOf(draft);
  try {
    const result = input.kind === "command" ? execute(sub, input.command, context) : noResult;
    if (input.kind === "observation") observe(sub, input.observation, context);
    for (const change of sub.changes()) {
      // All commands of a turn append to one audit record, which the entry contains once.
      if (change.table === "audit") size.addBytes(jsonBytes(change.row?.changes.at(-1)));
      else size.add(change);
    }
    absorb(draft, sub);
    return { kind: "done", result };
  } catch (error) {
    if (error instanceof SkeinError) return { kind: "refused", error };
    // The input's own draft is dropped. Ending the process would not help: the client would repeat the request, and end one manager after
    // the other.
    const mistake = error instanceof Error ? error : new Error(String(error));
    onMistake(mistake);
    return refusalOf(mistake);
  }
}

function refusalOf(mistake: Error): Outcome {
  const reason = `a mistake in Skein, and nothing was changed: ${mistake.message}`;
  return { kind: "refused", error: new SkeinError("INTERNAL", { reason }, mistake) };
}

const noResult: CommandResult = { warnings: [] };
