import { flatMapPausably, type Pausable } from "../../../../base/pausable.ts";
import { accessKeys, getRouteLabel, parseStoredRoutes } from "../../../../model/http/route.ts";
import { getNodeVolumeSources } from "../../../../model/labels/volume-affinity.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";
import { listRemovedSettings, listSettings } from "../../../../model/stack/removed-settings.ts";
import { summarize } from "./summarize.ts";
import type { Transition } from "./transition.ts";

/** A service can have 3,200 URLs, which would bury the other warnings. */
const namedRoutesMax = 20;

/** Names the routes, access restrictions, backups, standby copies and release commands that the stack loses. */
export function* listLostSettings({ services, changed }: Transition): Pausable<readonly string[]> {
  const losses = yield* flatMapPausably(changed, ({ name, before, after }) =>
    before === undefined
      ? []
      : [{ name, before, after, removed: listRemovedSettings(before.spec.Labels, after?.spec.Labels ?? {}) }],
  );
  // A stack can have a million URLs, so only the subjects of removed settings are collected.
  const unserved = new Set<string>();
  for (const { before, removed } of losses) {
    for (const setting of removed) for (const subject of listSubjects(before.spec, setting)) unserved.add(subject);
    yield;
  }
  for (const { spec } of unserved.size === 0 ? [] : services.flatMap(({ after }) => after ?? [])) {
    for (const setting of listSettings(spec.Labels))
      for (const subject of listSubjects(spec, setting)) unserved.delete(subject);
    yield;
  }
  return yield* flatMapPausably(losses, ({ name, before, after, removed }) => {
    const lost = removed.filter((setting) => {
      if (!/^(route |backups|standby)/.test(setting)) return after !== undefined;
      const subjects = listSubjects(before.spec, setting);
      return subjects.length === 0 || subjects.some((subject) => unserved.has(subject));
    });
    const { routes = [], others = [] } = Object.groupBy(lost, (each) =>
      each.startsWith("route ") ? "routes" : "others",
    );
    return [
      ...summarize(routes, namedRoutesMax, (count) => `${count} more routes`),
      ...others,
      ...(after === undefined ? [] : listLostRestrictions(before.spec, after.spec)),
    ].map((setting) => `Removing ${setting} from service ${name}`);
  });
}

/** Another service can take over a URL, or the protection of a volume, as after a rename. */
function listSubjects({ TaskTemplate }: ServiceSpec, setting: string): readonly string[] {
  if (setting.startsWith("route ")) return [setting];
  return getNodeVolumeSources(TaskTemplate).map((volume) => `${setting} of ${volume}`);
}

/** The check of the routes reports a URL that moves to another route with fewer restrictions. */
function listLostRestrictions({ Labels: old }: ServiceSpec, { Labels }: ServiceSpec): readonly string[] {
  return parseStoredRoutes(Labels).flatMap(({ name }) =>
    accessKeys
      .map((key) => getRouteLabel(name, key))
      .filter((label) => old[label] !== undefined && Labels[label] === undefined)
      .map((label) => `the access restriction ${label}`),
  );
}
