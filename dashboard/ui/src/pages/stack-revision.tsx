import { Pencil, Undo2 } from "lucide-react";
import { type ReactNode, useState } from "react";
import { Link } from "wouter";
import { describeMessage, getStackPath as getApiPath } from "../../../../client/stack/revisions.ts";
import type { StackRevisionDetails, StackRevisionSummary } from "../../../../model/stack/api.ts";
import { LazyBoundary } from "../components/boundary.tsx";
import { CommandLine, DetailList, LoadingOrError, NotFound } from "../components/common.tsx";
import { formatDateTime, formatTimeSpan, shortenDigests, stripStackPrefix } from "../components/format.ts";
import {
  describeAction,
  getRevisionPath,
  isRestorable,
  RevisionBadges,
  revisionPollIntervalMs,
} from "../components/stack/revision-text.tsx";
import { useEditStack } from "../components/stack/use-edit-stack.ts";
import { Card, PageHeader } from "../components/ui/layout.tsx";
import { formatCommand, RequestErrors } from "../components/volume/shared.tsx";
import { RevisionDiff, RollbackDialog } from "../compose/lazy.ts";
import { getStackPath } from "../data/navigation.ts";
import { usePermission } from "../data/permission.ts";
import { usePolling } from "../data/use-polling.ts";

/** One revision of a stack, with its result, its changes, its images and its log. */
export function StackRevisionPage({ stack, number }: { readonly stack: string; readonly number: number }): ReactNode {
  const path = `${getApiPath(stack)}/revisions`;
  const { data: history, error: historyError } = usePolling<readonly StackRevisionSummary[]>(
    path,
    "",
    revisionPollIntervalMs,
  );
  const {
    data: revision,
    error,
    isNotFound,
  } = usePolling<StackRevisionDetails>(`${path}/${number}`, "", revisionPollIntervalMs);
  const [isRollingBack, setRollingBack] = useState(false);
  const mayDeploy = usePermission("deploy", stack);
  const editOperation = useEditStack(stack, number);
  if (isNotFound === true || !Number.isInteger(number)) return <NotFound kind="revision" />;
  if (revision === undefined || history === undefined) return <LoadingOrError error={error || historyError} />;
  const previous = history.findLast((other) => other.Number < number);
  const parents = [
    ["Stacks", "/stacks"],
    [stack, getStackPath(stack)],
    ["History", `${getStackPath(stack)}/history`],
  ] as const;
  return (
    <>
      <PageHeader
        title={`Revision ${number}`}
        parents={parents}
        status={<RevisionBadges revision={revision} history={history} />}
      >
        {mayDeploy && (
          <button type="button" aria-busy={editOperation.isBusy} onClick={editOperation.start}>
            <Pencil /> Edit and deploy
          </button>
        )}
        {mayDeploy && isRestorable({ revision, history }) && (
          <button type="button" onClick={() => setRollingBack(true)}>
            <Undo2 /> Roll back to this revision
          </button>
        )}
      </PageHeader>
      <div className="storage-page">
        <RequestErrors errors={[error, editOperation.error]} />
        <Summary stack={stack} revision={revision} />
        {previous !== undefined && (
          <Card title="Changes" description={`Compared with revision ${previous.Number}.`}>
            <LazyBoundary>
              <RevisionDiff stack={stack} from={previous.Number} to={number} />
            </LazyBoundary>
          </Card>
        )}
        <Card title="Images">
          <DetailList
            details={Object.fromEntries(
              Object.entries(revision.Images ?? {}).map(([name, image]) => [
                stripStackPrefix(name, stack),
                <code key={name} title={image}>
                  {shortenDigests(image)}
                </code>,
              ]),
            )}
          />
        </Card>
        {revision.Kind !== "import" && <Log revision={revision} />}
        <CommandLine text={formatCommand(`stack export --revision ${number}`, stack)} />
      </div>
      {isRollingBack && (
        <LazyBoundary>
          <RollbackDialog stack={stack} to={number} onClose={() => setRollingBack(false)} />
        </LazyBoundary>
      )}
    </>
  );
}

function Summary({ stack, revision }: { readonly stack: string; readonly revision: StackRevisionDetails }): ReactNode {
  const { Kind, CreatedAt, FinishedAt, Origin, RolledBackBy, SupersededBy, Running = [] } = revision;
  const link = (number: number | undefined): ReactNode =>
    number && <Link href={getRevisionPath(stack, number)}>revision {number}</Link>;
  return (
    <Card>
      <DetailList
        details={{
          Action: describeAction(revision),
          Message: describeMessage(revision),
          Started: <time dateTime={CreatedAt}>{formatDateTime(CreatedAt)}</time>,
          Duration:
            FinishedAt && Kind !== "import" ? formatTimeSpan(Date.parse(FinishedAt) - Date.parse(CreatedAt)) : "",
          "Based on": link(Origin?.Number),
          "Rolled back by": link(RolledBackBy),
          "Superseded by": link(SupersededBy),
          "Running now": Running.map((name) => stripStackPrefix(name, stack)).join(", "),
        }}
      />
    </Card>
  );
}

/** The managers' record of the revision, which also exists for a deploy that no client has watched. */
function Log({ revision }: { readonly revision: StackRevisionDetails }): ReactNode {
  const {
    InitialWarnings = [],
    Warnings,
    Steps,
    Services,
    Removed,
    WaitingFor,
    Failure,
    Error: failure,
    Number: number,
    State,
  } = revision;
  const effects = new Map(Services.map(({ Name, Effect }) => [Name, Effect]));
  const lines = [
    ...InitialWarnings.map((warning) => `warning: ${warning}`),
    ...Steps.flatMap(({ Kind, Name }) => {
      const write = effects.get(Name) === "create" ? "Creating" : "Updating";
      const verb = { write, reserve: "Creating", stop: "Stopping", remove: "Removing" }[Kind];
      return Kind === "write" && effects.get(Name) === "keep" ? [] : [`${verb} service ${Name}`];
    }),
    ...Removed.map(({ Kind, Name }) => `Removing ${Kind} ${Name}`),
    ...(WaitingFor === undefined ? [] : [`Waiting for ${WaitingFor}`]),
    `Revision ${number}: ${State}${failure === undefined ? "" : `: ${failure}`}`,
    ...Warnings.map((warning) => `warning: ${warning}`),
  ];
  const taskLink = Failure?.TaskID && (
    <Link className="button" href={`/tasks/${encodeURIComponent(Failure.TaskID)}`}>
      View the failed task's log
    </Link>
  );
  return (
    <Card title="Log" actions={taskLink}>
      <pre className="spec">{lines.join("\n")}</pre>
    </Card>
  );
}
