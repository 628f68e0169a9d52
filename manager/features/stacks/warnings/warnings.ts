import { flatMapPausably, type Pausable } from "../../../../base/pausable.ts";
import type { Loss } from "../../../../model/cluster/loss.ts";
import { getLimitWarnings } from "../../../../model/service/unsupported-limits.ts";
import type { Context } from "../../../control/context.ts";
import type { ServiceTransition } from "../../../control/gate/transition.ts";
import { checkWithFeatures } from "../../../control/service/service.ts";
import { createDraft } from "../../../store/draft.ts";
import { listLeftServices } from "./left-services.ts";
import { listOverwrittenChanges } from "./manual-changes.ts";
import { listRemovedRoutes } from "./removed-routes.ts";
import type { Transition } from "./transition.ts";

/**
 * Returns the warnings of a deploy, a rollback or their dry run. They depend only on the two states, so they never
 * describe an intermediate step, and the way to the final state makes no difference. `unlisted` has the names of the
 * services that a deploy keeps, although its file does not define them.
 */
export function* listWarnings(
  transition: Transition,
  {
    unlisted,
    losses,
    isRollback,
  }: { readonly unlisted: readonly string[]; readonly isRollback: boolean; readonly losses: readonly Loss[] },
  context: Context,
): Pausable<{ readonly warnings: readonly string[]; readonly notes: readonly string[] }> {
  const overwritten = yield* listOverwrittenChanges(transition, losses);
  const warnings = [
    ...(yield* listRemovedRoutes(transition)),
    ...overwritten.flatMap(({ text, isNote }) => (isNote ? [] : text)),
    ...withoutMirrored(
      yield* flatMapPausably(transition.changed, (service) =>
        checkFinalSpec(transition, service, { context, isRollback }),
      ),
    ),
  ];
  const notes = [
    ...overwritten.flatMap(({ text, isNote }) => (isNote ? text : [])),
    ...listLeftServices(transition, unlisted),
    ...(yield* flatMapPausably(transition.changed, ({ after }) =>
      context.features.flatMap(({ listSpecNotes }) => (after && listSpecNotes?.(transition.after, after.spec)) ?? []),
    )),
  ];
  return { warnings, notes };
}

/**
 * Returns the measured costs of the services' settings, such as slow standby copies. They are not an effect of the revision,
 * so they are notes. A rollback happens in a hurry, so it omits the services that it does not change.
 */
export function listCostNotes(
  transition: Transition,
  isRollback: boolean,
  context: Context,
): Pausable<readonly string[]> {
  return flatMapPausably(isRollback ? transition.changed : transition.services, ({ after }) =>
    after === undefined
      ? []
      : context.features.flatMap(
          (feature) => feature.listMeasuredCosts?.(transition.after, after.spec, after.id, context.now) ?? [],
        ),
  );
}

/** Runs the checks of `service update` as if this service were the last one that the revision writes. */
function checkFinalSpec(
  transition: Transition,
  { before, after }: ServiceTransition,
  { context, isRollback }: { readonly context: Context; readonly isRollback: boolean },
): readonly string[] {
  if (after === undefined) return [];
  const { spec } = after;
  const view = createDraft(transition.after);
  if (before === undefined) view.drop("service", after.id);
  else view.put("service", transition.before.get("service", before.id) ?? before);
  return [
    ...getLimitWarnings(spec.TaskTemplate, () => view.nodes()),
    ...checkWithFeatures(view, spec, {
      service: before,
      context,
      isDeploy: true,
      isRollback,
      beforeRevision: transition.before,
    }),
    ...context.features.flatMap(({ getSpecWarnings }) => getSpecWarnings?.(spec) ?? []),
  ];
}

/** Two changed services both report a problem between them, once as "A and B", and once as "B and A". */
function withoutMirrored(warnings: readonly string[]): readonly string[] {
  return [...Map.groupBy(warnings, (warning) => warning.split(" ").sort().join(" ")).values()].map(
    ([first = ""]) => first,
  );
}
