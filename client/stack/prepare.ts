import type { Service } from "../../model/api/responses.ts";
import { getLabelsForUpdate } from "../compose/convert/recorded-labels.ts";
import { findOrphans } from "../compose/convert/removals.ts";
import { listRemovedSettings } from "../compose/convert/removed-settings.ts";
import { getRequestedFiles, toServiceSpec } from "../compose/convert/service-spec.ts";
import type { ClientContext } from "../context.ts";
import { CliError } from "../error.ts";
import { listAdoptedVolumeWarnings } from "./adopted-volumes.ts";
import { resolveImages } from "./images.ts";
import { checkExternalNetworks, listNetworkWarnings } from "./networks.ts";
import { mayShareNetwork } from "./origin.ts";
import { type Deployment, type FileService, listPrunedKeys, type StackRequest } from "./request.ts";
import { listStackServices } from "./services.ts";
import { listSharedVolumeWarnings, listSplitVolumeWarnings, listUnmountedDataWarnings } from "./shared-volumes.ts";
import { listRouteHints } from "./traefik.ts";
import { enforceStrict } from "./warnings.ts";

/** Builds the specs, and runs the checks that need both the compose file and the cluster. Changes nothing. */
export async function prepareDeployment({ api, terminal }: ClientContext, request: StackRequest): Promise<Deployment> {
  const { stack, compose, plan, options } = request;
  await checkExternalNetworks(api, plan);
  const existing = await listStackServices(api, stack);
  const unresolved = Object.keys(compose.services ?? {}).map((key) => toFileService(request, key, existing));
  for (const service of unresolved) if (request.strayKeyServices?.includes(service.key)) rejectRemovedSettings(service);
  const { services, warnings: imageWarnings } = await resolveImages(api, request, unresolved);
  const orphans = findOrphans(request, existing);
  const deployment = { ...request, services, existing, orphans, pruned: options.prune === true ? orphans : [] };
  const warnings = [
    ...(await listRouteHints(api, request)),
    ...imageWarnings,
    ...(await listNetworkWarnings(api, stack, plan.networks)),
    ...(await listSharedVolumeWarnings(api, deployment)),
    ...(await listAdoptedVolumeWarnings(api, deployment)),
    ...(await listSplitVolumeWarnings(api, deployment)),
    ...listUnmountedDataWarnings(deployment),
    ...listReservedNameWarnings(deployment),
  ];
  for (const warning of warnings) terminal.warn(`${warning}\n`);
  enforceStrict(options, warnings.length);
  return deployment;
}

function toFileService({ stack, compose }: StackRequest, key: string, existing: readonly Service[]): FileService {
  const { secrets, configs } = getRequestedFiles(stack, compose.services?.[key] ?? {}, compose);
  const spec = toServiceSpec(stack, key, compose, {
    secrets: secrets.map(({ source, reference }) => ({ ...reference, SecretID: "", SecretName: source })),
    configs: configs.map(({ source, reference }) => ({ ...reference, ConfigID: "", ConfigName: source })),
  });
  const before = existing.find(({ Spec }) => Spec.Name === spec.Name);
  return {
    key,
    before,
    spec: before === undefined ? spec : { ...spec, Labels: getLabelsForUpdate(before, spec.Labels) },
  };
}

/** Names the routes, backups, standby copies and release command that the deploy removes from the service. */
export function listLostSettings({ before, spec }: FileService): readonly string[] {
  return listRemovedSettings(before?.Spec.Labels ?? {}, spec.Labels);
}

export function printLostSettings({ terminal }: ClientContext, { services }: Deployment): void {
  for (const service of services)
    for (const setting of listLostSettings(service))
      terminal.printLine(`Removing ${setting} from service ${service.spec.Name}`);
}

function rejectRemovedSettings(service: FileService): void {
  const settings = listLostSettings(service);
  if (settings.length === 0) return;
  throw new CliError(
    `nothing was deployed, because service ${service.spec.Name} would lose its ${settings.join(", ")}, and the file has a misplaced or misspelled x-skein key: ` +
      `write x-skein directly under services.${service.key}, or delete that key`,
  );
}

function listReservedNameWarnings(deployment: Deployment): readonly string[] {
  const names = listPrunedKeys(deployment).join(", ");
  if (names === "" || !mayShareNetwork(deployment.compose)) return [];
  return [
    `warning: the DNS names of the removed services (${names}) stay reserved for stack ${deployment.stack}: if a service has moved to another stack, connect to STACK_SERVICE instead`,
  ];
}
