import { History } from "lucide-react";
import { type ReactNode, useState } from "react";
import { Link } from "wouter";
import { describeMessage } from "../../../../../client/stack/revisions.ts";
import type { StackRevisionSummary } from "../../../../../model/stack/api.ts";
import { RollbackDialog } from "../../compose/lazy.ts";
import { usePermission } from "../../data/permission.ts";
import { LazyBoundary } from "../boundary.tsx";
import { LoadingOrError } from "../common.tsx";
import { formatDateTime } from "../format.ts";
import { EmptyState } from "../ui/layout.tsx";
import { RequestErrors } from "../volume/shared.tsx";
import { ServiceStates } from "./outcome.tsx";
import { describeAction, getRevisionPath, isRestorable, RevisionBadges } from "./revision-text.tsx";
import { useRevision, useRevisions } from "./use-revisions.ts";
import "../service/history.css";

const maxNames = 8;

/** Lists the stack's revisions, newest first. Each other successful version has a rollback button. */
export function StackHistory({ stack }: { readonly stack: string }): ReactNode {
  const [target, setTarget] = useState<number>();
  const mayDeploy = usePermission("deploy", stack);
  const { data, error, isNotFound } = useRevisions(stack);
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
              {index === 0 && State !== "succeeded" && <RevisionProgress stack={stack} number={number} />}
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

function RevisionProgress({ stack, number }: { readonly stack: string; readonly number: number }): ReactNode {
  const { data, error } = useRevision(stack, number);
  if (data === undefined) return <LoadingOrError error={error} />;
  return (
    <>
      <ServiceStates revision={data} />
      {data.WaitingFor !== undefined && <p className="revision-text soft">Waiting for {data.WaitingFor}</p>}
    </>
  );
}
