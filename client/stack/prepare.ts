import type { Service } from "../../model/api/responses.ts";
import type { Api } from "../api/api.ts";
import { pinImage } from "../api/image.ts";
import { getLabelsForUpdate } from "../compose/convert/recorded-labels.ts";
import { findOrphans } from "../compose/convert/removals.ts";
import { getRequestedFiles, toServiceSpec } from "../compose/convert/service-spec.ts";
import { imageLabel } from "../compose/convert/stack-plan.ts";
import { withVariablesLabel } from "../compose/load/variable-uses.ts";
import type { ClientContext } from "../context.ts";
import { CliError } from "../error.ts";
import { resolveImages } from "./images.ts";
import { checkExternalNetworks, rejectNetworkChanges } from "./networks.ts";
import { mayShareNetwork } from "./origin.ts";
import { type Deployment, type FileService, listPrunedKeys, type StackRequest } from "./request.ts";
import { listStackServices } from "./services.ts";
import { listSharedVolumeWarnings, listSplitVolumeWarnings } from "./shared-volumes.ts";
import { listRouteHints } from "./traefik.ts";
import { enforceStrict } from "./warnings.ts";

/** Builds the specs, and runs the checks that need both the compose file and the cluster. Changes nothing. */
export async function prepareDeployment({ api, terminal }: ClientContext, request: StackRequest): Promise<Deployment> {
  const { stack, compose, plan, options } = request;
  // The managers check the networks of a preview, and name the edit that isolates it.
  if (request.preview === undefined) await checkExternalNetworks(api, plan, request.takeover !== undefined);
  await rejectNetworkChanges(api, stack, plan.networks);
  await rejectOtherSpelling(api, request);
  const existing = await listStackServices(api, stack);
  const unresolved = Object.keys(compose.services ?? {}).map((key) => toFileService(request, key, existing));
  const { services, warnings: imageWarnings } = await resolveImages(api, request, unresolved);
  for (const service of services) await rejectStaleDigest(api, service);
  const orphans = findOrphans(request, existing);
  const deployment = { ...request, services, existing, orphans, pruned: options.prune === true ? orphans : [] };
  const warnings = [
    ...imageWarnings,
    ...(await listSharedVolumeWarnings(api, deployment)),
    ...(await listSplitVolumeWarnings(api, deployment)),
  ];
  const notes = [...(await listRouteHints(api, request)), ...listReservedNameNotes(deployment)];
  for (const text of [...notes, ...warnings]) terminal.warn(`${text}\n`);
  enforceStrict(options, warnings.length);
  return deployment;
}

function toFileService(
  { stack, compose, variables }: StackRequest,
  key: string,
  existing: readonly Service[],
): FileService {
  const { secrets, configs } = getRequestedFiles(stack, compose.services?.[key] ?? {}, compose);
  const converted = toServiceSpec(stack, key, compose, {
    secrets: secrets.map(({ source, reference }) => ({ ...reference, SecretID: "", SecretName: source })),
    configs: configs.map(({ source, reference }) => ({ ...reference, ConfigID: "", ConfigName: source })),
  });
  const before = existing.find(({ Spec }) => Spec.Name === converted.Name);
  const spec = { ...converted, Labels: withVariablesLabel(converted.Labels, variables?.get(key), before?.Spec.Labels) };
  if (before === undefined) return { key, before, spec };
  // An export names the running image with its digest. A new label for the same image would run a job again.
  const { Image } = spec.TaskTemplate.ContainerSpec;
  const isRunningImage = Image.includes("@") && Image === before.Spec.TaskTemplate.ContainerSpec.Image;
  const label = isRunningImage ? before.Spec.Labels[imageLabel] : undefined;
  const Labels = { ...getLabelsForUpdate(before, spec.Labels), ...(label !== undefined && { [imageLabel]: label }) };
  return { key, before, spec: { ...spec, Labels } };
}

/** A user who edits an export may change the tag, and overlook the digest after it. */
async function rejectStaleDigest(api: Api, { key, before, spec, auth }: FileService): Promise<void> {
  const [name = "", digest] = (spec.Labels[imageLabel] ?? "").split("@");
  const [oldName = "", oldDigest] = (before?.Spec.TaskTemplate.ContainerSpec.Image ?? "").split("@");
  const [tag, oldTag] = [name, oldName].map((each) => /:([^:/]+)$/.exec(each)?.[1]);
  if (digest === undefined || digest !== oldDigest || tag === undefined || oldTag === undefined || tag === oldTag)
    return;
  // An update bot replaces a tag with another tag of the same image.
  const task = { ...spec.TaskTemplate, ContainerSpec: { ...spec.TaskTemplate.ContainerSpec, Image: name } };
  if ((await pinImage(api, task, auth)).task.ContainerSpec.Image.endsWith(`@${digest}`)) return;
  throw new CliError(
    `nothing was deployed, because service ${key} would keep the image ${oldName}: the digest overrides the new tag. To deploy ${name}, delete @${digest}`,
  );
}

/** A second stack would start with empty volumes. */
async function rejectOtherSpelling(api: Api, { stack, writtenName, preview }: StackRequest): Promise<void> {
  if (writtenName === undefined || preview !== undefined || (await listStackServices(api, writtenName)).length === 0)
    return;
  throw new CliError(
    `the file's name means stack ${stack}, as in Docker Compose, but stack ${writtenName} exists: pass the stack name, as in "skein stack deploy ${writtenName}"`,
  );
}

function listReservedNameNotes(deployment: Deployment): readonly string[] {
  const names = listPrunedKeys(deployment).join(", ");
  if (names === "" || !mayShareNetwork(deployment.compose)) return [];
  return [
    `note: the DNS names of the removed services (${names}) stay reserved for stack ${deployment.stack}: if a service has moved to another stack, connect to STACK_SERVICE instead`,
  ];
}
