import type { Instant } from "../../../base/clock.ts";
import { type Pausable, stopOnAbort } from "../../../base/pausable.ts";
import type { Command, CommandResult } from "../../../model/cluster/command.ts";
import { LossError } from "../../../model/cluster/loss.ts";
import type { Observation } from "../../../model/cluster/observation.ts";
import type { Change } from "../../../model/cluster/view.ts";
import { invalid, SkeinError } from "../../../model/shared/error.ts";
import { limits } from "../../../model/shared/limit.ts";
import { trimAuditLog } from "../../control/audit/record.ts";
import type { Context } from "../../control/context.ts";
import { executePausably } from "../../control/control.ts";
import { evictIdempotencyKeys } from "../../control/idempotency.ts";
import { observe } from "../../control/observe.ts";
import { UnplannableError } from "../../plan/fault/unplannable.ts";
import { type Entry, encodeEntry } from "../../store/codec.ts";
import { createDraft, type Draft, mergeDraft } from "../../store/draft.ts";
import { countJsonBytes, EntrySize } from "../../store/entry-size.ts";
import { migrateState } from "../../store/migration/state.ts";
import type { State } from "../../store/state.ts";
import type { Preparation } from "./preparer.ts";

/** An input to the leader's planning cycle. */
export type Input =
  /** If the signal aborts before the command has been applied completely, the command's writes are discarded. */
  | {
      readonly kind: "command";
      readonly command: Command;
      readonly signal?: AbortSignal;
      readonly preparation?: Preparation;
    }
  | { readonly kind: "observation"; readonly observation: Observation };

/** The result of applying one input. The result takes effect only when the cycle's Raft entry is committed. */
export type Outcome =
  | { readonly kind: "done"; readonly result: CommandResult }
  | { readonly kind: "refused"; readonly error: SkeinError };

export interface PlanningCycle {
  /** One outcome per processed input, in order. The remaining inputs are left for the next cycle. */
  readonly outcomes: readonly Outcome[];
  /** The Raft entry to propose, with its encoded bytes. Undefined if nothing has changed. */
  readonly entry: (Entry & { readonly bytes: Uint8Array }) | undefined;
  readonly wakeAt: Instant;
}

export interface CycleOptions {
  readonly context: Context;
  /**
   * Writes all changes that result from the inputs to `draft`. Returns the time of the next planning cycle. May throw
   * UnplannableError.
   */
  readonly plan: (draft: Draft) => Instant | Pausable<Instant>;
  /** Quarantines the nodes and services that the error identifies, so that the planner skips them. */
  readonly quarantine: (error: UnplannableError) => void;
  /** Called on an internal error. The input that caused the error is discarded, and the cluster keeps running. */
  readonly onInternalError: (error: Error) => void;
  readonly entryBytesMax?: number;
}

/**
 * Runs one planning cycle: applies the inputs, runs the planner on the result, and returns one Raft entry. Each input
 * is applied in its own transaction (a draft), so that it can fail independently. If the entry is too large, the cycle
 * halves the number of inputs until the entry fits. An entry with a single input may be as large as Raft allows. Any
 * remaining inputs and unfinished planning are left for the next cycle. The state must not change during a pause.
 */
export function* runPlanningCycle(
  state: State,
  inputs: readonly Input[],
  options: CycleOptions,
): Pausable<PlanningCycle> {
  for (let inputCount = countInputsThatFit(inputs); ; inputCount = Math.ceil(inputCount / 2)) {
    const cycle = yield* attemptPlannableCycle(state, inputs.slice(0, inputCount), options);
    if (cycle === undefined) continue;
    const bytes = cycle.entry?.bytes.byteLength ?? 0;
    if (inputCount <= 1 || bytes <= (options.entryBytesMax ?? limits.entryBytesMax)) return cycle;
    inputCount = cycle.outcomes.length;
  }
}

/**
 * Returns undefined if there are several inputs and one of them makes planning fail. The caller then bisects the inputs
 * to find the faulty input.
 */
function* attemptPlannableCycle(
  state: State,
  inputs: readonly Input[],
  options: CycleOptions,
): Pausable<PlanningCycle | undefined> {
  const { quarantine, onInternalError } = options;
  for (;;) {
    const cycle = yield* attemptCycleOrReturnError(state, inputs, options);
    if (!(cycle instanceof UnplannableError)) return cycle;
    // If planning also fails without the inputs, the cause is in the stored state. Each iteration quarantines at least
    // one more object, so the loop terminates.
    const before = cycle.isOld || inputs.length === 0 ? cycle : yield* attemptCycleOrReturnError(state, [], options);
    if (before instanceof UnplannableError) {
      quarantine(before);
      continue;
    }
    if (inputs.length > 1) return undefined;
    const isCommand = inputs[0]?.kind === "command";
    // Reject the input, but still commit the plan that was computed without it. The planner's cache already contains
    // this plan, and the cache must match the cluster state.
    if (cycle.cause instanceof EntryTooLargeError && (isCommand || cycle.faultyRows.length === 0)) {
      return { ...before, outcomes: [{ kind: "refused", error: invalid(cycle.cause.message) }] };
    }
    // A resource is exhausted, such as the ports of a node. That is not a bug.
    if (isCommand && cycle.cause instanceof SkeinError && cycle.cause.code === "PRECONDITION") {
      return { ...before, outcomes: [{ kind: "refused", error: cycle.cause }] };
    }
    if (isCommand) {
      onInternalError(cycle);
      return { ...before, outcomes: [toRejection(cycle)] };
    }
    quarantine(cycle);
  }
}

function* attemptCycleOrReturnError(
  state: State,
  inputs: readonly Input[],
  options: CycleOptions,
): Pausable<PlanningCycle | UnplannableError> {
  try {
    return yield* attemptCycle(state, inputs, options);
  } catch (error) {
    if (error instanceof UnplannableError) return error;
    throw error;
  }
}

/**
 * Estimates how many inputs fit into one Raft entry, based on the number of task reports in each input. An estimate
 * that is too high is expensive, because a discarded planning cycle takes as long as a committed cycle.
 */
function countInputsThatFit(inputs: readonly Input[]): number {
  let reports = 0;
  const firstExcessIndex = inputs.findIndex((input) => {
    if (input.kind === "observation" && input.observation.kind === "reports")
      reports += input.observation.reports.length;
    return reports > limits.cycleReportsMax;
  });
  return firstExcessIndex < 0 ? inputs.length : Math.max(1, firstExcessIndex);
}

function* attemptCycle(
  state: State,
  inputs: readonly Input[],
  { context, plan, onInternalError }: CycleOptions,
): Pausable<PlanningCycle> {
  const draft = createDraft(state);
  migrateState(draft, context.now);
  const size = new EntrySize();
  const outcomes: Outcome[] = [];
  for (const input of inputs) {
    // Stop once the entry is full. Otherwise, with a hundred large configs queued, every cycle would encode all of them
    // and then discard all but a few.
    if (size.bytes >= limits.entryBytesMax) break;
    outcomes.push(yield* applyAndAuditInput(draft, input, { context, onInternalError, size }));
    yield;
  }
  if (inputs.some(hasIdempotencyKey)) evictIdempotencyKeys(draft, context.now);
  if (inputs.some(isUserCommand) && context.now % auditPruneInterval === 0) trimAuditLog(draft, context.now);
  const inputChanges = draft.changes();
  const planned = plan(draft);
  const wakeAt = typeof planned === "number" ? planned : yield* planned;
  yield;
  const changes = draft.changes();
  if (changes.length === 0) return { outcomes, entry: undefined, wakeAt };
  const { now: nowMs } = context;
  const bytes = encodeEntry(nowMs, changes);
  if (inputs.length <= 1 && bytes.length > limits.proposalBytesMax)
    throw createTooLargeError(bytes.length, changes, inputChanges);
  return { outcomes, entry: { bytes, nowMs, changes }, wakeAt };
}

class EntryTooLargeError extends Error {}

/**
 * Builds the error for an oversized Raft entry. The error names the service that takes up most of the entry, so that
 * the planner can quarantine that service. Otherwise Raft would reject the same plan in every cycle. A quarantine is
 * needed only for oversized objects that an older version accepted. A command that causes an oversized entry is
 * rejected instead.
 */
function createTooLargeError(
  bytes: number,
  changes: readonly Change[],
  inputChanges: readonly Change[],
): UnplannableError {
  const cause = new EntryTooLargeError(
    `the change exceeds the limit of ${limits.proposalBytesMax} bytes for a Raft entry (${bytes} bytes)`,
  );
  const inputRows = new Set(inputChanges.map(({ row }) => row));
  const sizes = new Map<string, EntrySize>();
  for (const change of changes) {
    if (change.row === undefined || inputRows.has(change.row)) continue;
    if (change.table !== "task" && change.table !== "service") continue;
    const id = change.table === "task" ? change.row.serviceId : change.id;
    const size = sizes.get(id) ?? new EntrySize();
    size.add(change);
    sizes.set(id, size);
  }
  const largestServices = [...sizes].sort(([, left], [, right]) => right.bytes - left.bytes).slice(0, 1);
  return new UnplannableError(
    largestServices.map(([id]) => ({ table: "service", id, cause })),
    { cause },
  );
}

function hasIdempotencyKey(input: Input): boolean {
  return input.kind === "command" && input.command.key !== undefined;
}

function isUserCommand(input: Input): boolean {
  return input.kind === "command" && input.command.by !== undefined;
}

/**
 * The approximate number of planning cycles between two prunes of the audit log. Pruning is infrequent because it scans
 * all audit entries.
 */
const auditPruneInterval = 32;

type ApplyOptions = Pick<CycleOptions, "context" | "onInternalError"> & { readonly size: EntrySize };

/** Applies one input. If a user's command is rejected, the only change is an audit log entry for the rejection. */
function* applyAndAuditInput(draft: Draft, input: Input, options: ApplyOptions): Pausable<Outcome> {
  const outcome = yield* tryApplyInput(draft, input, options);
  if (outcome.kind === "done" || input.kind !== "command" || input.command.by === undefined) return outcome;
  if (outcome === abortedOutcome) return outcome;
  if (outcome.error instanceof LossError && input.command.promptsForLosses === true) return outcome;
  const { by, askedFrom } = input.command;
  const author = { by, ...(askedFrom !== undefined && { askedFrom }) };
  const reason = outcome.error.message;
  yield* tryApplyInput(
    draft,
    { kind: "command", command: { kind: "noteRefusal", refused: input.command, reason, ...author } },
    options,
  );
  return outcome;
}

function* tryApplyInput(
  draft: Draft,
  input: Input,
  { context, onInternalError, size }: ApplyOptions,
): Pausable<Outcome> {
  const subDraft = createDraft(draft);
  try {
    const result =
      input.kind === "command"
        ? yield* stopOnAbort(
            executePausably(subDraft, input.command, context, input.preparation?.(draft)),
            input.signal,
          )
        : noResult;
    if (input.kind === "observation") observe(subDraft, input.observation, context);
    for (const change of subDraft.changes()) {
      // Add only the size of the item that this input appended to the audit record. All commands in a cycle append to
      // the same record, and the Raft entry contains that record only once.
      if (change.table === "audit") size.addBytes(countJsonBytes(change.row?.changes.at(-1)));
      else size.add(change);
    }
    mergeDraft(draft, subDraft);
    return { kind: "done", result };
  } catch (error) {
    if (input.kind === "command" && input.signal?.aborted === true && error === input.signal.reason)
      return abortedOutcome;
    if (error instanceof SkeinError) return { kind: "refused", error };
    // Discard the changes made by this input instead of crashing. After a crash, the client would retry the same input
    // and crash one manager after another.
    const internalError = error instanceof Error ? error : new Error(String(error));
    onInternalError(internalError);
    return toRejection(internalError);
  }
}

function toRejection(internalError: Error): Outcome {
  const reason = `internal error, nothing was changed: ${internalError.message}`;
  return { kind: "refused", error: new SkeinError("INTERNAL", { reason }, internalError) };
}

/** The caller has already received the signal's reason. */
const abortedOutcome: Outcome = {
  kind: "refused",
  error: new SkeinError("UNAVAILABLE", { reason: "the request was aborted" }),
};

const noResult: CommandResult = { warnings: [] };
