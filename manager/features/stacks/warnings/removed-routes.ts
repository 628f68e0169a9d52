import { flatMapPausably, type Pausable } from "../../../../base/pausable.ts";
import { listRemovedSettings, listSettings } from "../../../../model/stack/removed-settings.ts";
import { summarize } from "./summarize.ts";
import type { Transition } from "./transition.ts";

/** A service can have 3,200 URLs, which would bury the other warnings. */
const namedRoutesMax = 20;

/** Names the routes that the stack loses. Taking a site offline can be an emergency fix, so it needs no confirmation. */
export function* listRemovedRoutes({ services, changed }: Transition): Pausable<readonly string[]> {
  const removals = yield* flatMapPausably(changed, ({ name, before, after }) =>
    before === undefined ? [] : [{ name, removed: listRemovedSettings(before.spec.Labels, after?.spec.Labels ?? {}) }],
  );
  // Another service can take over a URL. A stack can have a million URLs, so only the removed URLs are collected.
  const unserved = new Set<string>();
  for (const { removed } of removals) {
    for (const setting of removed.filter(isRoute)) unserved.add(setting);
    yield;
  }
  for (const { spec } of unserved.size === 0 ? [] : services.flatMap(({ after }) => after ?? [])) {
    for (const setting of listSettings(spec.Labels)) unserved.delete(setting);
    yield;
  }
  return yield* flatMapPausably(removals, ({ name, removed }) =>
    summarize(
      removed.filter((setting) => unserved.has(setting)),
      namedRoutesMax,
      (count) => `${count} more routes`,
    ).map((setting) => `Removing ${setting} from service ${name}`),
  );
}

function isRoute(setting: string): boolean {
  return setting.startsWith("route ");
}
