import type { Caller } from "../../../model/cluster/access.ts";
import { getStackName } from "../../../model/image/lookup.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import { keepSettings } from "../../../model/service/kept-settings.ts";
import type { Service } from "../../../model/service/service.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { asId } from "../../../model/shared/id.ts";
import { permissionError } from "./errors.ts";
import { isOwnVolume } from "./own-names.ts";
import { listSpecPrivileges } from "./privileges.ts";
import { listReferencedIds, runsSameCode } from "./service-spec.ts";
import type { ClusterViews } from "./visible-view.ts";

/*
 * A deployer may replace an admin's privileged spec, and can then make that update fail at will. The planner's rollback
 * has no caller to authorize. It restores the admin's spec, but keeps some settings of the deployer (see `keepSettings`).
 */

/** Throws if the automatic rollback of this change would run the caller's commands or files with an admin's settings. */
export function authorizeRollbackTarget(
  caller: Caller,
  { before, after }: { readonly before: Service; readonly after: Service },
  rows: ClusterViews,
): void {
  const target = findRestrictedTarget(caller, after, rows);
  if (target === undefined) return;
  const { spec } = getRequestedService(after);
  // The change may also have edited the target (see `applyBackupLabelEdit`), so only the earlier specs are trusted.
  const { spec: replaced, previousSpec: earlier = replaced } = getRequestedService(before);
  // The new volumes are kept only if a task has run with them, which is not known yet.
  for (const keepsData of [false, true]) {
    const restore = (to: ServiceSpec, requested: ServiceSpec): ServiceSpec => {
      const data = keepsData ? requested : undefined;
      const current = { requested, data, working: [to], requestedSecrets: [], images: [], sharers: [] };
      return keepSettings(rows.all, to, current).spec;
    };
    const restored = restore(target, spec);
    const trusted = [replaced, earlier, restore(earlier, replaced)];
    const isAuthorized = trusted.some((known) => runsSameCode(known, restored, rows.all));
    if (isAuthorized || !hasFurtherSettings(caller, restored, spec, rows)) continue;
    throw permissionError(
      caller,
      `permission to change the volumes, files or backup commands of service ${spec.Name} while a rollback could restore an admin's settings: deploy without these changes first, and add them once that update has completed`,
    );
  }
}

/** Throws if an automatic rollback would mount the caller's replacement of this secret or config with an admin's settings. */
export function authorizeFileRemoval(caller: Caller, table: "secret" | "config", id: string, rows: ClusterViews): void {
  for (const service of rows.visible.services()) {
    const { spec, previousSpec, removedAt } = service;
    if (removedAt !== undefined || previousSpec === undefined || !listReferencedIds(previousSpec).includes(id))
      continue;
    if (findRestrictedTarget(caller, service, rows) !== undefined)
      throw permissionError(
        caller,
        `permission to remove this ${table} while a rollback of service ${spec.Name} could restore an admin's settings: run "skein service restart ${spec.Name}" first, or wait for its next change`,
      );
  }
}

function findRestrictedTarget(caller: Caller, service: Service, rows: ClusterViews): ServiceSpec | undefined {
  const { spec, previousSpec } = getRequestedService(service);
  return previousSpec && hasFurtherSettings(caller, previousSpec, spec, rows) ? previousSpec : undefined;
}

/** Whether `spec` has a setting that the caller may not use, and that `current` lacks. */
function hasFurtherSettings(caller: Caller, spec: ServiceSpec, current: ServiceSpec, rows: ClusterViews): boolean {
  const existing = new Set(listRestrictedSettings(caller, current, rows));
  return listRestrictedSettings(caller, spec, rows).some((setting) => !existing.has(setting));
}

function listRestrictedSettings(caller: Caller, spec: ServiceSpec, { all, visible }: ClusterViews): readonly string[] {
  const exists = (view: ClusterViews["all"], id: string): boolean =>
    (view.secret(asId(id)) ?? view.config(asId(id)) ?? view.network(asId(id))) !== undefined;
  const hidden = listReferencedIds(spec).filter((id) => exists(all, id) && !exists(visible, id));
  if (caller.privileged === true) return hidden;
  const stack = getStackName(spec.Labels);
  const mounts = caller.stacks === undefined ? [] : (spec.TaskTemplate.ContainerSpec.Mounts ?? []);
  const volumes = mounts.flatMap(({ Type, Source = "" }) =>
    Type !== "volume" || Source === "" || isOwnVolume(stack, Source, all.nestedStacks(stack), spec.Name)
      ? []
      : [Source],
  );
  return [...hidden, ...volumes, ...listSpecPrivileges(caller, spec, all)];
}
