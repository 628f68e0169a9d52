import { imageLabel } from "../../../../model/service/compose-origin.ts";
import { findOrigin, hasSucceeded, listDeploys } from "../history.ts";
import type { Transition } from "./transition.ts";

/**
 * Names the unlisted services that the previous file still had. After a rename, such a service keeps running the old
 * code. A service that left the file earlier, or that a user has created, is not reported by every deploy.
 */
export function listLeftServices(
  { stack, before, services }: Transition,
  unlisted: readonly string[],
): readonly string[] {
  if (unlisted.length === 0) return [];
  const deploys = listDeploys(before, stack);
  const index = deploys.findLastIndex(hasSucceeded);
  const files = deploys.slice(Math.max(0, index)).flatMap((deploy) => findOrigin(deploy, deploys) ?? []);
  // Without a history, the previous file is that of `docker stack deploy`.
  const previous = new Set(
    files.length > 0
      ? files.flatMap(({ plan }) => plan.services.map(({ name }) => name))
      : services.flatMap(({ name, after }) => (after?.spec.Labels[imageLabel] === undefined ? [] : [name])),
  );
  return unlisted
    .filter((name) => previous.has(name))
    .map((name) => `service ${name} is no longer in the file, and keeps running: to remove it, deploy with --prune`);
}
