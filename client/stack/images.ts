import type { Api } from "../api/api.ts";
import { type PinResult, pinImage, withImage } from "../api/image.ts";
import type { TaskSpec } from "../api/service-spec.ts";
import { imageLabel } from "../compose/convert/stack-plan.ts";
import { withTag } from "../text/image.ts";
import { findProjectDigest } from "./compose-project.ts";
import type { FileService, StackRequest } from "./request.ts";

const maxParallelLookups = 8;

/**
 * Adds image digests and registry credentials. Each image is resolved once, so its services get the same digest even if
 * the tag moves during the deploy.
 */
export async function resolveImages(
  api: Api,
  request: StackRequest,
  services: readonly FileService[],
): Promise<{ readonly services: readonly FileService[]; readonly warnings: readonly string[] }> {
  const auths = new Map<string, string | undefined>();
  // A credential helper may prompt the user, so these calls are sequential.
  for (const image of new Set(services.map(getImage))) auths.set(image, await request.getRegistryAuth?.(image));
  const lookups = new Map(services.filter((each) => needsLookup(request, each)).map((each) => [getImage(each), each]));
  const results = new Map<string, PinResult>();
  const queue = lookups.entries();
  const lookUp = async (): Promise<void> => {
    for (const [image, { spec }] of queue)
      results.set(image, await pinImage(api, { ...spec.TaskTemplate, Placement: {} }, auths.get(image)));
  };
  await Promise.all(Array.from({ length: maxParallelLookups }, lookUp));
  const resolve = (service: FileService): TaskSpec => {
    const task = service.spec.TaskTemplate;
    const built = request.builtImages?.get(getImage(service));
    if (built !== undefined) return copyImage(task, withImage(task, built));
    if (needsLookup(request, service)) return copyImage(task, results.get(getImage(service))?.task ?? task);
    const Image = withTag(findProjectImage(request, service) ?? findDeployedImage(service) ?? getImage(service));
    return { ...task, ContainerSpec: { ...task.ContainerSpec, Image } };
  };
  return {
    services: services.map((service) => ({
      ...service,
      spec: { ...service.spec, TaskTemplate: resolve(service) },
      auth: auths.get(getImage(service)),
      lookupError: needsLookup(request, service) ? results.get(getImage(service))?.lookupError : undefined,
    })),
    warnings: [...lookups.keys()].flatMap((image) => results.get(image)?.warning ?? []),
  };
}

function getImage({ spec }: FileService): string {
  return withTag(spec.TaskTemplate.ContainerSpec.Image);
}

/** --resolve-image applies only to images from registries. A built image is always deployed by digest. */
function needsLookup(request: StackRequest, service: FileService): boolean {
  const { options, builtImages } = request;
  if (builtImages?.has(getImage(service)) === true || findProjectImage(request, service) !== undefined) return false;
  const mode = options["resolve-image"] ?? "always";
  return mode === "always" || (mode === "changed" && findDeployedImage(service) === undefined);
}

function findProjectImage({ takeover }: StackRequest, service: FileService): string | undefined {
  const digest = takeover?.IsRunning === true ? findProjectDigest(takeover, getImage(service)) : undefined;
  return digest && `${getImage(service)}@${digest}`;
}

/** Returns the service's current image, unless the file names another image than in the previous deploy. */
function findDeployedImage({ spec, before }: FileService): string | undefined {
  const isSame = before?.Spec.Labels[imageLabel] === spec.Labels[imageLabel];
  return isSame ? before?.Spec.TaskTemplate.ContainerSpec.Image : undefined;
}

/** Copies the image and its platforms. A platform in the compose file overrides the image's platforms. */
function copyImage(task: TaskSpec, source: TaskSpec): TaskSpec {
  const Platforms = task.Placement?.Platforms?.length ? task.Placement.Platforms : source.Placement?.Platforms;
  return {
    ...task,
    ...(Platforms !== undefined && { Placement: { ...task.Placement, Platforms } }),
    ContainerSpec: { ...task.ContainerSpec, Image: withTag(source.ContainerSpec.Image) },
  };
}
