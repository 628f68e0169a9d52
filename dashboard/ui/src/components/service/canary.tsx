import type { ReactNode } from "react";
import { Link } from "wouter";
import { formatDuration } from "../../../../../client/text/duration.ts";
import type { LiveService } from "../../../../../model/api/live.ts";
import type { Service, Task } from "../../../../../model/api/responses.ts";
import type { AccessLogLine } from "../../../../../model/api/route-responses.ts";
import { type Canary, parseCanary } from "../../../../../model/release/canary.ts";
import type { HoldPhase } from "../../../../../model/release/hold.ts";
import type { ServiceSpec } from "../../../../../model/service/spec.ts";
import { describeChanges } from "../../../../../model/service/spec-change.ts";
import type { ServiceRow } from "../../data/derive.ts";
import { useFetch } from "../../data/use-fetch.ts";
import { usePolling } from "../../data/use-polling.ts";
import { Badge, RelativeTime, type Tone } from "../common.tsx";
import { formatPercent, pluralize, shortenDigests } from "../format.ts";
import { isActive, useServiceTasks } from "../task/task-list.ts";
import { Card } from "../ui/layout.tsx";
import { PromoteAction } from "./promote.tsx";
import { RollBack } from "./roll-back.tsx";
import "./canary.css";

const phases: Partial<Record<HoldPhase, readonly [Tone, string]>> = {
  canary_starting: ["busy", "starting"],
  canary_observing: ["busy", "under observation"],
  canary_ready: ["good", "ready to promote"],
  canary_failed: ["bad", "failed"],
};

export function isCanaryHeld({ update }: LiveService): boolean {
  return update?.hold?.startsWith("canary_") === true;
}

/**
 * Compares the replicas with the canary tasks while an update waits for promotion. Offers actions to promote or roll
 * back the update.
 */
export function CanaryPanel({ row, isNamed }: { readonly row: ServiceRow; readonly isNamed?: boolean }): ReactNode {
  const { service } = row;
  const { id, update, updatedAt } = service;
  const { data: details, error } = useFetch<Service>(`/services/${id}`, updatedAt);
  const { data: tasks = [] } = useServiceTasks(row);
  if (update?.hold === undefined) return undefined;
  const [tone, label] = phases[update.hold] ?? ["busy", update.hold];
  const canary = details && parseCanary(details.Spec.Labels);
  const description = (
    <>
      <Badge tone={tone}>{label}</Badge> {describePhase(update.hold, canary)} Started <RelativeTime at={update.at} />{" "}
      ago.
    </>
  );
  const actions = (
    <>
      <PromoteAction service={service} variant="primary" />
      <RollBack service={service} />
    </>
  );
  const title = canary?.receivesTraffic === false ? "Blue-green update" : "Canary update";
  return (
    <Card
      title={isNamed === true ? `${title} of ${service.name}` : title}
      className={tone === "bad" ? "canary is-failed" : "canary"}
      description={description}
      actions={actions}
    >
      {error !== "" && <p className="error">{error}</p>}
      {details?.PreviousSpec !== undefined && (
        <Comparison service={service} before={details.PreviousSpec} after={details.Spec} tasks={tasks} />
      )}
    </Card>
  );
}

function describePhase(phase: HoldPhase, canary: Canary | undefined): string {
  if (phase === "canary_failed") return "The canary tasks are stopped, and the current tasks keep running.";
  if (phase === "canary_starting") return "Not all canary tasks are running yet.";
  if (phase === "canary_observing" && canary?.promoteAfterMs !== undefined)
    return `The update is promoted once the canary tasks have been healthy for ${formatDuration(canary.promoteAfterMs * 1e6)}.`;
  return "The current tasks keep running until the update is promoted.";
}

interface ComparisonProps {
  readonly service: LiveService;
  readonly before: ServiceSpec;
  readonly after: ServiceSpec;
  readonly tasks: readonly Task[];
}

function Comparison(props: ComparisonProps): ReactNode {
  return props.service.hasRoutes ? <RoutedComparison {...props} /> : <Versions {...props} />;
}

const sampleSize = 1_000;
const pollIntervalMs = 5_000;

function RoutedComparison(props: ComparisonProps): ReactNode {
  const { id, update } = props.service;
  const query = `tail=${sampleSize}&since=${((update?.at ?? 0) / 1_000).toFixed(3)}`;
  const { data, error } = usePolling(`/skein/v1/services/${id}/access-log?${query}`, "", pollIntervalMs);
  const warning = [error, ...(data?.Warnings ?? [])].filter(Boolean).join(". ");
  const requests = data?.Entries;
  return (
    <>
      <Versions {...props} requests={requests} />
      {warning !== "" && <p className="said error warning">The request counts are incomplete: {warning}</p>}
    </>
  );
}

function Versions(props: ComparisonProps & { readonly requests?: readonly AccessLogLine[] | undefined }): ReactNode {
  const { service, before, after, tasks, requests } = props;
  const { data: history = [] } = useFetch(`/skein/v1/services/${service.id}/history`, service.revision);
  // Scaling the service during a canary update adds revisions, so several revisions can have the same task template.
  // Use the newest match.
  const findRevision = ({ TaskTemplate }: ServiceSpec): number | undefined =>
    history.find(({ Spec }) => JSON.stringify(Spec.TaskTemplate) === JSON.stringify(TaskTemplate))?.Revision;
  const comparedVersions = [
    { title: "Current", spec: before, members: tasks.filter(({ Role }) => Role === undefined) },
    { title: "New", spec: after, members: tasks.filter(({ Role }) => Role === "canary") },
  ];
  return (
    <>
      <div className="canary-versions">
        {comparedVersions.map(({ title, spec, members }) => (
          <Version key={title} {...{ title, spec, requests }} tasks={members} revision={findRevision(spec)} />
        ))}
      </div>
      <p className="soft said">Changes: {shortenDigests(describeChanges(before, after).join(", "))}</p>
    </>
  );
}

interface VersionProps {
  readonly title: string;
  readonly revision: number | undefined;
  readonly spec: ServiceSpec;
  readonly tasks: readonly Task[];
  readonly requests: readonly AccessLogLine[] | undefined;
}

function Version({ title, revision, spec, tasks, requests }: VersionProps): ReactNode {
  const running = tasks.filter((task) => isActive(task) && task.Status.State === "running");
  const newest = tasks.toSorted((left, right) => Date.parse(right.CreatedAt) - Date.parse(left.CreatedAt));
  const logTask = running[0] ?? newest[0];
  return (
    <section aria-label={`${title} revision`}>
      <h3>
        {title} revision {revision}
      </h3>
      <code>{shortenDigests(spec.TaskTemplate.ContainerSpec.Image)}</code>
      <span>
        {pluralize(running.length, "task")} running
        {logTask !== undefined && (
          <>
            {" · "}
            <Link href={`/tasks/${logTask.ID}/logs`}>View a task's logs</Link>
          </>
        )}
      </span>
      {requests !== undefined && <Traffic requests={requests} tasks={tasks} />}
    </section>
  );
}

function Traffic({
  requests,
  tasks,
}: {
  readonly requests: readonly AccessLogLine[];
  readonly tasks: readonly Task[];
}): ReactNode {
  const taskIds = new Set<string | undefined>(tasks.map(({ ID }) => ID));
  const servedRequests = requests.filter(({ TaskID }) => taskIds.has(TaskID));
  if (servedRequests.length === 0) return <span className="soft">No recent requests</span>;
  const errors = servedRequests.filter(({ Status }) => Status >= 500).length;
  const latencyMs = servedRequests.reduce((sum, { DurationMs }) => sum + DurationMs, 0) / servedRequests.length;
  return (
    <span>
      {servedRequests.length} of the last {pluralize(requests.length, "request")} · {Math.round(latencyMs)} ms on
      average · <Badge tone={errors === 0 ? "good" : "bad"}>{formatPercent(errors / servedRequests.length)} 5xx</Badge>
    </span>
  );
}
