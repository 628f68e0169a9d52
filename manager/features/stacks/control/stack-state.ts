import { assertPresent } from "../../../../base/assert.ts";
import type { Instant } from "../../../../base/clock.ts";
import type { Labels } from "../../../../model/cluster/meta.ts";
import { isReservation } from "../../../../model/http/reservation.ts";
import { parseAutoscale, withReplicas } from "../../../../model/labels/features/autoscaling.ts";
import { getStopCause, isStopped, withStoppedLabel } from "../../../../model/labels/stopped.ts";
import { isHeld } from "../../../../model/release/hold.ts";
import { type keepSettings, listSecretNames } from "../../../../model/service/kept-settings.ts";
import { listRevisions } from "../../../../model/service/revision.ts";
import { type ConfiguredService, isJob } from "../../../../model/service/service.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";
import { invalid, precondition } from "../../../../model/shared/error.ts";
import { listDataSources, type NamedLabels } from "../../../../model/stack/spec.ts";
import type { PlannedService } from "../../../../model/stack/stack.ts";
import type { IndexedView } from "../../../store/reads.ts";
import { listHostSharers } from "../../../store/routes.ts";
import { findDataSpec, hasLiveReplica, listImages } from "../../../store/service-rollback.ts";
import { findBaseline, getServedSpec, listBaselineSpecs } from "../baseline.ts";
import {
  type Deploy,
  findPrevious,
  getSpec,
  hasSucceeded,
  listDeploys,
  listRecordedServices,
  listServices,
  listWrittenNames,
} from "../history.ts";
import { toRecordedSpec } from "../recorded-spec.ts";

export interface RestoreOptions {
  /** See `StackRollbackRequest`. */
  readonly keep?: readonly string[];
  readonly isExact?: boolean;
  readonly isAutomatic?: boolean;
  /** The services that cannot be restored, with the reasons. */
  readonly obstacles: ReadonlyMap<string, string>;
  readonly now: Instant;
}

/** The services as a rollback finds them. All specs refer to networks by name. */
export class StackState {
  readonly services: ReadonlyMap<string, ConfiguredService>;
  readonly #view: IndexedView;
  readonly #target: Deploy;
  readonly #options: RestoreOptions;
  readonly #deploys: readonly Deploy[];
  readonly #last: Deploy;
  readonly #written: ReadonlySet<string>;
  /** The services that the latest revision has changed, if that revision is a deploy that has not succeeded. */
  readonly #failedEntries: ReadonlyMap<string, PlannedService>;
  /** The specs that are known to work, by name. */
  readonly #baseline: ReadonlyMap<string, ServiceSpec>;
  readonly #namesByLabels: ReadonlyMap<Labels, string>;
  readonly #recordedLabels: ReadonlyMap<string, Labels>;
  readonly working: readonly ServiceSpec[];

  constructor(view: IndexedView, target: Deploy, options: RestoreOptions) {
    const services = listServices(view, target.stack).filter(({ spec }) => !isReservation(spec));
    this.services = new Map(services.map((service) => [service.spec.Name, service]));
    this.#namesByLabels = new Map(services.map(({ spec }) => [spec.Labels, spec.Name]));
    this.#recordedLabels = new Map(
      listRecordedServices(target.plan).map((entry) => [entry.name, getSpec(view, entry).Labels]),
    );
    this.#view = view;
    this.#target = target;
    this.#options = options;
    this.#deploys = listDeploys(view, target.stack);
    this.#last = this.#deploys.at(-1) ?? target;
    this.#written = listWrittenNames(this.#last);
    const failed = this.#last.revision.kind === "deploy" && !hasSucceeded(this.#last) ? this.#last.plan.services : [];
    this.#failedEntries = new Map(
      failed
        .filter(({ name, effect }) => effect !== "keep" && this.#written.has(name))
        .map((each) => [each.name, each]),
    );
    this.working = listBaselineSpecs(view, findBaseline(view, target.stack, { now: options.now, isRollback: true }));
    this.#baseline = new Map(this.working.map((spec) => [spec.Name, spec]));
  }

  /** Includes the services that a failed rollback has removed. */
  listNames(): readonly string[] {
    return [...new Set([...this.services.keys(), ...(this.#isAfterFailedRollback ? this.#baseline.keys() : [])])];
  }

  get #isAfterFailedRollback(): boolean {
    return this.#last.revision.kind === "rollback" && !hasSucceeded(this.#last);
  }

  /** A service that only a failed rollback has created does not count. */
  wasServing(name: string): boolean {
    return this.services.has(name) && (!this.#isAfterFailedRollback || this.#baseline.has(name));
  }

  /** Returns the services that later revisions have created. A rollback removes no other service. */
  listAddedNames(): readonly string[] {
    const { plan, revision } = this.#target;
    const known = new Set([...plan.services, ...plan.others].map(({ name }) => name));
    const later = this.#deploys.filter((deploy) => deploy.revision.number > (revision.rollbackTo ?? revision.number));
    const entries = later.flatMap((deploy) => [...deploy.plan.services, ...deploy.plan.others]);
    const owned = new Set(entries.flatMap(({ name, isOwned }) => (isOwned ? [name] : [])));
    return [...owned].filter((name) => this.services.has(name) && !known.has(name));
  }

  listDependencies(name: string): readonly string[] {
    return this.#deploys.flatMap(({ plan }) => plan.services).findLast((entry) => entry.name === name)?.dependsOn ?? [];
  }

  listForeignRouted(): readonly NamedLabels[] {
    return this.#view
      .find("service", "trait", "routed")
      .flatMap(({ spec }) => (this.services.has(spec.Name) ? [] : [spec]));
  }

  findServedSpec(name: string): ServiceSpec | undefined {
    const service = this.services.get(name);
    return service && this.#record(service, getServedSpec(service));
  }

  /** A user's stop is not part of a version. The step that restores the service leaves it stopped. */
  #record(service: ConfiguredService, spec: ServiceSpec): ServiceSpec {
    return toRecordedSpec(
      this.#view,
      (getStopCause(service) ?? "spec") === "spec" ? spec : withStoppedLabel(spec, false),
    );
  }

  /** After a failed rollback, `--keep` selects the version from before that rollback. */
  requireKeptSpec(input: string): ServiceSpec {
    const { stack } = this.#target;
    const name = [input, `${stack}_${input}`].find((each) => this.listNames().includes(each)) ?? "";
    const spec = (this.#isAfterFailedRollback ? this.#baseline.get(name) : undefined) ?? this.findServedSpec(name);
    if (spec === undefined)
      throw invalid(
        `Keep: stack ${stack} has no service ${input}: to list its services, run: skein stack services ${stack}`,
      );
    const service = this.services.get(name);
    // A restore would skip the release command.
    if (service !== undefined && isHeld(service) && service.previousSpec === undefined)
      throw precondition(`service ${name} has no version to keep, because its first release command has not succeeded`);
    return spec;
  }

  /** Returns the spec of the tasks that have last used the service's data. */
  findData(name: string): ServiceSpec | undefined {
    const [service, working, { now }] = [this.services.get(name), this.#baseline.get(name), this.#options];
    if (service === undefined) return working;
    if (isJob(service.spec) && listDataSources(service.spec).length === 0) return undefined;
    const isSuspect =
      this.#last.revision.failure?.Service === name || (working === undefined && !hasSucceeded(this.#last));
    if (isSuspect && !hasLiveReplica(this.#view, service, now)) return working;
    return this.#record(service, findDataSpec(this.#view, service, now));
  }

  describe(name: string, data: ServiceSpec | undefined): Parameters<typeof keepSettings>[2] {
    const [service, own] = [this.services.get(name), this.#baseline.get(name)];
    return {
      requested: assertPresent(service?.spec ?? own, `the spec of service ${name}`),
      data,
      working: own === undefined ? this.working : [own, ...this.working],
      requestedSecrets: this.listRequestedSecrets(name),
      images: service === undefined ? [] : listImages(service),
      sharers: this.#listSharers(name),
    };
  }

  /** Returns the service's secrets, except for those that a failed or unfinished deploy has introduced. */
  listRequestedSecrets(name: string): readonly string[] {
    const service = this.services.get(name);
    if (service === undefined) return [];
    const [current, entry] = [listSecretNames(service.spec), this.#failedEntries.get(name)];
    if (entry === undefined) return current;
    const revisions = listRevisions(service);
    const written = revisions.find(({ number }) => number > (entry.before?.revision ?? 0));
    if (written === undefined) return current;
    const before = revisions.find(({ number }) => number === (written.base ?? written.number - 1));
    const deployed = listSecretNames(getSpec(this.#view, entry));
    // A rotation may also have followed the deploy.
    return [...current.filter((secret) => !deployed.includes(secret)), ...(before ? listSecretNames(before.spec) : [])];
  }

  /** Returns the labels of the other services on the same hosts, as the target has them. */
  #listSharers(name: string): readonly Labels[] {
    return listHostSharers(this.#view, this.services.get(name)).flatMap((labels) => {
      const other = this.#namesByLabels.get(labels);
      return other === undefined ? [labels] : (this.#recordedLabels.get(other) ?? []);
    });
  }

  /** A rollback undoes only the replica count that a revision has set. A count that a user has set since may be the reaction to an incident. */
  withCount(spec: ServiceSpec): { readonly spec: ServiceSpec; readonly details: readonly string[] } {
    const [{ Name }, last, { isAutomatic }] = [spec, this.#last, this.#options];
    const entry = listRecordedServices(last.plan).find(({ name }) => name === Name);
    const [current, recorded] = [this.services.get(Name)?.spec, spec].map((each) => each?.Mode.Replicated?.Replicas);
    const isUndo =
      last.revision.kind === "deploy" && findPrevious(last, this.#deploys)?.revision === this.#target.revision;
    const before = isUndo ? entry?.before : undefined;
    // A user who asks for a rollback wants the older version to run.
    const stops =
      before === undefined || isJob(spec)
        ? isStopped(spec)
        : before.state === "stopped" && (isAutomatic === true || isStopped(spec));
    const base = stops === isStopped(spec) ? spec : withStoppedLabel(spec, stops);
    if (entry === undefined || current === undefined || recorded === undefined || parseAutoscale(spec) !== undefined)
      return { spec: base, details: [] };
    const isPending = entry.before !== undefined && !this.#written.has(Name);
    const expected = isPending ? entry.before.replicas : getSpec(this.#view, entry).Mode.Replicated?.Replicas;
    if (current !== (expected ?? current) && current !== recorded)
      return { spec: withReplicas(base, current), details: [`service ${Name} keeps its replica count of ${current}`] };
    const count =
      current !== (expected ?? current) || (before?.replicas === 0 && isAutomatic !== true)
        ? recorded
        : (before?.replicas ?? recorded);
    return { spec: count === recorded ? base : withReplicas(base, count), details: [] };
  }
}
