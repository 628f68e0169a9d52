import { Undo2 } from "lucide-react";
import { type ReactNode, useState } from "react";
import { Link } from "wouter";
import { describeMessage } from "../../../../client/stack/revisions.ts";
import type { StackRevisionDetails } from "../../../../model/stack/api.ts";
import { LazyBoundary } from "../components/boundary.tsx";
import { CommandLine, DetailList, LoadingOrError, NotFound } from "../components/common.tsx";
import { formatDateTime, formatTimeSpan, shortenDigests, stripStackPrefix } from "../components/format.ts";
import { Problems } from "../components/problem/problems.tsx";
import { ServiceTable } from "../components/service/service-table.tsx";
import { EditStackButton } from "../components/stack/edit-button.tsx";
import { RevisionOutcome } from "../components/stack/outcome.tsx";
import { LinkedOutcome, ServiceUpdates, TakeoverProgress } from "../components/stack/progress.tsx";
import { describeAction, getRevisionPath, isRestorable, RevisionBadges } from "../components/stack/revision-text.tsx";
import { useRevision, useRevisions } from "../components/stack/use-revisions.ts";
import { Card, PageHeader } from "../components/ui/layout.tsx";
import { formatCommand, RequestErrors } from "../components/volume/shared.tsx";
import { RevisionDiff, RollbackDialog } from "../compose/lazy.ts";
import { getServiceRows } from "../data/derive.ts";
import { useCluster } from "../data/live.ts";
import { getServicePath, getStackPath } from "../data/navigation.ts";
import { usePermission } from "../data/permission.ts";

/** One revision of a stack, with its live result, its changes, its images and its log. A deploy or rollback opens it. */
export function StackRevisionPage({ stack, number }: { readonly stack: string; readonly number: number }): ReactNode {
  const { data: history, error: historyError } = useRevisions(stack);
  const { data: revision, error, isNotFound } = useRevision(stack, number);
  const rows = getServiceRows(useCluster()).filter(({ service }) => service.stack === stack);
  const [isRollingBack, setRollingBack] = useState(false);
  const mayDeploy = usePermission("deploy", stack);
  if (isNotFound === true || !Number.isInteger(number)) return <NotFound kind="revision" />;
  if (revision === undefined || history === undefined) return <LoadingOrError error={error || historyError} />;
  const [latest, { RolledBackBy }] = [history.at(-1), revision];
  const isCurrent = (latest?.Number ?? 0) <= (RolledBackBy ?? number);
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
        <Link href={getStackPath(stack)} className="button">
          View stack
        </Link>
        <EditStackButton stack={stack} revision={number} />
        {mayDeploy && isRestorable({ revision, history }) && (
          <button type="button" onClick={() => setRollingBack(true)}>
            <Undo2 /> Roll back to this revision
          </button>
        )}
      </PageHeader>
      <div className="storage-page">
        <RequestErrors errors={[error]} />
        {revision.Kind !== "import" && <RevisionOutcome stack={stack} revision={revision} latest={latest} />}
        {RolledBackBy !== undefined && <LinkedOutcome stack={stack} number={RolledBackBy} latest={latest} />}
        {isCurrent && mayDeploy && <TakeoverProgress stack={stack} />}
        {isCurrent && <Problems about={rows.map(({ service }) => service.id)} />}
        {isCurrent && <ServiceUpdates rows={rows} />}
        {isCurrent && rows.length > 0 && <ServiceTable rows={rows} isOneStack />}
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
  // The nodes keep a task's log for longer than the managers keep the task.
  const failed = Services.find(({ Name }) => Name === Failure?.Service);
  const taskLink = failed?.ID && (
    <Link
      className="button"
      href={`${getServicePath({ id: failed.ID, name: failed.Name })}/logs?${getLogQuery(Failure)}`}
    >
      {Failure?.TaskID === undefined ? `View the log of ${failed.Name}` : "View the failed task's log"}
    </Link>
  );
  return (
    <Card title="Log" actions={taskLink}>
      <pre className="spec">{lines.join("\n")}</pre>
    </Card>
  );
}

function getLogQuery(failure: StackRevisionDetails["Failure"]): string {
  return new URLSearchParams({ removed: "1", ...(failure?.TaskID && { task: failure.TaskID }) }).toString();
}
