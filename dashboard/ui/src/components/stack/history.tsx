import { History } from "lucide-react";
import { type ReactNode, useState } from "react";
import { Link } from "wouter";
import { describeMessage } from "../../../../../client/stack/revisions.ts";
import type { StackRevisionDetails, StackRevisionSummary } from "../../../../../model/stack/api.ts";
import { RollbackDialog } from "../../compose/lazy.ts";
import { usePermission } from "../../data/permission.ts";
import { usePolling } from "../../data/use-polling.ts";
import { LazyBoundary } from "../boundary.tsx";
import { LoadingOrError } from "../common.tsx";
import { formatDateTime } from "../format.ts";
import { EmptyState } from "../ui/layout.tsx";
import { RequestErrors } from "../volume/shared.tsx";
import {
  describeAction,
  getRevisionPath,
  isRestorable,
  RevisionBadges,
  revisionPollIntervalMs,
} from "./revision-text.tsx";
import "../service/history.css";

const maxNames = 8;

/** Lists the stack's revisions, newest first. Each other successful version has a rollback button. */
export function StackHistory({ stack }: { readonly stack: string }): ReactNode {
  const [target, setTarget] = useState<number>();
  const mayDeploy = usePermission("deploy", stack);
  const path = `/skein/v1/stacks/${encodeURIComponent(stack)}/revisions`;
  const { data, error, isNotFound } = usePolling<readonly StackRevisionSummary[]>(
    path,
    String(target),
    revisionPollIntervalMs,
  );
  if (isNotFound === true || data?.length === 0)
    return (
      <EmptyState icon={History} title="No revisions">
        {isNotFound === true
          ? "A manager runs a version without the stack history. Upgrade Skein on all managers."
          : "The history starts when the dashboard or the skein CLI deploys a change to this stack."}
      </EmptyState>
    );
  if (data === undefined) return <LoadingOrError error={error} />;
  return (
    <>
      <RequestErrors errors={[error]} />
      <ol className="revisions" aria-label="Revisions">
        {data.toReversed().map((revision, index) => {
          const { Number: number, State, CreatedAt, Error: failure } = revision;
          const message = describeMessage(revision);
          return (
            <li key={number}>
              <div className="revision-header">
                <Link href={getRevisionPath(stack, number)}>
                  <b>Revision {number}</b>
                </Link>
                <RevisionBadges revision={revision} history={data} />
                <span className="soft">
                  <time dateTime={CreatedAt}>{formatDateTime(CreatedAt)}</time> · {describeRevision(stack, revision)}
                </span>
                {mayDeploy && isRestorable({ revision, history: data }) && (
                  <button type="button" onClick={() => setTarget(number)}>
                    Roll back to this revision
                  </button>
                )}
              </div>
              {message && <p className="revision-text">{message}</p>}
              {failure && (
                <div className="revision-failure">
                  <p>{failure}</p>
                </div>
              )}
              {index === 0 && State !== "succeeded" && <ServiceStates path={`${path}/${number}`} />}
            </li>
          );
        })}
      </ol>
      {target !== undefined && (
        <LazyBoundary>
          <RollbackDialog stack={stack} to={target} onClose={() => setTarget(undefined)} />
        </LazyBoundary>
      )}
    </>
  );
}

function describeRevision(stack: string, revision: StackRevisionSummary): string {
  const { Changed, SupersededBy, RolledBackBy } = revision;
  const names = Changed.slice(0, maxNames).map((name) => name.replace(`${stack}_`, ""));
  return [
    describeAction(revision),
    names.join(", ") + (Changed.length > maxNames ? ` and ${Changed.length - maxNames} more` : ""),
    SupersededBy && `superseded by revision ${SupersededBy}`,
    RolledBackBy && `rolled back by revision ${RolledBackBy}`,
  ]
    .filter(Boolean)
    .join(" · ");
}

/** Shows how far an unfinished or failed revision has come. */
function ServiceStates({ path }: { readonly path: string }): ReactNode {
  const { data, error } = usePolling<StackRevisionDetails>(path, "", revisionPollIntervalMs);
  if (data === undefined) return <LoadingOrError error={error} />;
  const describeSpec = (number: number): string => (number === 0 ? "a modified spec" : `revision ${number}`);
  return (
    <ul className="revision-text" aria-label="Services">
      {data.Services.filter(({ Effect, State }) => Effect !== "keep" || State !== "converged").map(
        ({ Name, State, Runs }) => (
          <li key={Name}>
            <b>{Name}</b> {State}
            {Runs.length > 0 && <span className="soft"> · runs {Runs.map(describeSpec).join(" and ")}</span>}
          </li>
        ),
      )}
      {data.WaitingFor !== undefined && <li className="soft">Waiting for {data.WaitingFor}</li>}
    </ul>
  );
}
