import type { Instant } from "../../../base/clock.ts";
import type { Caller } from "../../../model/cluster/access.ts";
import { containerNameLabel } from "../../../model/labels/stack.ts";
import { listRevisions } from "../../../model/service/revision.ts";
import type { RestrictedName, Service } from "../../../model/service/service.ts";
import { isSame } from "../../../model/service/spec-equality.ts";
import type { Draft } from "../../store/draft.ts";
import { getNetworks } from "../../store/index.ts";

type NetworkName = Omit<RestrictedName, "since">;

/** Stores `Service.restrictedNames` after a user who is limited to some stacks has created or updated a service. */
export function recordSharedNames(
  draft: Draft,
  { id, caller }: { readonly id?: string | undefined; readonly caller?: Caller },
  now: Instant,
): void {
  const service = id === undefined ? undefined : draft.get("service", id);
  if (service === undefined || caller?.stacks === undefined) return;
  const before = draft.before("service", service.id);
  if (before !== service) recordRestrictedNames(draft, service, before, now);
}

function recordRestrictedNames(draft: Draft, service: Service, before: Service | undefined, now: Instant): void {
  const known = before === undefined ? [] : listNames(before);
  const restrictedNames = listNames(service).flatMap((entry): readonly RestrictedName[] => {
    const isEntry = ({ network, name }: NetworkName): boolean => network === entry.network && name === entry.name;
    return known.some(isEntry) ? (before?.restrictedNames?.filter(isEntry) ?? []) : [{ ...entry, since: now }];
  });
  if (!isSame(restrictedNames, service.restrictedNames ?? [])) draft.put("service", { ...service, restrictedNames });
}

/** Includes the names of older revisions, because a rollback restores them. */
export function listNames(service: Service): readonly NetworkName[] {
  const names = listRevisions(service).flatMap(({ spec }) => {
    const { Hostname = "" } = spec.TaskTemplate.ContainerSpec;
    return getNetworks({ spec }).flatMap(({ Target, Aliases = [] }) =>
      [...Aliases, Hostname, spec.Labels[containerNameLabel] ?? ""]
        .filter((name) => name !== "")
        .map((name) => ({ network: Target, name })),
    );
  });
  return [...new Map(names.map((entry) => [`${entry.network}/${entry.name}`, entry])).values()];
}
