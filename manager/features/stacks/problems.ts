import type { Problem } from "../../../model/api/live.ts";
import type { View } from "../../../model/cluster/view.ts";

/**
 * Warns about each stack whose latest revision has not succeeded. All of its services may be running, but some with the
 * new specs and some with the old specs. A rollback is a revision too, so it ends the warning.
 */
export function findStackProblems(view: View): readonly Problem[] {
  return [...view.stacks()].flatMap(({ id: name, revisions }): readonly Problem[] => {
    const last = revisions.at(-1);
    if (last?.state !== "failed" && last?.state !== "cancelled") return [];
    if ([...view.servicesOfStack(name)].every(({ removedAt }) => removedAt !== undefined)) return [];
    const { number, kind, state, error, previous, createdAt, finishedAt = createdAt } = last;
    const fix = previous === undefined ? "deploy the stack again" : "deploy the stack again, or roll it back";
    return [
      {
        id: `revision/${name}`,
        level: "warning",
        about: { kind: "stack", id: name, name },
        state: `revision ${number} ${state}`,
        title: `The last ${kind} of stack ${name} ${state === "failed" ? "failed" : "was cancelled"}, so it may be applied only in part`,
        cause: error === undefined ? fix : `${error}; ${fix}`,
        since: finishedAt,
        command: `skein stack history ${name}`,
        action: { kind: "revision", number },
      },
    ];
  });
}
