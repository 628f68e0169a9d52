import type { ReactNode } from "react";
import { Link } from "wouter";
import type { LiveService } from "../../../../../../model/api/live.ts";
import type { Task } from "../../../../../../model/api/responses.ts";
import { type SwarmEvent, useEvents } from "../../../data/events.ts";
import { type Cluster, useCluster } from "../../../data/live.ts";
import { convertEvent } from "../../activity/entries.ts";
import { RelativeTime, type Tone } from "../../common.tsx";
import { getTaskName } from "../../task/task-list.ts";
import { Card } from "../../ui/layout.tsx";

const maxVisibleEvents = 8;

interface RecentEvent {
  readonly key: string;
  readonly at: number;
  readonly tone: Tone;
  readonly title: string;
  readonly details: string;
}

/** Lists the service's events, and adds the latest state change of each task, because tasks emit no cluster events. */
export function RecentEvents({
  service,
  tasks,
}: {
  readonly service: LiveService;
  readonly tasks: readonly Task[];
}): ReactNode {
  const cluster = useCluster();
  const events = [
    ...useEvents(service.id).flatMap((event) => describeServiceEvent(event, service)),
    ...tasks.flatMap((task) => describeTask(cluster, task)),
  ]
    .sort((left, right) => right.at - left.at)
    .slice(0, maxVisibleEvents);
  const href = `/activity?${new URLSearchParams({ object: service.name })}`;
  return (
    <Card title="Recent events" actions={<Link href={href}>Show all activity</Link>}>
      {events.length === 0 && <p className="soft">No recent events.</p>}
      <ol className="recent-events">
        {events.map(({ key, at, tone, title, details }) => (
          <li key={key} data-tone={tone}>
            <span>
              {title} <span className={tone === "bad" ? "failure" : "soft said"}>{details}</span>
            </span>
            <span className="soft">
              <RelativeTime at={at} /> ago
            </span>
          </li>
        ))}
      </ol>
    </Card>
  );
}

const updateStates: Readonly<Record<string, readonly [Tone, string]>> = {
  updating: ["busy", "Update started"],
  completed: ["good", "Update completed"],
  paused: ["busy", "Update paused"],
  canary_ready: ["good", "Canary ready for promotion"],
  rollback_started: ["bad", "Rollback started"],
  rollback_paused: ["bad", "Rollback paused"],
  rollback_completed: ["bad", "Update rolled back"],
};

function describeServiceEvent(event: SwarmEvent, { update }: LiveService): readonly RecentEvent[] {
  const { "updatestate.new": state = "", "updatestate.old": _, ...Attributes } = event.Actor.Attributes;
  const { key, at, user, details } = convertEvent({ ...event, Actor: { ...event.Actor, Attributes } });
  // Skip internal updates, such as the allocation of an address, which are of no interest to users.
  if (event.Action === "update" && user === "" && details === "" && state === "") return [];
  // For compatibility with Docker clients, events report a healthy canary update as paused.
  const isCanaryReady = state === "paused" && update?.hold === "canary_ready" && at >= update.at;
  const [tone, title] = updateStates[isCanaryReady ? "canary_ready" : state] ?? [
    "off",
    event.Action === "create" ? "Service created" : "Service updated",
  ];
  return [{ key, at, tone, title: user === "" ? title : `${title} by ${user}`, details }];
}

const taskStates: Readonly<Record<string, readonly [Tone, string]>> = {
  running: ["good", "started"],
  complete: ["good", "completed"],
  shutdown: ["off", "stopped"],
  failed: ["bad", "failed"],
  rejected: ["bad", "was rejected"],
  orphaned: ["bad", "was orphaned"],
};

function describeTask(cluster: Cluster, task: Task): readonly RecentEvent[] {
  const { State, Timestamp, Err = "" } = task.Status;
  const [tone, verb] = taskStates[State] ?? [];
  if (tone === undefined) return [];
  const node = cluster.tables.node.get(task.NodeID ?? "")?.name;
  const title = `Task ${getTaskName(cluster, task)} ${verb}${node === undefined ? "" : ` on ${node}`}`;
  return [{ key: task.ID, at: Date.parse(Timestamp), tone, title, details: Err }];
}
