import { type Loss, toLossName } from "../../../model/cluster/loss.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { hasReadinessSignal } from "../../../model/labels/checks.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import type { ServiceTransition, Transition } from "./transition.ts";

/** Lists the settings that a deploy drops if an override file is forgotten. `service update` names each setting that it removes. */
export function listRemovedSafeguards(transition: Transition): readonly Loss[] {
  return [...transition.changed.flatMap(listRemovedChecks), ...listLastRoutes(transition)];
}

const safeguards: readonly { key: string; effect: string; isSet: (spec: ServiceSpec) => boolean }[] = [
  {
    key: "release",
    effect: "release command, so new code starts without its migrations",
    isSet: ({ Labels }) => "skein.release.command" in Labels,
  },
  {
    key: "primary",
    effect: "primary check, so every replica gets the primary's traffic",
    isSet: (spec) => getServiceSettings(spec).checks.primary !== undefined,
  },
  {
    key: "ready",
    effect: "ready check, so an update no longer waits for a new task to be ready",
    isSet: (spec) => getServiceSettings(spec).checks.ready !== undefined,
  },
];

function listRemovedChecks({ name, before, after }: ServiceTransition): readonly Loss[] {
  if (before === undefined || after === undefined) return [];
  return safeguards
    .filter(({ isSet }) => isSet(before.spec) && !isSet(after.spec))
    .filter(({ key }) => key !== "ready" || !hasReadinessSignal(after.spec))
    .map(({ key, effect }) => ({
      Kind: "setting",
      Name: toLossName("setting", `${name}+${key}`),
      Service: name,
      Message: `service ${name} loses its ${effect}: to prevent that, restore the setting (x-skein.${key})`,
    }));
}

/** Renaming or removing a route is routine, unless the stack keeps running without any route. */
function listLastRoutes({ after: view, changed }: Transition): readonly Loss[] {
  const hasRoutes = (spec: ServiceSpec): boolean => getServiceSettings(spec).routes.length > 0;
  const closed = changed.flatMap(({ before, after }) =>
    before !== undefined && after !== undefined && hasRoutes(before.spec) && !hasRoutes(after.spec) ? after.spec : [],
  );
  const stack = closed[0]?.Labels[stackLabel];
  if (stack === undefined) return [];
  const services = view.find("service", "stack", stack).filter(({ removedAt }) => removedAt === undefined);
  if (services.some((service) => hasRoutes(getRequestedService(service).spec))) return [];
  return closed.map(({ Name }) => ({
    Kind: "setting",
    Name: toLossName("setting", `${Name}+http`),
    Service: Name,
    Message: `service ${Name} loses its routes, and stack ${stack} has no other route, so the site goes offline: to prevent that, restore the setting (x-skein.http)`,
  }));
}
