import { flatMapPausably, type Pausable } from "../../../../base/pausable.ts";
import { acceptLabel, type Loss } from "../../../../model/cluster/loss.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { isReservation } from "../../../../model/http/reservation.ts";
import { parseAutoscale } from "../../../../model/labels/features/autoscaling.ts";
import { followLabel } from "../../../../model/labels/features/follow.ts";
import { recordedLabels } from "../../../../model/labels/stack.ts";
import { isStopped, stoppedLabel } from "../../../../model/labels/stopped.ts";
import { toCanonicalFields } from "../../../../model/service/canonical-spec.ts";
import { imageLabel } from "../../../../model/service/compose-origin.ts";
import { tolerateInvalidSpec } from "../../../../model/service/invalid-spec.ts";
import { getMode } from "../../../../model/service/service.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";
import { findChangedFields } from "../../../../model/service/spec-change.ts";
import type { PlannedService } from "../../../../model/stack/stack.ts";
import { listRecentVersions } from "../baseline.ts";
import {
  type Deploy,
  findLastSuccess,
  findOrigin,
  findStackService,
  getSpec,
  hasSucceeded,
  listDeploys,
  listRecordedServices,
} from "../history.ts";
import { listKeptServices } from "../kept-services.ts";
import { toRecordedSpec } from "../recorded-spec.ts";
import type { Transition } from "./transition.ts";

export interface Remark {
  readonly text: string;
  /** A note is harmless, so --strict accepts it. */
  readonly isNote: boolean;
}

/** Names each live setting that no deploy has written, and that the revision overwrites. A reverted secret is a loss instead. */
export function* listOverwrittenChanges(
  { stack, before: view, after: outcome, changed }: Transition,
  losses: readonly Loss[],
): Pausable<readonly Remark[]> {
  const withRevertedSecret = new Set(losses.flatMap(({ Kind, Service }) => (Kind === "secret" ? [Service] : [])));
  const versionsByName = listDeployedVersions(view, stack);
  // An unfinished first deploy may not have created a service yet.
  const removed = new Set(findLastSuccess(view, stack) && listRecentVersions(view, stack).removed);
  return yield* flatMapPausably(changed, ({ name, before, after }): readonly Remark[] => {
    if (after === undefined) return [];
    const prefix = `the revision undoes a manual change: service ${name}`;
    if (before === undefined) return removed.has(name) ? [{ text: `${prefix} was removed`, isNote: true }] : [];
    const deployed = (versionsByName.get(name) ?? []).map((entry) => getSpec(view, entry));
    const [current, next] = [toRecordedSpec(view, before.spec), toRecordedSpec(outcome, after.spec)];
    const settings = tolerateInvalidSpec(() => listOverwrittenSettings(deployed, current, next), []).filter(
      (setting) => setting !== "secrets" || !withRevertedSecret.has(name),
    );
    const text = `${prefix} (${settings.join(", ")}). To keep the change, deploy a file that has it, or repeat it afterwards`;
    // Scaling by hand must not make --strict refuse the next release.
    return settings.length === 0 ? [] : [{ text, isNote: settings.every((each) => each.startsWith("replicas ")) }];
  });
}

/** Names a replica count that a step overwrites. A user may have set it after the check, as during a canary stage. */
export function listOverwrittenCount(before: View, after: View, stack: string, name: string): readonly string[] {
  const [old, updated] = [before, after].map((view) => findStackService(view, stack, name)?.spec);
  const getCount = (spec: ServiceSpec | undefined): number | undefined => spec?.Mode.Replicated?.Replicas;
  const [from, to] = [getCount(old), getCount(updated)];
  if (old === undefined || to === undefined || from === to || isReservation(old) || isStopped(old)) return [];
  if (tolerateInvalidSpec(() => parseAutoscale(old) !== undefined, true)) return [];
  const deployed = listDeployedVersions(before, stack).get(name) ?? [];
  if (deployed.some((entry) => getCount(getSpec(before, entry)) === from)) return [];
  return [
    `the revision has undone a manual change: service ${name} (replicas ${from} → ${to}). To restore the count, run: skein service scale ${name}=${from}`,
  ];
}

/**
 * Returns the specs that the files have given each service: that of its last successful deploy, those of the
 * failures since, and those that a rollback has kept. An import, or a rollback to an import, keeps a manual change, but does not add it to the file.
 */
function listDeployedVersions(view: View, stack: string): ReadonlyMap<string, readonly PlannedService[]> {
  const deploys = listDeploys(view, stack);
  const origins = deploys.filter(hasSucceeded).map((deploy) => findOrigin(deploy, deploys) ?? deploy);
  const latest = new Map([
    ...deploys.flatMap(({ plan }) => listRecordedServices(plan)).map((entry) => [entry.name, entry] as const),
    ...origins.flatMap(({ plan }) => plan.services).map((entry) => [entry.name, entry] as const),
  ]);
  const since = origins.at(-1)?.revision.number ?? 0;
  const failures = deploys
    .filter((deploy) => deploy.revision.number > since && !hasSucceeded(deploy))
    .flatMap((deploy) => (findOrigin(deploy, deploys) ?? deploy).plan.services);
  const kept = deploys
    .filter(({ revision }) => revision.number > since)
    .flatMap((deploy) => listKeptVersions(view, deploy, deploys));
  return Map.groupBy([...latest.values(), ...failures, ...kept], ({ name }) => name);
}

/** A kept spec may include manual changes, so this returns the spec of the last deploy that had the same image. */
function listKeptVersions(view: View, rollback: Deploy, deploys: readonly Deploy[]): readonly PlannedService[] {
  const names = new Set(listKeptServices(view, rollback, deploys).map(({ Name }) => Name));
  const toKey = (entry: PlannedService): string =>
    `${entry.name} ${getSpec(view, entry).TaskTemplate.ContainerSpec.Image}`;
  const select = ({ plan }: Deploy): readonly PlannedService[] => plan.services.filter(({ name }) => names.has(name));
  const earlier = deploys.filter(
    ({ revision }) => revision.kind === "deploy" && revision.number < rollback.revision.number,
  );
  const latest = new Map(earlier.flatMap(select).map((entry) => [toKey(entry), entry]));
  return select(rollback).flatMap((entry) => latest.get(toKey(entry)) ?? []);
}

function listOverwrittenSettings(
  deployed: readonly ServiceSpec[],
  current: ServiceSpec,
  next: ServiceSpec,
): readonly string[] {
  if (deployed.length === 0) return [];
  const [live, final, versions] = [toSettings(current), toSettings(next), deployed.map(toSettings)];
  const isAutomatic = (name: string): boolean =>
    (name === "replicas" && parseAutoscale(current) !== undefined) ||
    (name === "image" && current.Labels[followLabel] !== undefined) ||
    name === `label ${acceptLabel}` ||
    // A deploy is the usual way to start a stopped stack.
    name === `label ${stoppedLabel}`;
  return [...new Set([...live.keys(), ...final.keys()])]
    .filter((name) => !isAutomatic(name) && [final, ...versions].every((other) => other.get(name) !== live.get(name)))
    .sort()
    .map((name) => {
      if (name === "replicas") return `replicas ${live.get(name)} → ${final.get(name)}`;
      return name;
    });
}

/** Maps the name of each setting to its value. Only names are printed, because values may be secret. */
function toSettings(spec: ServiceSpec): ReadonlyMap<string, string> {
  const { Labels, TaskTemplate, Mode } = spec;
  const { Env = [], ...ContainerSpec } = TaskTemplate.ContainerSpec;
  // The platforms belong to the image.
  const { Platforms: _, ...Placement } = TaskTemplate.Placement ?? {};
  const fields = toCanonicalFields({ ...spec, TaskTemplate: { ...TaskTemplate, ContainerSpec, Placement } });
  const mode = getMode(Mode);
  return new Map([
    ...[...fields].map(([field, value]) => [findChangedFields({}, { [field]: true }).join(), value] as const),
    ...Env.map((line) => [`env ${line.split("=", 1)[0]}`, line] as const),
    ...Object.entries(Labels)
      .filter(([label]) => label !== imageLabel && !recordedLabels.includes(label))
      .map(([label, value]) => [`label ${label}`, value] as const),
    mode.kind === "replicated" ? ["replicas", String(mode.replicas)] : ["mode", JSON.stringify(mode)],
  ]);
}
