import type { ReactNode } from "react";
import type { Task } from "../../../../../model/api/responses.ts";
import { usePolling } from "../../data/use-polling.ts";
import { Badge, getTaskTone, type Tone } from "../common.tsx";
import { formatDateTime } from "../format.ts";
import "./task-events.css";

/** The relevant fields of `docker inspect`. */
interface Container {
  readonly Created: string;
  readonly State: {
    readonly StartedAt: string;
    readonly FinishedAt: string;
    readonly ExitCode: number;
    readonly OOMKilled: boolean;
    readonly Health?: {
      readonly Log: readonly { readonly End: string; readonly ExitCode: number; readonly Output: string }[] | null;
    };
  };
}

interface TimelineEvent {
  readonly at: string;
  readonly tone: Tone;
  readonly title: string;
  readonly detail?: string | undefined;
}

/**
 * Shows a task's timeline, newest first. The timeline is derived from the task and its container instead of engine
 * events. An engine keeps only its last 256 events, and health check events quickly push out all other events.
 */
export function TaskEvents({ task }: { readonly task: Task }): ReactNode {
  const container = task.Status.ContainerStatus?.ContainerID;
  return container ? <ContainerTimeline task={task} id={container} /> : <Timeline events={getTaskEvents(task)} />;
}

function ContainerTimeline({ task, id }: { readonly task: Task; readonly id: string }): ReactNode {
  const { data, error } = usePolling<Container>(`/containers/${id}/json`, task.Status.State);
  return (
    <>
      <Timeline events={[...getTaskEvents(task), ...(data === undefined ? [] : getContainerEvents(data))]} />
      {error !== "" && <p className="soft">Failed to load container events: {error}</p>}
    </>
  );
}

function Timeline({ events }: { readonly events: readonly TimelineEvent[] }): ReactNode {
  // Skip timestamps in the year 1, which the Docker Engine reports for events that have not happened.
  const sortedEvents = events
    .filter(({ at }) => Date.parse(at) > 0)
    .sort((left, right) => Date.parse(right.at) - Date.parse(left.at));
  return (
    <ol className="timeline" aria-label="Events">
      {sortedEvents.map(({ at, tone, title, detail }) => (
        <li key={`${at} ${title}`}>
          <time className="soft" dateTime={at}>
            {formatDateTime(at)}
          </time>
          <Badge tone={tone}>{title}</Badge>
          <span className={tone === "bad" ? "failure" : "said"}>{detail}</span>
        </li>
      ))}
    </ol>
  );
}

function getTaskEvents({ CreatedAt, Status: { Timestamp, State, Err } }: Task): readonly TimelineEvent[] {
  return [
    {
      at: Timestamp,
      tone: getTaskTone({ state: State, isAway: State === "shutdown" }),
      title: `Task ${State}`,
      detail: Err,
    },
    { at: CreatedAt, tone: "off", title: "Task created" },
  ];
}

function getContainerEvents({ Created, State }: Container): readonly TimelineEvent[] {
  const checks = (State.Health?.Log ?? []).map(
    ({ End, ExitCode, Output }): TimelineEvent => ({
      at: End,
      tone: ExitCode === 0 ? "good" : "bad",
      title: ExitCode === 0 ? "Health check passed" : "Health check failed",
      detail: Output?.trim(),
    }),
  );
  const detail = `exit code ${State.ExitCode}${State.OOMKilled ? ", out of memory" : ""}`;
  return [
    { at: State.FinishedAt, tone: State.ExitCode === 0 ? "off" : "bad", title: "Container exited", detail },
    ...checks,
    { at: State.StartedAt, tone: "off", title: "Container started" },
    { at: Created, tone: "off", title: "Container created" },
  ];
}
