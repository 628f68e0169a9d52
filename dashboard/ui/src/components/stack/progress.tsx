import type { ReactNode } from "react";
import { getStackPath } from "../../../../../client/stack/revisions.ts";
import type { StackComposeStatus, StackRevisionSummary } from "../../../../../model/stack/api.ts";
import type { ServiceRow } from "../../data/derive.ts";
import { usePolling } from "../../data/use-polling.ts";
import { LoadingOrError } from "../common.tsx";
import { Callout } from "../resource/callout.tsx";
import { CanaryPanel, isCanaryHeld } from "../service/canary.tsx";
import { isUpdating, UpdateSteps } from "../service/update-steps.tsx";
import { RevisionOutcome } from "./outcome.tsx";
import { revisionPollIntervalMs, useRevision, useRevisions } from "./use-revisions.ts";

/* The live parts of a deploy, for the pages of its stack and of its revision. */

interface LinkedOutcomeProps {
  readonly stack: string;
  readonly number: number;
  readonly latest: StackRevisionSummary | undefined;
}

export function LinkedOutcome({ stack, number, latest }: LinkedOutcomeProps): ReactNode {
  const { data, error, isNotFound } = useRevision(stack, number);
  if (isNotFound === true) return undefined;
  if (data === undefined) return <LoadingOrError error={error} />;
  return <RevisionOutcome stack={stack} revision={data} latest={latest} isLinked />;
}

/** Shows the stack's latest revision, unless it has succeeded. */
export function UnfinishedRevision({ stack }: { readonly stack: string }): ReactNode {
  const latest = useRevisions(stack).data?.at(-1);
  if (latest === undefined || latest.State === "succeeded") return undefined;
  return <LinkedOutcome stack={stack} number={latest.Number} latest={latest} />;
}

export function ServiceUpdates({ rows }: { readonly rows: readonly ServiceRow[] }): ReactNode {
  return rows.map((row) =>
    isCanaryHeld(row.service) ? (
      <CanaryPanel key={row.service.id} row={row} isNamed />
    ) : (
      isUpdating(row.service) && <UpdateSteps key={row.service.id} row={row} />
    ),
  );
}

/** Shows the takeover of a Compose project until it is complete. The request needs the deploy role. */
export function TakeoverProgress({ stack }: { readonly stack: string }): ReactNode {
  const { data } = usePolling<StackComposeStatus>(`${getStackPath(stack)}/compose`, "", revisionPollIntervalMs);
  if (data?.Takeover === undefined || data.Takeover.Phase === "done") return undefined;
  const { Name, Hostname, Phase, IsRunning, Error: error } = data.Takeover;
  const project = `the Compose project ${Name} on ${Hostname}`;
  if (Phase === "undone" && error !== undefined)
    return (
      <Callout level="blocked">
        Failed to return to {project}: {error}. On {Hostname}, run: <code>docker compose up -d</code>
      </Callout>
    );
  const text = {
    preparing: `Preparing the takeover of ${project}.`,
    stopping: `Stopping the containers of ${project}.`,
    starting: `Starting the services that replace ${project}.`,
    undoing: `Returning to ${project}.`,
    undone: `The stack's services were removed, and ${project} is ${IsRunning ? "running again" : "unchanged"}.`,
    releasing: `Releasing ${project}.`,
  }[Phase];
  return <Callout level={Phase.startsWith("undo") ? "warning" : "info"}>{text}</Callout>;
}
