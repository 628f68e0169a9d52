import type { View } from "../../../../model/cluster/view.ts";
import { isDatabaseService } from "../../../../model/service/database-service.ts";
import { precondition, SkeinError } from "../../../../model/shared/error.ts";
import { formatRollbackCommand } from "../../../../model/shared/kept-services.ts";
import type { IndexedView } from "../../../store/reads.ts";
import {
  type Deploy,
  findPrevious,
  findPreviousVersion,
  findStackService,
  getSpec,
  hasSucceeded,
  listDeploys,
  listRecordedServices,
  listServices,
} from "../history.ts";
import { isOnSpec } from "../recorded-spec.ts";

/* Chooses the revision whose specs a rollback deploys. */

/** Returns the revision that undoes the latest change. After a rollback that is the same revision, so a retried job is harmless. */
export function findDefaultTarget(view: View, deploys: readonly Deploy[]): Deploy | undefined {
  const last = deploys.at(-1);
  if (last === undefined) return undefined;
  if (last.revision.kind === "rollback" || (hasSucceeded(last) && hasShippedImage(view, deploys))) return last;
  return hasSucceeded(last) ? findPreviousVersion(last, deploys) : findPrevious(last, deploys);
}

/** Whether another command, such as `docker stack deploy`, has released new code since the latest revision. */
function hasShippedImage(view: View, deploys: readonly Deploy[]): boolean {
  const entries = deploys.flatMap(({ plan }) => listRecordedServices(plan));
  return [...Map.groupBy(entries, ({ name }) => name)].some(([name, versions]) => {
    const spec = findStackService(view, deploys[0]?.stack ?? "", name)?.spec;
    if (spec === undefined || isDatabaseService(spec)) return false;
    const { Image } = spec.TaskTemplate.ContainerSpec;
    return versions.every((entry) => getSpec(view, entry).TaskTemplate.ContainerSpec.Image !== Image);
  });
}

export function requireTarget(view: IndexedView, stack: string, to: number | undefined): Deploy {
  const deploys = listDeploys(view, stack);
  if (deploys.length === 0 && listServices(view, stack).length === 0)
    throw new SkeinError("NOT_FOUND", { kind: "stack", name: stack });
  if (deploys.length === 0)
    throw precondition(
      `stack ${stack} has no history, which starts with the first change by skein stack deploy: use skein service rollback`,
    );
  const target =
    to === undefined ? findDefaultTarget(view, deploys) : deploys.find(({ revision }) => revision.number === to);
  if (target !== undefined && (to === undefined || hasSucceeded(target))) return target;
  const numbers = deploys.filter(hasSucceeded).map(({ revision }) => revision.number);
  const fix =
    numbers.length === 0
      ? "deploy a working version"
      : `choose a successful revision with --to (${numbers.join(", ")})`;
  if (target !== undefined) throw precondition(`revision ${to} of stack ${stack} has not succeeded: ${fix}`);
  throw precondition(
    `stack ${stack} has no ${to === undefined ? "earlier successful revision with other specs" : `revision ${to}`}: ${fix}`,
  );
}

/** Returns a note if the user may have expected an older or a newer target. */
export function describeDefaultTarget(view: View, target: Deploy, deploys: readonly Deploy[]): readonly string[] {
  const last = deploys.at(-1);
  if (last === undefined || !hasSucceeded(last)) return [];
  const { stack, revision } = last;
  if (revision !== target.revision) {
    const isModified = listRecordedServices(last.plan).some((entry) => {
      const current = findStackService(view, stack, entry.name)?.spec;
      return current !== undefined && !isOnSpec(view, current, getSpec(view, entry));
    });
    const command = formatRollbackCommand(stack, revision.number);
    return isModified
      ? [
          `the rollback undoes revision ${revision.number} too. To undo only the changes that other commands have made since, run: ${command}`,
        ]
      : [];
  }
  const restored = deploys.find((deploy) => deploy.revision.number === revision.rollbackTo) ?? target;
  const older = findPreviousVersion(restored, deploys);
  const result =
    revision.kind === "rollback"
      ? `revision ${revision.number} has already rolled back the latest deploy`
      : `the rollback undoes only the changes that other commands have made since revision ${revision.number}`;
  return [
    older
      ? `${result}. To restore an older version, run: ${formatRollbackCommand(stack, older.revision.number)}`
      : result,
  ];
}
