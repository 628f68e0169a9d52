import { accessKeys, getRouteLabel, parseStoredRoutes } from "../../../../model/http/route.ts";
import { getNodeVolumeSources } from "../../../../model/labels/volume-affinity.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";
import { listRemovedSettings, listSettings } from "../../../../model/stack/removed-settings.ts";
import type { Transition } from "./transition.ts";

/** Names the routes, access restrictions, backups, standby copies and release commands that the stack loses. */
export function listLostSettings({ services, changed }: Transition): readonly string[] {
  const kept = new Set(
    services.flatMap(({ after }) =>
      after === undefined
        ? []
        : listSettings(after.spec.Labels).flatMap((setting) => listSubjects(after.spec, setting)),
    ),
  );
  return changed.flatMap(({ name, before, after }) => {
    if (before === undefined) return [];
    const lost = listRemovedSettings(before.spec.Labels, after?.spec.Labels ?? {}).filter((setting) => {
      if (!/^(route |backups|standby)/.test(setting)) return after !== undefined;
      const subjects = listSubjects(before.spec, setting);
      return subjects.length === 0 || subjects.some((subject) => !kept.has(subject));
    });
    return [...lost, ...(after === undefined ? [] : listLostRestrictions(before.spec, after.spec))].map(
      (setting) => `Removing ${setting} from service ${name}`,
    );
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
