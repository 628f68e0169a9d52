import type { ReactNode } from "react";
import { isPartlyRunning } from "../../../../../client/stack/revisions.ts";
import { formatExceptions, getVersion } from "../../../../../model/shared/kept-services.ts";
import type { StackRevisionState, StackRevisionSummary } from "../../../../../model/stack/api.ts";
import { getStackPath } from "../../data/navigation.ts";
import { Badge, type Tone } from "../common.tsx";

export const revisionTones: Readonly<Record<StackRevisionState, Tone>> = {
  deploying: "busy",
  paused: "busy",
  succeeded: "good",
  failed: "bad",
  superseded: "off",
  cancelled: "off",
};

export function getRevisionPath(stack: string, number: number): string {
  return `${getStackPath(stack)}/history/${number}`;
}

interface RevisionProps {
  readonly revision: StackRevisionSummary;
  readonly history: readonly StackRevisionSummary[];
}

/** Shows the revision's result, and whether it runs now. */
export function RevisionBadges({ revision: { State, Running = [] }, history }: RevisionProps): ReactNode {
  return (
    <>
      <Badge tone={revisionTones[State]}>{State}</Badge>
      {Running.length > 0 &&
        (isPartlyRunning(history) ? <Badge tone="busy">partly running</Badge> : <Badge tone="good">running</Badge>)}
    </>
  );
}

/** Whether a rollback to the revision is possible, and would restore anything but the version that runs. */
export function isRestorable({ revision, history }: RevisionProps): boolean {
  const last = history.at(-1);
  if (revision.State !== "succeeded" || revision.Number === last?.Number) return false;
  return last?.State !== "succeeded" || getVersion(revision) !== getVersion(last);
}

export function describeAction({ Kind, RollbackTo, Kept, By }: StackRevisionSummary): string {
  const action = {
    deploy: "deploy",
    rollback: `rollback to revision ${RollbackTo}${formatExceptions(Kept)}`,
    import: "changes by other commands",
  }[Kind];
  return By === undefined ? action : `${action} by ${By}`;
}
