import type { ReactNode } from "react";
import type { Task } from "../../../model/api/responses.ts";
import { usePolled } from "../data/polled.ts";
import { Badge, type Tone, toneOf } from "./common.tsx";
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

interface Happening {
  readonly at: string;
  readonly tone: Tone;
  readonly what: string;
  readonly detail?: string | undefined;
}

/**
 * Shows a task's timeline, newest first. It is derived from the task and its container, because an engine keeps only
 * its last 256 events, and health checks quickly displace them.
 */
export function TaskEvents({ task }: { readonly task: Task }): ReactNode {
  const container = task.Status.ContainerStatus?.ContainerID;
  return container ? <WithContainer task={task} id={container} /> : <Timeline happenings={ofTask(task)} />;
}

function WithContainer({ task, id }: { readonly task: Task; readonly id: string }): ReactNode {
  const { answer, error } = usePolled<Container>(`/containers/${id}/json`, task.Status.State);
  return (
    <>
      <Timeline happenings={[...ofTask(task), ...(answer === undefined ? [] : ofContainer(answer))]} />
      {error !== "" && <p className="soft">Failed to load container events: {error}</p>}
    </>
  );
}

function Timeline({ happenings }: { readonly happenings: readonly Happening[] }): ReactNode {
  // Engines report year 1 for events that have not happened.
  const sorted = happenings
    .filter(({ at }) => Date.parse(at) > 0)
    .sort((left, right) => Date.parse(right.at) - Date.parse(left.at));
  return (
    <ol className="timeline" aria-label="Events">
      {sorted.map(({ at, tone, what, detail }) => (
        <li key={`${at} ${what}`}>
          <time className="soft" dateTime={at}>
            {new Date(at).toLocaleString()}
          </time>
          <Badge tone={tone}>{what}</Badge>
          <span className="said">{detail}</span>
        </li>
      ))}
    </ol>
  );
}

function ofTask({ CreatedAt, Status: { Timestamp, State, Err } }: Task): readonly Happening[] {
  return [
    { at: Timestamp, tone: toneOf({ state: State, isAway: State === "shutdown" }), what: `Task ${State}`, detail: Err },
    { at: CreatedAt, tone: "off", what: "Task created" },
  ];
}

function ofContainer({ Created, State }: Container): readonly Happening[] {
  const checks = (State.Health?.Log ?? []).map(
    ({ End, ExitCode, Output }): Happening => ({
      at: End,
      tone: ExitCode === 0 ? "good" : "bad",
      what: ExitCode === 0 ? "Health check passed" : "Health check failed",
      detail: Output?.trim(),
    }),
  );
  const detail = `exit code ${State.ExitCode}${State.OOMKilled ? ", out of memory" : ""}`;
  return [
    { at: State.FinishedAt, tone: State.ExitCode === 0 ? "off" : "bad", what: "Container exited", detail },
    ...checks,
    { at: State.StartedAt, tone: "off", what: "Container started" },
    { at: Created, tone: "off", what: "Container created" },
  ];
}
