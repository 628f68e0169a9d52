import { mapPausably, type Pausable } from "../../../../base/pausable.ts";
import { hasBackupSettings } from "../../../../model/labels/features/backups.ts";
import { isDatabaseService } from "../../../../model/service/database-service.ts";
import { describeKeptSettings, keepSettings } from "../../../../model/service/kept-settings.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";
import { listAuthServices, listDataSources } from "../../../../model/stack/spec.ts";
import type { IndexedView } from "../../../store/reads.ts";
import { type Deploy, getSpec, listRecordedServices } from "../history.ts";
import { findOlderSpec } from "../kept-services.ts";
import { keepStackAccess } from "./kept-access.ts";
import { type RestoreOptions, StackState } from "./stack-state.ts";

/* Applies the rule that a rollback returns the code, and keeps data and protection, to all services of a stack. */

export interface RestoredSpecs {
  /** The final specs by name. */
  readonly specs: ReadonlyMap<string, ServiceSpec>;
  /** The services that stay on their version, and the services of the target that are therefore not created. */
  readonly untouched: ReadonlySet<string>;
  readonly pruned: readonly string[];
  /** One sentence for each difference from the target. */
  readonly details: readonly string[];
}

export function* chooseSpecs(view: IndexedView, target: Deploy, options: RestoreOptions): Pausable<RestoredSpecs> {
  const { isExact, obstacles } = options;
  const state = new StackState(view, target, options);
  const recorded = new Map(listRecordedServices(target.plan).map((entry) => [entry.name, getSpec(view, entry)]));
  const [specs, untouched, details] = [new Map(recorded), new Set<string>(), [] as string[]];
  const leave = (name: string, spec: ServiceSpec | undefined): void => {
    const older = spec && findOlderSpec(spec, recorded, (other) => state.wasServing(other));
    for (const each of [name, older?.Name ?? name]) specs.delete(each);
    untouched.add(name).add(older?.Name ?? name);
    if (spec !== undefined) specs.set(name, spec);
    if (older !== undefined && older.Name !== name)
      details.push(
        `service ${older.Name} is not restored, because ${name} has its data, so other services cannot reach it by its name`,
      );
  };
  for (const spec of (options.keep ?? []).map((input) => state.requireKeptSpec(input))) {
    details.push(`service ${spec.Name} keeps its version, because of --keep`);
    leave(spec.Name, spec);
  }
  for (const [name, reason] of obstacles) {
    details.push(`service ${name} is not restored: ${reason}`);
    leave(name, state.findServedSpec(name));
  }
  const added = state.listAddedNames();
  const regained = new Set(
    [...recorded.values()].flatMap((spec) => {
      const current = listDataSources(state.services.get(spec.Name)?.spec ?? spec);
      return listDataSources(spec).filter((source) => !current.includes(source));
    }),
  );
  const isFree = (name: string): boolean => !untouched.has(name);
  yield* mapPausably(isExact === true ? [] : state.listNames(), (name) => {
    const data = isFree(name) ? state.findData(name) : undefined;
    const older = recorded.get(name) ?? (data && findOlderSpec(data, recorded, (other) => state.wasServing(other)));
    if (older === undefined) {
      if (data === undefined || !added.includes(name) || !(isDatabaseService(data) || hasBackupSettings(data.Labels)))
        return;
      details.push(`service ${name} is not removed, because it has data`);
      return leave(name, data);
    }
    if (!isFree(name) || !isFree(older.Name)) return;
    const own = listDataSources(older);
    const handedOver = new Set(
      (data ? listDataSources(data) : []).filter((source) => regained.has(source) && !own.includes(source)),
    );
    const counted = state.withCount(older);
    const { spec, kept } = keepSettings(view, counted.spec, { ...state.describe(name, data), handedOver });
    const isSuccessor = spec.Name !== older.Name;
    details.push(...counted.details, ...describeKeptSettings(spec.Name, kept));
    if (isSuccessor) leave(name, spec);
    else specs.set(spec.Name, spec);
  });
  // A service that the rollback creates again must not get a secret that the others have left behind.
  const requestedSecrets = [...new Set(state.listNames().flatMap((name) => state.listRequestedSecrets(name)))];
  for (const [name, spec] of isExact === true ? [] : specs) {
    if (state.services.has(name) || spec !== recorded.get(name)) continue;
    const result = keepSettings(view, spec, {
      requested: spec,
      data: undefined,
      working: state.working,
      requestedSecrets,
      images: [],
      sharers: [],
    });
    details.push(...describeKeptSettings(name, result.kept));
    specs.set(name, result.spec);
  }
  if (isExact !== true) {
    const others = [...state.services.values()].filter(
      ({ spec: { Name } }) => !specs.has(Name) && !added.includes(Name),
    );
    const before = [...state.services.values()].map(({ spec }) => spec);
    details.push(
      ...keepStackAccess(
        specs,
        before,
        others.map(({ spec }) => spec),
      ),
    );
    // Without its authentication service, a route would deny every request.
    const needed = new Set(
      [...specs.values(), ...state.listForeignRouted()].flatMap(({ Labels }) => listAuthServices(Labels)),
    );
    for (const name of needed) {
      if (!added.includes(name) || specs.has(name)) continue;
      details.push(`service ${name} is not removed, because a protected route needs it`);
      leave(name, state.findServedSpec(name));
      for (const dependency of state.listDependencies(name)) needed.add(dependency);
    }
  }
  // A failed rollback may have created the service again whose data a kept service has.
  const replaced = [...untouched].filter((name) => state.services.has(name));
  return {
    specs,
    untouched,
    pruned: [...new Set([...added, ...replaced])].filter((name) => !specs.has(name)),
    details,
  };
}
