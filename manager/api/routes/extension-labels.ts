import { getErrorMessage } from "../../../base/error.ts";
import { acceptLabel } from "../../../model/cluster/loss.ts";
import type { View } from "../../../model/cluster/view.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { skeinLabelPrefix } from "../../../model/labels/registry.ts";
import { stoppedLabel } from "../../../model/labels/stopped.ts";
import { switchLabel } from "../../../model/labels/takeover.ts";
import { validateServiceSpec } from "../../../model/parse/service-check.ts";
import { type ComposeOrigin, isComposeSpec } from "../../../model/service/compose-origin.ts";
import { listRevisions } from "../../../model/service/revision.ts";
import type { ConfiguredService, Service } from "../../../model/service/service.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { invalid } from "../../../model/shared/error.ts";
import { asId } from "../../../model/shared/id.ts";
import type { Call } from "../call.ts";
import { hasIdempotencyKey } from "../forwarding/idempotency.ts";

/*
 * `docker stack deploy`, which Portainer and Ansible also run, ignores `x-skein`. Its spec therefore lacks the routes
 * and backups that the file still has, and the managers add those labels again.
 */

export interface DeployedSpec {
  readonly spec: ServiceSpec;
  readonly warnings: readonly string[];
  /** Absent if the request does not change this field of the service. */
  readonly composeFile?: ComposeOrigin;
}

export function keepExtensionLabels(
  view: View,
  call: Call,
  spec: ServiceSpec,
  service: ConfiguredService | undefined,
): DeployedSpec {
  // The view hides a network of another stack, to which an admin may have attached the service.
  const isNetworkId = (target: string): boolean =>
    view.network(asId(target)) !== undefined ||
    service?.spec.TaskTemplate.Networks?.some(({ Target }) => Target === target) === true;
  if (!isComposeSpec(spec, isNetworkId)) return { spec, warnings: [], ...(service && adoptAddedLabels(service, spec)) };
  const names = getReservedNames(
    call.query.get("stackNames")?.split(",") ?? [],
    service === undefined ? listStackServices(view, spec.Labels[stackLabel]) : [service],
  );
  // The `skein` CLI and the dashboard, which read `x-skein`, are recognized by their idempotency key.
  const plainLabels = call.query.get("deployLabels")?.split(",") ?? (hasIdempotencyKey(call) ? [] : undefined);
  if (plainLabels !== undefined) {
    const extensionLabels = listExtensionLabels(spec, plainLabels, service);
    return { spec, warnings: [], composeFile: { extensionLabels, ...names } };
  }
  const omitted = service === undefined ? [] : listOmittedLabels(service, spec);
  const composeFile = { extensionLabels: omitted, ...names };
  const kept = Object.entries(service?.spec.Labels ?? {}).filter(([label]) => omitted.includes(label));
  if (kept.length === 0) return { spec, warnings: [], composeFile };
  const merged = { ...spec, Labels: { ...spec.Labels, ...Object.fromEntries(kept) } };
  const warning =
    `service ${spec.Name} keeps the current values of ${kept.map(([label]) => label).join(", ")}, because this client ` +
    "does not read x-skein. To change or remove these settings, use skein stack deploy, or docker service update --label-rm";
  try {
    validateServiceSpec(merged);
  } catch (error) {
    throw invalid(`${getErrorMessage(error)}: ${warning}`);
  }
  return { spec: merged, warnings: [warning], composeFile };
}

/**
 * Counts a label from `service update` as an extension label if its feature is configured under `x-skein`. Otherwise, a
 * deploy would keep a route, but remove the allow list that was added to it.
 */
function adoptAddedLabels(
  { composeFile, spec: before }: ConfiguredService,
  spec: ServiceSpec,
): Pick<DeployedSpec, "composeFile"> {
  const features = new Set(composeFile?.extensionLabels.map(getFeature));
  const added = listSettings(spec).filter(
    (label) => before.Labels[label] === undefined && features.has(getFeature(label)),
  );
  if (composeFile === undefined || added.length === 0) return {};
  return {
    composeFile: { ...composeFile, extensionLabels: [...new Set([...composeFile.extensionLabels, ...added])].sort() },
  };
}

function getFeature(label: string): string | undefined {
  return label.split(".")[1];
}

export function listStackServices(view: View, stack: string | undefined): readonly Service[] {
  return [...view.services()].filter(
    ({ spec, removedAt }) => removedAt === undefined && spec.Labels?.[stackLabel] === stack,
  );
}

const reservedNamesMax = 500;

/**
 * Keeps the names of earlier files too. If a user renames `db` and forgets one of its clients, that client must fail,
 * instead of using another stack's database.
 */
export function getReservedNames(
  requested: readonly string[],
  services: readonly Service[],
): Pick<ComposeOrigin, "names"> {
  const earlier = services.flatMap(({ composeFile }) => composeFile?.names ?? []);
  const names = new Set([...requested, ...earlier]);
  return names.size === 0 ? {} : { names: [...names].slice(0, reservedNamesMax) };
}

/** Returns `ComposeOrigin.extensionLabels` for a client that reads `x-skein`. `plainLabels` are from `deploy.labels`. */
export function listExtensionLabels(
  spec: ServiceSpec,
  plainLabels: readonly string[],
  service: ConfiguredService | undefined,
): readonly string[] {
  const declared = listSettings(spec).filter((label) => !plainLabels.includes(label));
  return [...declared, ...(service === undefined ? [] : listOmittedLabels(service, spec))].sort();
}

/** Returns the extension labels that the spec lacks. This includes older revisions, which a rollback can restore. */
function listOmittedLabels(service: ConfiguredService, spec: ServiceSpec): readonly string[] {
  const labels = new Set(listRevisions(service).flatMap((revision) => listSettings(revision.spec)));
  // Without a recorded origin, assume `x-skein`, unless the spec has other labels of the same feature.
  const features = new Set(listSettings(spec).map(getFeature));
  return [...labels]
    .filter((label) => spec.Labels[label] === undefined)
    .filter((label) => service.composeFile?.extensionLabels.includes(label) ?? !features.has(getFeature(label)))
    .sort();
}

/** Leaves out the labels that record a temporary state, which any deploy ends. */
function listSettings({ Labels }: ServiceSpec): readonly string[] {
  return Object.keys(Labels).filter(
    (label) => label.startsWith(skeinLabelPrefix) && ![stoppedLabel, switchLabel, acceptLabel].includes(label),
  );
}
