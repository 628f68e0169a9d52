import type { Service, ServiceCreateResponse, Task } from "../../model/api/responses.ts";
import { type Api, ApiError } from "../api/api.ts";
import { encodeFilters } from "../api/filters.ts";
import { type PinnedImage, pinImage, withImage } from "../api/image.ts";
import type { ServiceSpec } from "../api/service-spec.ts";
import { getLabelsForUpdate } from "../compose/convert/recorded-labels.ts";
import { type Handover, listHandovers } from "../compose/convert/route-handover.ts";
import type { RouteReference } from "../compose/convert/route-references.ts";
import {
  describeReservation,
  filterReservations,
  listReservations,
  listUnusedReservations,
} from "../compose/convert/route-reservations.ts";
import { getRequestedFiles, toServiceSpec } from "../compose/convert/service-spec.ts";
import { imageLabel, namespaceLabel } from "../compose/convert/stack-plan.ts";
import type { Compose } from "../compose/schema/compose-file.ts";
import { getDependencies, getStartOrder } from "../compose/schema/depends-on.ts";
import type { ClientContext } from "../context.ts";
import { isDeepEqual } from "../equal.ts";
import { CliError } from "../error.ts";
import { computeConvergence, getPreviousUpdateStartTime, type WaitTarget } from "../service/convergence.ts";
import { resolveFileReferences } from "../service/spec/file-references.ts";
import { sendSpec } from "../service/spec/send.ts";
import { type ServiceWaitOptions, waitForServices } from "../service/wait.ts";
import { indentContinuationLines } from "../text/escape.ts";
import { withTag } from "../text/image.ts";
import { withAuthDependencies } from "./forward-auth.ts";
import { getOriginQuery } from "./origin-query.ts";
import { removeIfExists } from "./remove.ts";
import { requireFirstSteps, withHandoverDependencies } from "./route-handover.ts";
import { type StoredVersions, withNewestVersions } from "./secret-config.ts";

/** The progress of a deploy. */
export interface DeployProgress {
  /** API paths of the objects that this deploy has created or updated. */
  readonly touchedPaths: string[];
  /**
   * Whether the deploy has waited for a dependency to start. If so, any concurrent change to the stack is considered
   * newer than this deploy, and must not be overwritten.
   */
  hasWaited: boolean;
}

export interface Deployment {
  readonly stack: string;
  readonly compose: Compose;
  /** The keys of pruned services. Their DNS names stay reserved for the stack. */
  readonly prunedKeys?: readonly string[];
  readonly secrets: StoredVersions;
  readonly configs: StoredVersions;
  readonly progress: DeployProgress;
  readonly options: ServiceWaitOptions & {
    readonly detach?: boolean | undefined;
    readonly "resolve-image"?: string | undefined;
  };
  /** The images that this deploy has built, keyed by normalized name. */
  readonly builtImages?: ReadonlyMap<string, PinnedImage>;
  /** Returns the X-Registry-Auth header for an image. Set only with --with-registry-auth. */
  readonly getRegistryAuth?: (image: string) => Promise<string | undefined>;
}

/**
 * Creates or updates the services in dependency order. If a dependency fails to start, returns undefined and leaves the
 * remaining services unchanged.
 */
export async function deployServices(
  context: ClientContext,
  deployment: Deployment,
): Promise<readonly WaitTarget[] | undefined> {
  const { stack, options } = deployment;
  const specs = await buildSpecs(context.api, deployment);
  const existingServices = new Map(
    (await listStackServices(context.api, stack)).map((service) => [service.Spec.Name, service]),
  );
  const existingSpecs = [...existingServices.values()].map(({ Spec }) => Spec);
  const handovers = listHandovers(stack, deployment.compose, existingSpecs);
  const ordered = withHandoverDependencies(stack, deployment.compose.services ?? {}, handovers);
  const services = withAuthDependencies(
    { stack, compose: { ...deployment.compose, services: ordered } },
    existingServices,
  );
  const allSpecs = [...specs.values()];
  const reservations = listReservations(allSpecs, existingSpecs);
  const createdReservations: WaitTarget[] = [];
  for (const spec of reservations) {
    const unresolved = { ...deployment, options: { ...options, "resolve-image": "never" } };
    const before = existingServices.get(spec.Name);
    const reservation = await deployService(context, before, spec, unresolved);
    if (before === undefined) createdReservations.push(reservation);
  }
  const waitTargets = new Map<string, WaitTarget>();
  try {
    if (!(await deployInOrder(context, deployment, { services, specs, existingServices, handovers }, waitTargets))) {
      warnAboutReservations(context, reservations);
      return undefined;
    }
    // The caller may prune these services next.
    const orphanHandovers = handovers.filter(({ last }) => !allSpecs.some(({ Name }) => Name === last));
    await requireFirstSteps(context.api, orphanHandovers, allSpecs);
  } catch (error) {
    // After any other error, such as a timeout, the first service may have changed.
    const isUnchanged = waitTargets.size === 0 && error instanceof ApiError && error.status < 500;
    if (isUnchanged) for (const { id } of createdReservations) await removeIfExists(context.api, `/services/${id}`);
    warnAboutReservations(
      context,
      reservations.filter(({ Name }) => !isUnchanged || existingServices.has(Name)),
    );
    throw error;
  }
  if (reservations.length > 0 || filterReservations([...existingServices.values()]).length > 0)
    await removeReservations(context, stack, allSpecs);
  return [...waitTargets.values()];
}

interface DeployOrder {
  /** The file's services, with the dependencies that their routes add. */
  readonly services: ReturnType<typeof withAuthDependencies>;
  readonly specs: ReadonlyMap<string, ServiceSpec>;
  readonly existingServices: ReadonlyMap<string, Service>;
  readonly handovers: readonly Handover[];
}

/** Adds each deployed service to `waitTargets`. Returns false if a dependency fails to start. */
async function deployInOrder(
  context: ClientContext,
  deployment: Deployment,
  { services, specs, existingServices, handovers }: DeployOrder,
  waitTargets: Map<string, WaitTarget>,
): Promise<boolean> {
  const { stack, options, progress } = deployment;
  const allSpecs = [...specs.values()];
  const groups = options.detach === true ? [Object.keys(services)] : getStartOrder(services);
  for (const [groupIndex, group] of groups.entries()) {
    const dependencyKeys = new Set(groupIndex === 0 ? [] : group.flatMap((key) => getDependencies(key, services)));
    const dependencyTargets = [...dependencyKeys].flatMap((key) => waitTargets.get(key) ?? []);
    progress.hasWaited ||= dependencyTargets.length > 0;
    const peers = [...waitTargets.values()].filter((target) => !dependencyTargets.includes(target));
    const left = groups
      .slice(groupIndex)
      .flatMap((keys) => keys.map((key) => `${stack}_${key}`))
      .join(", ");
    const interruptHint = `Services not deployed: ${left}. To continue, run the command again.`;
    const waitOptions = { ...options, skipsMonitor: true, peers, interruptHint };
    if ((await waitForServices(context, dependencyTargets, waitOptions)) !== 0) {
      context.terminal.warn(`services not deployed: ${left}\n`);
      return false;
    }
    for (const key of group) {
      const spec = specs.get(key);
      if (spec === undefined) continue;
      await requireFirstSteps(
        context.api,
        handovers.filter(({ last }) => last === spec.Name),
        allSpecs,
      );
      const before = existingServices.get(spec.Name);
      if (before !== undefined) progress.touchedPaths.push(`/services/${before.ID}`);
      const deployResult = await deployService(context, before, spec, deployment);
      progress.touchedPaths.push(`/services/${deployResult.id}`);
      waitTargets.set(key, deployResult);
    }
  }
  return true;
}

function warnAboutReservations({ terminal }: ClientContext, reservations: readonly ServiceSpec[]): void {
  for (const spec of reservations) terminal.warn(`${describeReservation(spec)}\n`);
}

async function removeReservations(
  { api, terminal }: ClientContext,
  stack: string,
  specs: readonly ServiceSpec[],
): Promise<void> {
  for (const { ID, Spec } of listUnusedReservations(await listStackServices(api, stack), specs)) {
    if (Spec.Labels[namespaceLabel] !== stack) continue;
    terminal.printLine(`Removing service ${Spec.Name}`);
    await removeIfExists(api, `/services/${ID}`);
  }
}

async function buildSpecs(api: Api, deployment: Deployment): Promise<ReadonlyMap<string, ServiceSpec>> {
  const { stack, compose } = deployment;
  const specs = new Map<string, ServiceSpec>();
  for (const [key, service] of Object.entries(compose.services ?? {})) {
    const requested = getRequestedFiles(stack, service, compose);
    const secrets = await resolveFileReferences(
      api,
      "secret",
      withNewestVersions(requested.secrets, deployment.secrets),
    );
    const configs = await resolveFileReferences(
      api,
      "config",
      withNewestVersions(requested.configs, deployment.configs),
    );
    const getNewestName = ({ kind, name }: RouteReference) => deployment[`${kind}s`].renamed.get(name);
    specs.set(key, toServiceSpec(stack, key, compose, { secrets, configs, getNewestName }));
  }
  return specs;
}

async function deployService(
  context: ClientContext,
  before: Service | undefined,
  spec: ServiceSpec,
  { stack, compose, prunedKeys, options, builtImages, getRegistryAuth, progress: { hasWaited } }: Deployment,
): Promise<WaitTarget> {
  const auth = await getRegistryAuth?.(spec.TaskTemplate.ContainerSpec.Image);
  const resolve = options["resolve-image"] ?? "always";
  const originQuery = getOriginQuery(compose, spec.Name.slice(stack.length + 1), prunedKeys);
  const update = { stack, spec, auth, resolve, hasWaited, builtImages, originQuery };
  if (before !== undefined) return updateService(context, before, update);
  try {
    return { id: await createService(context, update) };
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    if (hasWaited && error.reason.includes("update out of sequence")) throw createConcurrentDeployError(spec);
    if (hasWaited || error.status !== 409) throw error;
    // A concurrent deploy created the service first.
    const current = (await listStackServices(context.api, stack)).find(({ Spec }) => Spec.Name === spec.Name);
    if (current === undefined) throw error;
    return updateService(context, current, update);
  }
}

function createConcurrentDeployError({ Name }: ServiceSpec): CliError {
  return new CliError(`service ${Name} was created by a concurrent deploy and was left unchanged`);
}

/**
 * Returns the query parameters that prevent this deploy from overwriting concurrent changes. The parameters are sent
 * only after this deploy has waited for a dependency. Any concurrent change, including a change made during the wait,
 * is then considered newer than this deploy.
 */
function getOverwriteQuery({ hasWaited }: ServiceUpdate): Readonly<Record<string, string>> {
  return hasWaited ? { overwrite: "false" } : {};
}

async function createService(context: ClientContext, update: ServiceUpdate): Promise<string> {
  const { spec, auth } = update;
  const { api, terminal } = context;
  terminal.printLine(`Creating service ${spec.Name}`);
  const body = await prepareSpec(context, undefined, update);
  const { ID, Warnings } = await api.post<ServiceCreateResponse>("/services/create", {
    query: { ...getOverwriteQuery(update), ...update.originQuery },
    body,
    headers: auth === undefined ? {} : { "x-registry-auth": auth },
  });
  for (const warning of Warnings ?? []) terminal.warn(`${indentContinuationLines(warning)}\n`);
  return ID;
}

interface ServiceUpdate {
  readonly stack: string;
  readonly originQuery: Readonly<Record<string, string>>;
  readonly hasWaited: boolean;
  readonly spec: ServiceSpec;
  readonly auth: string | undefined;
  readonly resolve: string;
  readonly builtImages: Deployment["builtImages"];
}

async function updateService(context: ClientContext, before: Service, update: ServiceUpdate): Promise<WaitTarget> {
  const { spec, auth } = update;
  const { api, terminal } = context;
  terminal.printLine(`Updating service ${spec.Name} (id: ${before.ID})`);
  const body = await prepareSpec(context, before, update);
  try {
    const rerun = before.JobStatus === undefined ? undefined : String(await hasFailedRun(api, before));
    const query = { ...getOverwriteQuery(update), ...update.originQuery, ...(rerun !== undefined && { rerun }) };
    const updateResult = await sendSpec(api, before, body, { auth, query });
    for (const warning of updateResult.warnings) terminal.warn(`${warning}\n`);
    return {
      id: before.ID,
      previousUpdateStartTime: getPreviousUpdateStartTime(updateResult.before),
      keptImage: updateResult.keptImage,
    };
  } catch (error) {
    if (!(error instanceof CliError) || update.hasWaited) throw error;
    // The file defines the whole service, so overwrite any change from a concurrent deploy.
    const current = (await listStackServices(api, update.stack)).find(({ ID }) => ID === before.ID);
    if (current === undefined || isDeepEqual(current.Spec, before.Spec)) throw error;
    return updateService(context, current, update);
  }
}

/**
 * Returns the spec to send: the spec from the compose file, plus the image digest and some fields from the existing
 * service.
 */
export async function prepareSpec(
  context: ClientContext,
  before: Service | undefined,
  { spec, auth, resolve, builtImages }: Pick<ServiceUpdate, "spec" | "auth" | "resolve" | "builtImages">,
): Promise<ServiceSpec> {
  const builtImage = builtImages?.get(withTag(spec.TaskTemplate.ContainerSpec.Image));
  // Always deploy a locally built image by digest. --resolve-image applies only to images from registries.
  const pin = async (unpinned: ServiceSpec): Promise<ServiceSpec> =>
    builtImage === undefined
      ? pinSpecImage(context, unpinned, auth)
      : withPinnedTaskTemplate(unpinned, withImage(unpinned.TaskTemplate, builtImage));
  if (before === undefined)
    return withImageTag(resolve === "never" && builtImage === undefined ? spec : await pin(spec));
  const isSameImage = before.Spec.Labels[imageLabel] === spec.Labels[imageLabel];
  const shouldResolve = builtImage !== undefined || resolve === "always" || (resolve === "changed" && !isSameImage);
  const image = before.Spec.TaskTemplate.ContainerSpec.Image;
  const kept: ServiceSpec = {
    ...spec,
    Labels: getLabelsForUpdate(before, spec.Labels),
    TaskTemplate: {
      ...spec.TaskTemplate,
      // Keep the force-update counter, because changing it would restart all tasks.
      ForceUpdate: before.Spec.TaskTemplate.ForceUpdate ?? 0,
      ContainerSpec: { ...spec.TaskTemplate.ContainerSpec, ...(isSameImage && !shouldResolve ? { Image: image } : {}) },
    },
  };
  return withImageTag(shouldResolve ? await pin(kept) : kept);
}

async function pinSpecImage(
  { api, terminal }: ClientContext,
  spec: ServiceSpec,
  auth: string | undefined,
): Promise<ServiceSpec> {
  const { task, warning } = await pinImage(api, spec.TaskTemplate, auth);
  if (warning !== undefined) terminal.warn(`${warning}\n`);
  return withPinnedTaskTemplate(spec, task);
}

function withPinnedTaskTemplate(spec: ServiceSpec, task: ServiceSpec["TaskTemplate"]): ServiceSpec {
  const requested = spec.TaskTemplate.Placement?.Platforms ?? [];
  // A platform in the compose file overrides the image's platforms.
  const placement = requested.length === 0 ? {} : { Placement: { ...task.Placement, Platforms: requested } };
  return { ...spec, TaskTemplate: { ...task, ...placement } };
}

/** Fetches the stack's current services. */
export function listStackServices(api: Api, stack: string): Promise<readonly Service[]> {
  return api.get<readonly Service[]>("/services", {
    filters: encodeFilters([], { label: [`${namespaceLabel}=${stack}`] }),
  });
}

/** Adds the default image tag. Stored specs always have a tag, whether or not the registry was queried. */
function withImageTag(spec: ServiceSpec): ServiceSpec {
  const container = spec.TaskTemplate.ContainerSpec;
  return {
    ...spec,
    TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: { ...container, Image: withTag(container.Image) } },
  };
}

/**
 * Whether the service is a job that has failed permanently. The job must have no schedule, and must have a failed task
 * that the restart policy will not retry.
 */
export async function hasFailedRun(api: Api, service: Service): Promise<boolean> {
  if (service.JobStatus === undefined || service.Spec.Labels["skein.schedule"] !== undefined) return false;
  const tasks = await api.get<readonly Task[]>("/tasks", { filters: encodeFilters([], { service: [service.ID] }) });
  return computeConvergence({ target: { id: service.ID }, service, tasks, nodes: [] }).slots.some(
    ({ hasFailedPermanently: hasFailed }) => hasFailed,
  );
}
