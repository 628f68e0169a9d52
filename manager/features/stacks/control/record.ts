import { getMaximum, omit } from "../../../../base/collections.ts";
import { mapPausably, type Pausable } from "../../../../base/pausable.ts";
import { newMeta } from "../../../../model/cluster/meta.ts";
import { needsImageStore } from "../../../../model/image/lookup.ts";
import { stackLabel } from "../../../../model/labels/affinity.ts";
import { parseAutoscale } from "../../../../model/labels/features/autoscaling.ts";
import { dependsOnLabel } from "../../../../model/labels/stack.ts";
import { isStopped, withStoppedLabel } from "../../../../model/labels/stopped.ts";
import type { NetworkSpec } from "../../../../model/network/network.ts";
import { isSameSpec } from "../../../../model/service/canonical-spec.ts";
import { listRevisions } from "../../../../model/service/revision.ts";
import type { ConfiguredService } from "../../../../model/service/service.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";
import { isSame } from "../../../../model/service/spec-equality.ts";
import type {
  OtherService,
  PlannedService,
  ServiceBefore,
  StackPlan,
  StackSpec,
} from "../../../../model/stack/stack.ts";
import type { Context } from "../../../control/context.ts";
import { evaluateReplicas } from "../../../plan/rollout/health.ts";
import type { Draft } from "../../../store/draft.ts";
import { getNetworks } from "../../../store/index.ts";
import { type Baseline, getServedSpec } from "../baseline.ts";
import { listDeploys } from "../history.ts";
import { toRecordedSpec } from "../recorded-spec.ts";
import type { CheckedService, CheckResult } from "./check.ts";

export type PlanContents = Pick<
  StackPlan,
  "services" | "others" | "reservations" | "steps" | "networks" | "registryAuths"
>;

/** Builds the contents of revisions, and collects the specs that no stored revision has yet. */
export class PlanRecorder {
  readonly newSpecs: StackSpec[] = [];
  readonly #view: Draft;
  readonly #stack: string;
  readonly #context: Context;
  readonly #specsByName: Map<string, StackSpec[]>;

  /** `view` has the new networks, but the services are unchanged. */
  constructor(view: Draft, stack: string, context: Context) {
    this.#view = view;
    this.#stack = stack;
    this.#context = context;
    this.#specsByName = Map.groupBy(view.find("stackSpec", "stack", stack), ({ spec }) => spec.Name);
  }

  /** Records a state that no revision has produced, so that the next deploy can be rolled back to that state. */
  *recordImport({ record, kept, adopted, unknown }: Baseline): Pausable<PlanContents> {
    const { registryAuths: keptAuths = [], networks: keptNetworks = [] } = record?.plan ?? {};
    // The indexes of the kept services stay valid.
    const registryAuths = [...new Set([...keptAuths, ...listAuths(adopted)])];
    const recorded = yield* mapPausably(
      adopted,
      ({ spec, composeFile, registryAuth }): PlannedService => ({
        ...this.recordSpec(spec),
        dependsOn: spec.Labels[dependsOnLabel]?.split(",").map((key) => `${this.#stack}_${key}`) ?? [],
        ...(registryAuth !== undefined && { auth: registryAuths.indexOf(registryAuth) }),
        ...(composeFile && { extensionLabels: composeFile.extensionLabels }),
      }),
    );
    const services = [...kept.map((entry) => ({ ...entry, effect: "keep" as const })), ...recorded];
    const networks = new Map([...keptNetworks, ...this.#listNetworks(adopted)].map((spec) => [spec.Name, spec]));
    const steps = services.map(({ name }) => ({ kind: "write", name }) as const);
    const names = new Set(services.map(({ name }) => name));
    const others = [
      ...unknown.map((name) => ({ name })),
      ...(record?.plan.others ?? []).filter((other) => !("specId" in other)),
    ];
    return {
      services,
      others: others.filter(({ name }) => !names.has(name)),
      reservations: [],
      steps,
      networks: [...networks.values()],
      registryAuths,
    };
  }

  *recordRevision(checked: CheckResult, running: readonly PlannedService[]): Pausable<PlanContents> {
    const ownedNames = new Set(
      listDeploys(this.#view, this.#stack)
        .flatMap(({ plan }) => [...plan.services, ...plan.others])
        .flatMap(({ name, isOwned }) => (isOwned ? [name] : [])),
    );
    const known = new Map(running.map((each) => [each.name, each]));
    const registryAuths = listAuths(checked.services.map(({ requested }) => requested));
    return {
      services: yield* mapPausably(checked.services, (service) => {
        const { Name } = service.after.spec;
        const laterReleases = checked.laterReleases.get(Name);
        return {
          ...this.#recordService(service, registryAuths),
          ...(laterReleases && { laterReleases }),
          ...((service.before === undefined || ownedNames.has(Name)) && { isOwned: true }),
        };
      }),
      others: checked.others.map(({ spec: { Name: name } }): OtherService => {
        const entry = known.get(name);
        return entry ? omit(entry, ["auth", "before"]) : { name, ...(ownedNames.has(name) && { isOwned: true }) };
      }),
      reservations: yield* mapPausably(checked.reservations, (spec) => this.recordSpec(spec)),
      steps: checked.steps,
      networks: this.#listNetworks([...checked.services.map(({ after }) => after), ...checked.others]),
      registryAuths,
    };
  }

  #recordService({ requested, before, after, change }: CheckedService, auths: readonly string[]): PlannedService {
    const { dependsOn, extensionLabels, registryAuth, spec } = requested;
    // A rollback can leave a service stopped, which is not part of the revision.
    const stored = isStopped(after.spec) && !isStopped(spec) ? withStoppedLabel(after.spec, false) : after.spec;
    return {
      // The stored spec has the digest that an unresolved tag keeps. An autoscaler's replica count is not recorded.
      ...this.recordSpec(parseAutoscale(spec) === undefined ? stored : { ...stored, Mode: spec.Mode }),
      effect: change.Effect,
      dependsOn,
      ...(registryAuth !== undefined && { auth: auths.indexOf(registryAuth) }),
      ...(extensionLabels && { extensionLabels }),
      ...(before && { before: describeBefore(this.#view, before) }),
    };
  }

  recordSpec(stored: ServiceSpec): PlannedService {
    const spec = toRecordedSpec(this.#view, stored);
    const known = this.#specsByName.get(spec.Name) ?? [];
    let row = known.find((other) => isSame(other.spec, spec)) ?? known.find((other) => isEquivalent(other.spec, spec));
    if (row === undefined) {
      row = { id: this.#context.mint(), meta: newMeta(this.#context.now), stack: this.#stack, spec };
      this.#specsByName.set(spec.Name, [...known, row]);
      this.newSpecs.push(row);
    }
    const isPushed = needsImageStore(this.#view, { spec: spec.TaskTemplate, serviceLabels: spec.Labels });
    return { name: spec.Name, specId: row.id, effect: "keep", dependsOn: [], ...(isPushed && { isPushed }) };
  }

  #listNetworks(services: readonly ConfiguredService[]): readonly NetworkSpec[] {
    return [...new Set(services.flatMap(getNetworks).map(({ Target }) => Target))]
      .flatMap((id) => this.#view.get("network", id)?.spec ?? [])
      .filter(({ Labels }) => Labels[stackLabel] === this.#stack);
  }
}

/** `isSameSpec` alone would accept a tag in place of a digest. */
function isEquivalent(left: ServiceSpec, right: ServiceSpec): boolean {
  const hasSameImage = left.TaskTemplate.ContainerSpec.Image === right.TaskTemplate.ContainerSpec.Image;
  return hasSameImage && isSameSpec(left, right);
}

function listAuths(services: readonly { readonly registryAuth?: string }[]): readonly string[] {
  return [...new Set(services.flatMap(({ registryAuth }) => registryAuth ?? []))];
}

function describeBefore(view: Draft, service: ConfiguredService): ServiceBefore {
  const [revisions, health] = [listRevisions(service), evaluateReplicas(view, service)];
  const replicas = getServedSpec(service).Mode.Replicated?.Replicas;
  const works = health.kind === "running" && health.isOnDownNode !== true;
  return {
    id: service.id,
    state: isStopped(service.spec) ? "stopped" : works ? "working" : "broken",
    ...(replicas !== undefined && { replicas }),
    revision: getMaximum(revisions.map(({ number }) => number)),
    specVersion: getMaximum([service.previousSpecVersion ?? 0, ...revisions.map(({ specVersion }) => specVersion)]),
  };
}
