import { omit } from "../../../../base/collections.ts";
import { filterPausably, flatMapPausably, type Pausable } from "../../../../base/pausable.ts";
import { isReservation } from "../../../../model/http/reservation.ts";
import { needsImageStore } from "../../../../model/image/lookup.ts";
import { isPlaceholder } from "../../../../model/service/placeholder.ts";
import { type ConfiguredService, isJob, type Service } from "../../../../model/service/service.ts";
import { precondition } from "../../../../model/shared/error.ts";
import { asId, type ServiceId } from "../../../../model/shared/id.ts";
import type { DeployStep } from "../../../../model/stack/deploy-step.ts";
import { listUnusedReservations } from "../../../../model/stack/route-reservations.ts";
import { requireRow } from "../../../control/check.ts";
import { evaluateHealth, hasAbandonedReplica } from "../../../plan/rollout/health.ts";
import type { Draft } from "../../../store/draft.ts";
import { UnreservedRoutes } from "../../../store/placeholders.ts";
import { findStackService, listServices } from "../history.ts";
import { toStoppedSpec } from "../order/order.ts";
import { withForceUpdate } from "../recorded-spec.ts";
import { adoptAnonymousVolumes } from "../takeover/store.ts";
import { type Actor, executeAs, type RequestedService, withSubject } from "./request.ts";

export interface StepInput extends Actor {
  readonly stack: string;
  /** By name, including the reservations. */
  readonly services: ReadonlyMap<string, RequestedService>;
  readonly dnsNames: readonly string[] | undefined;
  readonly rollbackTo: number | undefined;
}

/** Executes the commands of one step, and returns their warnings. The check of a request runs the same code. */
export function* applyStep(draft: Draft, step: DeployStep, input: StepInput): Pausable<readonly string[]> {
  yield;
  if (step.kind === "wait" || step.kind === "verify") return [];
  const remove = (id: ServiceId): readonly string[] => executeAs(draft, { kind: "removeService", id }, input).warnings;
  if (step.kind === "unreserve")
    return yield* flatMapPausably(yield* listFinishedReservations(draft, input), ({ id }) => remove(id));
  return withSubject(`service ${step.name}`, () => {
    const [service, requested] = [findStackService(draft, input.stack, step.name), input.services.get(step.name)];
    if (requested !== undefined) return writeService(draft, service, requested, input);
    if (service === undefined) return [];
    if (step.kind === "remove") return remove(service.id);
    return executeAs(draft, { ...toUpdate(service), spec: toStoppedSpec(service.spec) }, input).warnings;
  });
}

function* listFinishedReservations(draft: Draft, input: StepInput): Pausable<readonly Service[]> {
  const existing = listServices(draft, input.stack).map((service) => ({ service, Spec: service.spec }));
  const specs = [...input.services.values()].flatMap(({ spec }) => (isReservation(spec) ? [] : [spec]));
  const unused = (yield* listUnusedReservations(existing, specs)).map(({ service }) => service);
  if (!unused.some(isPlaceholder)) return unused;
  const routes = new UnreservedRoutes(draft, input.stack);
  // The gate asks before a deploy replaces a placeholder with a public route, but it never refuses a rollback.
  const isKept = (placeholder: Service): boolean =>
    routes.needs(placeholder) || (input.rollbackTo !== undefined && routes.listOpenUrls(placeholder).length > 0);
  return yield* filterPausably(unused, (service) => !isPlaceholder(service) || !isKept(service));
}

function writeService(
  draft: Draft,
  service: ConfiguredService | undefined,
  { spec: requested, registryAuth, extensionLabels, isPushed }: RequestedService,
  input: StepInput,
): readonly string[] {
  const { dnsNames, rollbackTo } = input;
  // Like `docker compose up`, a deploy starts a service again that has failed for good.
  const restarts = service !== undefined && rollbackTo === undefined && hasAbandonedReplica(draft, service);
  const spec = withForceUpdate(requested, (service?.spec.TaskTemplate.ForceUpdate ?? 0) + Number(restarts));
  if (isPushed === true && !needsImageStore(draft, { spec: spec.TaskTemplate, serviceLabels: spec.Labels }))
    throw precondition(`image ${spec.TaskTemplate.ContainerSpec.Image} was removed from the cluster: push it again`);
  const fields = {
    spec,
    ...(registryAuth !== undefined && { registryAuth }),
    ...(extensionLabels && { composeFile: { extensionLabels, ...(dnsNames && { names: dnsNames }) } }),
  };
  if (service === undefined) {
    const { id = "", warnings } = executeAs(draft, { kind: "createService", ...fields, isStackRevision: true }, input);
    adoptAnonymousVolumes(draft, asId(id), spec, input.context.now);
    // The release command of a restored version has already run.
    if (rollbackTo !== undefined) draft.put("service", omit(requireRow(draft, "service", id), ["updateStatus"]));
    return warnings;
  }
  if (rollbackTo !== undefined)
    return executeAs(draft, { kind: "restoreStackService", id: service.id, ...fields, to: rollbackTo }, input).warnings;
  const rerunsJob = isJob(service.spec) && evaluateHealth(draft, service).kind === "failed";
  return executeAs(draft, { ...toUpdate(service), ...fields, rerunsJob, retriesHold: true }, input).warnings;
}

function toUpdate({ id, meta }: ConfiguredService) {
  return { kind: "updateService", id, version: meta.version, registryAuthFrom: "spec", rollback: false } as const;
}
