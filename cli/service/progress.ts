import { ellipsis } from "../text/table.ts";
import { visibleLine } from "../text/visible.ts";
import type { Convergence, SlotView } from "./convergence.ts";

const slotsShownMax = 20;

/**
 * Renders progress for an interactive terminal: one line per service, followed by one per task. The output never
 * exceeds the terminal height.
 */
export function picture(
  views: readonly Convergence[],
  { width, height }: { readonly width: number; readonly height: number },
): readonly string[] {
  const lines = views.flatMap((view) => {
    const hidden = view.slots.length - slotsShownMax;
    const slots = view.slots.slice(0, slotsShownMax).map((slot) => ellipsis(`  ${slotLine(slot)}`, width));
    return [ellipsis(headLine(view), width), ...slots, ...(hidden > 0 ? [`  and ${hidden} more`] : [])];
  });
  if (lines.length <= height) return lines;
  const heads = views.map((view) => ellipsis(headLine(view), width));
  return heads.length <= height ? heads : [...heads.slice(0, height - 1), `and ${heads.length - height + 1} more`];
}

/** Formats the changes between two polls, for non-interactive output that cannot be redrawn. */
export function news(before: readonly Convergence[], after: readonly Convergence[]): readonly string[] {
  const byName = new Map(before.map((view) => [view.name, view]));
  return after.flatMap((view) => {
    const old = byName.get(view.name);
    const oldErrors = new Set(old?.slots.map((slot) => withoutCountdown(errorLine(slot))));
    const errors = view.slots
      .map(errorLine)
      .filter((line) => line !== undefined && !oldErrors.has(withoutCountdown(line)));
    const oldProgress = new Map(old?.slots.map((slot) => [slot.name, slot.pullProgress]));
    const pulls = view.slots.filter(({ name, pullProgress }) => pullProgress && pullProgress !== oldProgress.get(name));
    const head = headLine(view);
    return [
      ...(old !== undefined && headLine(old) === head ? [] : [head]),
      ...errors.filter((line) => line !== undefined),
      ...pulls.slice(0, slotsShownMax).map((slot) => visibleLine(`${slot.name}: ${slot.pullProgress}`)),
    ];
  });
}

/** Explains why a service has not converged, for the timeout error. */
export function complaint(view: Convergence): string {
  const waiting = view.slots.filter((slot) => !slot.isRunning).map((slot) => `  ${slotLine(slot)}`);
  return [visibleLine(`${view.name}: ${view.running} of ${view.wanted} ${view.aim}`), ...waiting].join("\n");
}

function headLine(view: Convergence): string {
  const note = view.note === "" ? "" : ` (${view.note})`;
  return visibleLine(`${view.name}: ${view.running}/${view.wanted} ${view.aim}${note}`);
}

function slotLine(slot: SlotView): string {
  const error = slot.error === "" || slot.isRunning ? "" : `: ${slot.error}`;
  const progress = slot.pullProgress === undefined ? "" : ` (${slot.pullProgress})`;
  return visibleLine(`${slot.name} ${slot.state}${progress}${error}`);
}

/**
 * Strips the countdown, so that "restarting in 9s, attempt 2: …" is not printed after "restarting in 10s, attempt 2:
 * …". The API reports the countdown only as part of the error text.
 */
function withoutCountdown(line: string | undefined): string | undefined {
  return line?.replace(/ (?:\d+[dhms])+,/, ",");
}

function errorLine(slot: SlotView): string | undefined {
  return slot.error === "" ? undefined : visibleLine(`${slot.name}: ${slot.error}`);
}
