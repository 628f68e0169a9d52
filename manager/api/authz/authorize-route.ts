import type { Caller } from "../../../model/cluster/access.ts";
import type { Command } from "../../../model/cluster/command.ts";
import { LossError } from "../../../model/cluster/loss.ts";
import { getOwner } from "../../../model/cluster/nested-stacks.ts";
import type { View } from "../../../model/cluster/view.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { type ErrorCode, SkeinError } from "../../../model/shared/error.ts";
import { promptHeader, splitLossNames } from "../../../model/shared/loss-names.ts";
import { AuthorizationError } from "../../authz/rbac/errors.ts";
import { withPreviews } from "../../authz/rbac/previews.ts";
import { createNameRedactor } from "../../authz/rbac/redact-names.ts";
import { withOwnerLabel } from "../../authz/rbac/stack-owner.ts";
import { getVisibleAuthor, isVisible, VisibleView } from "../../authz/rbac/visible-view.ts";
import type { CommittedChange, ManagerBackend, ReadBackend, SwarmEvent } from "../backend.ts";
import type { Call, ClusterRoute } from "../call.ts";
import { readCallerName } from "../forwarding/forwarded-call.ts";
import { withSubmit } from "../forwarding/presumed-leader.ts";

/**
 * Wraps a route so that it enforces the caller's permissions. The wrapped route can read only objects that the caller
 * may see, and submit only changes that the caller may make.
 */
export function withAuthorization(route: ClusterRoute): ClusterRoute {
  const { read } = route;
  return {
    ...route,
    handle: (manager, received) => {
      const call = withCurrentPreviews(received, manager);
      const { caller } = call;
      const accept = call.query.getAll("accept").flatMap(splitLossNames);
      const prompts = promptHeader in call.headers && ({ promptsForLosses: true } as const);
      const managerWithAuthor = withSubmit(manager, (command, signal) =>
        manager.submit({ ...command, ...getAuthor(caller), ...(accept.length > 0 && { accept }), ...prompts }, signal),
      );
      return route.handle(
        caller.role === "admin" ? managerWithAuthor : restrictManager(caller, managerWithAuthor),
        call,
      );
    },
    ...(read !== undefined && {
      read: (rows, received) => {
        const call = withCurrentPreviews(received, rows);
        const { caller } = call;
        return read(caller.role === "admin" ? rows : restrictReads(caller, rows), call);
      },
    }),
  };
}

/** The manager that has authenticated the caller may have had an older state. */
function withCurrentPreviews(call: Call, rows: ReadBackend): Call {
  return call.caller.stacks === undefined ? call : { ...call, caller: withPreviews(call.caller, rows.view()) };
}

function getAuthor({ name, from }: Caller): Pick<Command, "by" | "askedFrom"> {
  const by = readCallerName(name);
  return from === undefined ? { by } : { by, askedFrom: from };
}

/**
 * Redacts the names of other stacks' objects from the leader's errors. The leader validates requests against the full
 * cluster state, so an error can name a hidden object, such as the service that already publishes a port. An error that
 * names no hidden object is left unchanged, because rewriting it would reveal that hidden objects exist.
 */
export async function withRedactedErrors<Result>(
  caller: Caller,
  unrestrictedView: View,
  work: () => Promise<Result>,
): Promise<Result> {
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof SkeinError) || error instanceof AuthorizationError || caller.stacks === undefined)
      throw error;
    const redact = createNameRedactor(caller, unrestrictedView);
    if (error instanceof LossError)
      throw new LossError(
        error.losses.map((loss) => ({ ...loss, Message: redact(loss.Message) })),
        error.holder,
        error.names,
      );
    const redactedMessage = redact(error.message);
    throw redactedMessage === error.message
      ? error
      : new SkeinError(errorCodesByStatus[error.http] ?? "PRECONDITION", { reason: redactedMessage });
  }
}

/** Maps each HTTP status to an error code that takes a free-form message. */
const errorCodesByStatus: Readonly<Record<number, ErrorCode & ("FORBIDDEN" | "CONFLICT" | "UNKNOWN" | "UNAVAILABLE")>> =
  {
    403: "FORBIDDEN",
    409: "CONFLICT",
    500: "UNKNOWN",
    503: "UNAVAILABLE",
  };

function restrictReads(caller: Caller, rows: ReadBackend): ReadBackend {
  const unrestrictedView = rows.view();
  return {
    view: () => new VisibleView(caller, rows.view()),
    now: () => rows.now(),
    managerStates: () => rows.managerStates(),
    // These functions compare specs, so they must be given the unredacted objects.
    isUpToDate: (task) => rows.isUpToDate(unrestrictedView.task(task.id) ?? task),
    wasLastUpdateNoOp: (service) => rows.wasLastUpdateNoOp(unrestrictedView.service(service.id) ?? service),
  };
}

function restrictManager(caller: Caller, manager: ManagerBackend): ManagerBackend {
  const authorizingManager = withSubmit(manager, async (requested, signal) => {
    const command = { ...withOwnerLabel(caller, requested), caller };
    const result = await withRedactedErrors(caller, manager.view(), () => manager.submit(command, signal));
    if (result.warnings.length === 0) return result;
    return { ...result, warnings: result.warnings.map(createNameRedactor(caller, manager.view())) };
  });
  return {
    ...authorizingManager,
    ...restrictReads(caller, manager),
    recordNoOpUpdate: (service) => manager.recordNoOpUpdate(manager.view().service(service.id) ?? service),
    explain: (service, options) => {
      const redactNames = createNameRedactor(caller, manager.view());
      const results = manager.explain(manager.view().service(service.id) ?? service, options);
      return results.map((nodeResult) => ({ ...nodeResult, reasons: nodeResult.reasons.map(redactNames) }));
    },
    watch: (signal) => filterChanges(caller, manager.watch(signal)),
    latestEvents: () =>
      manager
        .latestEvents()
        .filter((event) => isVisibleEvent(caller, event))
        .map((event) => withVisibleAuthor(caller, event)),
  };
}

async function* filterChanges(
  caller: Caller,
  changes: AsyncIterable<CommittedChange>,
): AsyncGenerator<CommittedChange> {
  for await (const { change, before, at, by } of changes) {
    const isRowVisible = (row: CommittedChange["before"]): boolean =>
      row !== undefined && isVisible(caller, change.table, row);
    // An object that moves between stacks appears as removed in the old stack and as created in the new stack.
    const { row, ...removed } = change;
    const author = by === undefined ? {} : { by: getVisibleAuthor(caller, by) };
    const visibleChange = { change: isRowVisible(row) ? change : removed, at, ...author };
    if (isRowVisible(before)) yield { ...visibleChange, ...(before !== undefined && { before }) };
    else if (isRowVisible(row)) yield visibleChange;
  }
}

function withVisibleAuthor(caller: Caller, event: SwarmEvent): SwarmEvent {
  const { ID, Attributes } = event.Actor;
  const { by } = Attributes;
  if (by === undefined) return event;
  return { ...event, Actor: { ID, Attributes: { ...Attributes, by: getVisibleAuthor(caller, by) } } };
}

function isVisibleEvent({ stacks }: Caller, { Type, Actor }: SwarmEvent): boolean {
  const stack = Actor.Attributes[stackLabel];
  if (Type === "grant") return false;
  const isShared = Type === "node" || Type === "swarm" || (Type === "network" && stack === undefined);
  if (stacks === undefined || isShared) return true;
  return stacks.includes(Type === "secret" || Type === "config" ? getOwner(Actor.Attributes) : (stack ?? ""));
}
