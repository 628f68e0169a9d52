import { type ReactNode, useState } from "react";
import type { LiveService } from "../../../../../model/api/live.ts";
import type { Revision } from "../../../../../model/api/responses.ts";
import { SpecDiff } from "../../compose/lazy.ts";
import { useFetch } from "../../data/use-fetch.ts";
import { LazyBoundary } from "../boundary.tsx";
import { Badge, LoadingOrError } from "../common.tsx";
import { formatDateTime, shortenDigests } from "../format.ts";
import { LogTail } from "../problem/log-tail.tsx";
import { RollBackService } from "./roll-back.tsx";
import "./history.css";

/** Lists the service's revisions, newest first, each with its diff and a rollback button. */
export function History({ service }: { readonly service: LiveService }): ReactNode {
  const { id, revision, update } = service;
  // Also refetch when the update state changes. The revision number is not enough, because it stays the same when an
  // update pauses and is marked as failed, and an automatic rollback restores the earlier number.
  const version = [revision, update?.state, update?.hold, update?.at].join();
  const { data, error } = useFetch(`/skein/v1/services/${id}/history`, version);
  if (data === undefined) return <LoadingOrError error={error} />;
  const revisions = data.toSorted((left, right) => right.Revision - left.Revision);
  return (
    <LazyBoundary>
      <ol className="revisions" aria-label="Revisions">
        {revisions.map((current) => (
          <RevisionItem
            key={current.Revision}
            service={service}
            revision={current}
            before={revisions.find((other) => other.Revision === current.Base)}
          />
        ))}
      </ol>
    </LazyBoundary>
  );
}

interface RevisionItemProps {
  readonly service: LiveService;
  readonly revision: Revision;
  readonly before: Revision | undefined;
}

function RevisionItem({ service, revision, before }: RevisionItemProps): ReactNode {
  const { Revision: number, CreatedAt, Running, Changes, By, Failure, RolledBackTo, Spec } = revision;
  return (
    <li>
      <div className="revision-header">
        <b>Revision {number}</b>
        {Running && <Badge tone={Failure === undefined ? "good" : "off"}>current</Badge>}
        {Failure !== undefined && <Badge tone="bad">failed</Badge>}
        {RolledBackTo !== undefined && <Badge tone="off">rolled back to revision {RolledBackTo}</Badge>}
        <span className="soft">
          <time dateTime={CreatedAt}>{formatDateTime(CreatedAt)}</time>
          {[By, shortenDigests(Changes.join(", "))].map((text) => (text ? ` · ${text}` : "")).join("")}
        </span>
        {!Running && <RollBackService service={service} to={number} hasFailed={Failure !== undefined} />}
      </div>
      {Failure !== undefined && <RevisionFailure failure={Failure} />}
      {before !== undefined && <SpecDiff before={before.Spec} after={Spec} />}
    </li>
  );
}

function RevisionFailure({ failure }: { readonly failure: NonNullable<Revision["Failure"]> }): ReactNode {
  const [showsLog, setShowsLog] = useState(false);
  const { Cause, TaskID } = failure;
  return (
    <>
      <div className="revision-failure">
        <p>{Cause}</p>
        {TaskID !== undefined && (
          <button type="button" className="small" aria-expanded={showsLog} onClick={() => setShowsLog(!showsLog)}>
            {showsLog ? "Hide log" : "Show log"}
          </button>
        )}
      </div>
      {showsLog && TaskID !== undefined && <LogTail task={TaskID} isRequested={true} />}
    </>
  );
}
