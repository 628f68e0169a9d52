import type { ReplicaStatus } from "../../model/api/rollout-responses.ts";
import { escapeLine } from "../text/escape.ts";
import { truncate } from "../text/table.ts";
import type { Rollout } from "./rollout.ts";

const maxVisibleSlots = 20;
const maxVisibleWaits = 3;

/**
 * Renders progress for an interactive terminal: one line per service, followed by one per task. The output never
 * exceeds the terminal height.
 */
export function renderProgress(
  views: readonly Rollout[],
  { width, height }: { readonly width: number; readonly height: number },
): readonly string[] {
  const lines = views.flatMap((view) => {
    const hiddenSlotCount = view.Replicas.length - maxVisibleSlots;
    const slots = view.Replicas.slice(0, maxVisibleSlots).map((slot) => truncate(`  ${formatSlotLine(slot)}`, width));
    return [
      truncate(formatServiceLine(view), width),
      ...slots,
      ...(hiddenSlotCount > 0 ? [`  and ${hiddenSlotCount} more`] : []),
    ];
  });
  if (lines.length <= height) return lines;
  const serviceLines = views.map((view) => truncate(formatServiceLine(view), width));
  return serviceLines.length <= height
    ? serviceLines
    : [...serviceLines.slice(0, height - 1), `and ${serviceLines.length - height + 1} more`];
}

/** Formats the changes between two polls, for non-interactive output that cannot be redrawn. */
export function formatProgressChanges(
  before: readonly Rollout[],
  after: readonly Rollout[],
  format: (view: Rollout) => string | undefined = formatServiceLine,
): readonly string[] {
  const byName = new Map(before.map((view) => [view.name, view]));
  return after.flatMap((view) => {
    const previousView = byName.get(view.name);
    const oldReplicas = new Map(previousView?.Replicas.map((replica) => [replica.Name, replica]));
    const errors = view.Replicas.filter((replica) => isNewError(replica, oldReplicas.get(replica.Name)));
    const pulls = view.Replicas.filter(
      ({ Name, PullProgress }) => PullProgress !== undefined && PullProgress !== oldReplicas.get(Name)?.PullProgress,
    );
    const serviceLine = format(view);
    return [
      ...(serviceLine === undefined || (previousView && format(previousView)) === serviceLine ? [] : [serviceLine]),
      ...errors.map((replica) => escapeLine(`${replica.Name}: ${replica.Error}`)),
      ...pulls.slice(0, maxVisibleSlots).map(({ Name, PullProgress }) => escapeLine(`${Name}: ${PullProgress}`)),
    ];
  });
}

/** The services are monitored together, so the monitor period is shown only once no service is starting any longer. */
export function formatWaits(views: readonly Rollout[]): readonly string[] {
  const unfinished = views.filter(({ Outcome }) => Outcome === "starting" || Outcome === "monitoring");
  const starting = unfinished.filter(({ Done, Desired }) => Done < Desired);
  const waits = (starting.length > 0 ? starting : unfinished).flatMap(({ WaitingFor }) => WaitingFor ?? []);
  return [...new Set(waits)].slice(0, maxVisibleWaits).map((wait) => escapeLine(`Waiting for ${wait}`));
}

/** Explains why a service has not converged, for the timeout error. */
export function describeUnconvergedService(view: Rollout): string {
  const pendingSlots = view.Replicas.filter((slot) => !slot.IsDone).map((slot) => `  ${formatSlotLine(slot)}`);
  return [escapeLine(`${view.name}: ${formatCounts(view, " of ")}`), ...pendingSlots].join("\n");
}

export function formatServiceLine(view: Rollout): string {
  const note = view.Note === undefined ? "" : ` (${view.Note.Text})`;
  return escapeLine(`${view.name}: ${formatCounts(view, "/")}${note}`);
}

function formatCounts({ Done, Desired, Goal }: Rollout, separator: string): string {
  if (Goal === "stopped" && Done > 0) return `stopping, ${Done} ${Done === 1 ? "task" : "tasks"} left`;
  return Goal === "stopped" || Goal === "scheduled" ? Goal : `${Done}${separator}${Desired} ${Goal}`;
}

function formatSlotLine(replica: ReplicaStatus): string {
  const error = replica.Error === undefined || replica.IsDone ? "" : `: ${replica.Error}`;
  const progress = replica.PullProgress === undefined ? "" : ` (${replica.PullProgress})`;
  return escapeLine(`${replica.Name} ${replica.State}${progress}${error}`);
}

function isNewError(replica: ReplicaStatus, before: ReplicaStatus | undefined): boolean {
  return replica.Error !== undefined && (replica.ErrorID ?? replica.Error) !== (before?.ErrorID ?? before?.Error);
}
