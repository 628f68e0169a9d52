import { escapeLine } from "../text/escape.ts";
import { truncate } from "../text/table.ts";
import type { Convergence, ReplicaStatus } from "./convergence.ts";

const maxVisibleSlots = 20;

/**
 * Renders progress for an interactive terminal: one line per service, followed by one per task. The output never
 * exceeds the terminal height.
 */
export function renderProgress(
  views: readonly Convergence[],
  { width, height }: { readonly width: number; readonly height: number },
): readonly string[] {
  const lines = views.flatMap((view) => {
    const hiddenSlotCount = view.slots.length - maxVisibleSlots;
    const slots = view.slots.slice(0, maxVisibleSlots).map((slot) => truncate(`  ${formatSlotLine(slot)}`, width));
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
  before: readonly Convergence[],
  after: readonly Convergence[],
  format: (view: Convergence) => string | undefined = formatServiceLine,
): readonly string[] {
  const byName = new Map(before.map((view) => [view.name, view]));
  return after.flatMap((view) => {
    const previousView = byName.get(view.name);
    const oldErrors = new Set(previousView?.slots.map((slot) => withoutCountdown(formatSlotError(slot))));
    const errors = view.slots
      .map(formatSlotError)
      .filter((line) => line !== undefined && !oldErrors.has(withoutCountdown(line)));
    const oldProgress = new Map(previousView?.slots.map((slot) => [slot.name, slot.pullProgress]));
    const slotsWithNewPullProgress = view.slots.filter(
      ({ name, pullProgress }) => pullProgress && pullProgress !== oldProgress.get(name),
    );
    const serviceLine = format(view);
    return [
      ...(serviceLine === undefined || (previousView && format(previousView)) === serviceLine ? [] : [serviceLine]),
      ...errors.filter((line) => line !== undefined),
      ...slotsWithNewPullProgress
        .slice(0, maxVisibleSlots)
        .map((slot) => escapeLine(`${slot.name}: ${slot.pullProgress}`)),
    ];
  });
}

/** Explains why a service has not converged, for the timeout error. */
export function describeUnconvergedService(view: Convergence): string {
  const pendingSlots = view.slots.filter((slot) => !slot.isRunning).map((slot) => `  ${formatSlotLine(slot)}`);
  return [escapeLine(`${view.name}: ${formatCounts(view, " of ")}`), ...pendingSlots].join("\n");
}

export function formatServiceLine(view: Convergence): string {
  const note = view.note === "" ? "" : ` (${view.note})`;
  return escapeLine(`${view.name}: ${formatCounts(view, "/")}${note}`);
}

function formatCounts({ running, desired, targetState }: Convergence, separator: string): string {
  if (targetState === "stopped" && running > 0) return `stopping, ${running} ${running === 1 ? "task" : "tasks"} left`;
  if (targetState === "stopped" || targetState === "scheduled") return targetState;
  return `${running}${separator}${desired} ${targetState}`;
}

function formatSlotLine(slot: ReplicaStatus): string {
  const error = slot.error === "" || slot.isRunning ? "" : `: ${slot.error}`;
  const progress = slot.pullProgress === undefined ? "" : ` (${slot.pullProgress})`;
  return escapeLine(`${slot.name} ${slot.state}${progress}${error}`);
}

/**
 * Strips a countdown, or the duration of an outage, from a status line. Otherwise, "restarting in 10s, attempt 2: …" and "restarting in 9s, attempt
 * 2: …" would be printed as separate changes. The text must be parsed because the API has no separate field for the
 * countdown.
 */
function withoutCountdown(line: string | undefined): string | undefined {
  return line?.replace(/ (?:\d+[dhms])+(?=[,;])/, "");
}

function formatSlotError(slot: ReplicaStatus): string | undefined {
  return slot.error === "" ? undefined : escapeLine(`${slot.name}: ${slot.error}`);
}
