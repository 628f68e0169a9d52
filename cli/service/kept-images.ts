import type { Context } from "../command.ts";
import { escapeLine } from "../text/escape.ts";
import type { Convergence, WaitTarget } from "./convergence.ts";

/**
 * Warns about services that kept their previous image. Returns exit code 1 if any service did, so that a CI pipeline
 * does not report a successful release.
 */
export function reportKeptImages({ terminal }: Context, targets: readonly WaitTarget[]): number {
  const images = [...new Set(targets.flatMap(({ keptImage }) => keptImage ?? []))];
  for (const image of images) terminal.warn(`image not updated, still running ${escapeLine(image)}\n`);
  return images.length === 0 ? 0 : 1;
}

/**
 * Warns about tasks that use a cached image because their pull failed. Prints each distinct warning once. The warnings
 * go to stderr, so `--quiet` does not hide them.
 */
export function warnAboutCachedImages({ terminal }: Context, views: readonly Convergence[]): void {
  const slots = views.flatMap((view) => view.slots).filter((slot) => slot.imageWarning !== undefined);
  for (const [warning, affected] of Map.groupBy(slots, (slot) => slot.imageWarning)) {
    const more = affected.length > 1 ? ` and ${affected.length - 1} more` : "";
    terminal.warn(`${escapeLine(`warning: ${affected[0]?.name}${more}: ${warning}`)}\n`);
  }
}
