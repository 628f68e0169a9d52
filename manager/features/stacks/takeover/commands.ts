import type { Instant } from "../../../../base/clock.ts";
import type { Pausable } from "../../../../base/pausable.ts";
import type { CommandResult } from "../../../../model/cluster/command.ts";
import { takeoverLabel } from "../../../../model/labels/takeover.ts";
import type { ComposeTakeover, TakeoverPhase } from "../../../../model/stack/compose-takeover.ts";
import { sortForRemoval } from "../../../../model/stack/removal-order.ts";
import { findUnfinishedRevision } from "../../../../model/stack/stack.ts";
import { done } from "../../../control/check.ts";
import type { CommandTable } from "../../../control/commands/definition.ts";
import type { Context } from "../../../control/context.ts";
import type { Draft } from "../../../store/draft.ts";
import { advance, endRevision } from "../control/advance.ts";
import { executeAs } from "../control/request.ts";
import { listUnusedObjects, removeObjects } from "../control/retention.ts";
import { getDeploy, listServices } from "../history.ts";
import { decideTakeover } from "./decide.ts";
import { changePhase, putTakeover } from "./store.ts";

/** Sent by the controller. Does nothing if the takeover has changed since the controller read it. */
interface AdvanceTakeover extends Pick<ComposeTakeover, "phase"> {
  readonly kind: "advanceTakeover";
  readonly id: string;
  readonly startedAt: Instant;
  /** Set if the node has finished the operation of this phase. */
  readonly failures?: readonly string[];
}

declare module "../../../../model/cluster/command.ts" {
  interface CommandTypes {
    readonly composeTakeover: AdvanceTakeover;
  }
}

export const takeoverCommands: CommandTable<AdvanceTakeover> = {
  advanceTakeover: { access: "admin", audit: "none", isCompound: true, apply: advanceTakeover },
};

const errorLengthMax = 2_000;

function* advanceTakeover(draft: Draft, command: AdvanceTakeover, context: Context): Pausable<CommandResult> {
  const [{ id, phase, startedAt, failures }, { now }] = [command, context];
  const stack = draft.stack(id);
  const takeover = stack?.takeover;
  if (stack === undefined || takeover?.phase !== phase || takeover.startedAt !== startedAt) return done;
  const decision = decideTakeover(draft, stack, takeover, now);
  if (decision.kind === "forget") putTakeover(draft, id, undefined, now);
  else if (decision.kind === "enter") yield* enter(draft, command, decision.phase, context);
  else if (decision.kind === "abandon") {
    const error = `the node of the Compose project ${takeover.project.name} was removed from the cluster`;
    yield* failRevision(draft, id, error, context);
    yield* enter(draft, command, "undoing", context);
    putTakeover(draft, id, { ...takeover, phase: "undone", phaseAt: now, error }, now);
  } else if (decision.kind === "send" && failures !== undefined)
    yield* finishOperation(draft, id, takeover, failures.join("; ").slice(0, errorLengthMax), context);
  return done;
}

function* enter(draft: Draft, { id, phase }: AdvanceTakeover, next: TakeoverPhase, context: Context): Pausable<void> {
  changePhase(draft, id, phase, next, context.now);
  if (next !== "undoing") return;
  // The author may have lost access, which is one of the reasons for an undo.
  for (const service of yield* sortForRemoval(listServices(draft, id).map((each) => ({ ...each, Spec: each.spec }))))
    executeAs(draft, { kind: "removeService", id: service.id }, { author: {}, context });
}

function* finishOperation(
  draft: Draft,
  id: string,
  takeover: ComposeTakeover,
  error: string,
  context: Context,
): Pausable<void> {
  const [{ phase }, { now }] = [takeover, context];
  if (phase === "releasing") return putTakeover(draft, id, undefined, now);
  if (phase === "undoing") {
    putTakeover(draft, id, { ...takeover, phase: "undone", phaseAt: now, ...(error !== "" && { error }) }, now);
    // The next attempt could not change the settings of these networks.
    const networks = listUnusedObjects(draft, id, {}).filter(
      ({ change }) => change.Kind === "network" && draft.networkByName(change.Name)?.spec.Labels[takeoverLabel],
    );
    yield* removeObjects(draft, networks, { author: {}, context });
  } else if (error !== "") yield* failRevision(draft, id, error, context);
  else {
    changePhase(draft, id, phase, phase === "preparing" ? "stopping" : "starting", now);
    // Each further Raft entry would add to the downtime.
    yield* advance(draft, id, context);
  }
}

function* failRevision(draft: Draft, id: string, error: string, context: Context): Pausable<void> {
  const revision = findUnfinishedRevision(draft.stack(id));
  if (revision !== undefined)
    yield* endRevision(draft, getDeploy(draft, id, revision), { kind: "end", state: "failed", error }, context);
}
