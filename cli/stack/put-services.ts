import { isDeepStrictEqual } from "node:util";
import type { Service, ServiceCreateResponse } from "../../model/api/responses.ts";
import { type Api, ApiFailure } from "../api/client.ts";
import { filtersOf } from "../api/filters.ts";
import { pinImage } from "../api/image.ts";
import type { ServiceSpec } from "../api/service-spec.ts";
import type { Context } from "../command.ts";
import { dependenciesOf, startOrder } from "../compose/depends-on.ts";
import { imageLabel, namespaceLabel } from "../compose/plan.ts";
import type { Compose } from "../compose/schema.ts";
import { serviceSpec, wantedFiles } from "../compose/service-spec.ts";
import { CliFailure } from "../failure.ts";
import type { Awaited } from "../service/convergence.ts";
import { fileReferences } from "../service/look-up.ts";
import { sendSpec } from "../service/send-spec.ts";
import { type WaitOptions, waitForServices } from "../service/wait.ts";
import { withTag } from "../text/image.ts";
import { quoted } from "../text/visible.ts";
import { hasFailedRun } from "./failed-job.ts";
import { newestOf, type Stock } from "./store-file.ts";

/** The progress of a deploy. */
export interface Progress {
  /** API paths of the objects that this deploy has created or updated. */
  readonly made: string[];
  /** Whether the deploy has waited for a service. If so, concurrent changes to the stack are newer than this deploy. */
  hasWaited: boolean;
}

export interface Deployment {
  readonly stack: string;
  readonly compose: Compose;
  readonly secrets: Stock;
  readonly configs: Stock;
  readonly progress: Progress;
  readonly options: WaitOptions & {
    readonly detach?: boolean | undefined;
    readonly "resolve-image"?: string | undefined;
  };
  /** Returns the X-Registry-Auth header for an image. Set only with --with-registry-auth. */
  readonly loginFor?: (image: string) => Promise<string | undefined>;
}

/**
 * Creates or updates the services in dependency order. If a dependency fails to start, returns undefined and leaves the
 * remaining services unchanged.
 */
export async function putServices(context: Context, deployment: Deployment): Promise<readonly Awaited[] | undefined> {
  const { stack, compose, options, progress } = deployment;
  const services = compose.services ?? {};
  const specs = await specsOf(context.api, deployment);
  const existing = new Map((await stackServices(context.api, stack)).map((service) => [service.Spec.Name, service]));
  const awaited = new Map<string, Awaited>();
  const groups = options.detach === true ? [Object.keys(services)] : startOrder(services);
  for (const [at, group] of groups.entries()) {
    const needed = new Set(at === 0 ? [] : group.flatMap((key) => dependenciesOf(key, services)));
    const first = [...needed].flatMap((key) => awaited.get(key) ?? []);
    progress.hasWaited ||= first.length > 0;
    if ((await waitForServices(context, first, { ...options, isFirst: true })) !== 0) {
      const left = groups
        .slice(at)
        .flat()
        .map((key) => `${stack}_${key}`);
      context.terminal.warn(`services not deployed: ${left.join(", ")}\n`);
      return undefined;
    }
    for (const key of group) {
      const spec = specs.get(key);
      if (spec === undefined) continue;
      const before = existing.get(spec.Name);
      if (before !== undefined) progress.made.push(`/services/${before.ID}`);
      const put = await putService(context, before, spec, deployment);
      progress.made.push(`/services/${put.id}`);
      awaited.set(key, put);
    }
  }
  return [...awaited.values()];
}

async function specsOf(api: Api, deployment: Deployment): Promise<ReadonlyMap<string, ServiceSpec>> {
  const { stack, compose } = deployment;
  const specs = new Map<string, ServiceSpec>();
  for (const [key, service] of Object.entries(compose.services ?? {})) {
    const wanted = wantedFiles(stack, service, compose);
    const secrets = await fileReferences(api, "secret", newestOf(wanted.secrets, deployment.secrets));
    const configs = await fileReferences(api, "config", newestOf(wanted.configs, deployment.configs));
    specs.set(key, serviceSpec(stack, key, compose, { secrets, configs }));
  }
  return specs;
}

async function putService(
  context: Context,
  before: Service | undefined,
  spec: ServiceSpec,
  { stack, options, loginFor, progress: { hasWaited } }: Deployment,
): Promise<Awaited> {
  const auth = await loginFor?.(spec.TaskTemplate.ContainerSpec.Image);
  const resolve = options["resolve-image"] ?? "always";
  const update = { stack, spec, auth, resolve, hasWaited };
  if (before !== undefined) return updateService(context, before, update);
  try {
    return { id: await createService(context, update) };
  } catch (error) {
    if (!(error instanceof ApiFailure)) throw error;
    if (hasWaited && error.reason.includes("update out of sequence")) throw madeMeanwhile(spec);
    if (hasWaited || error.status !== 409) throw error;
    // A concurrent deploy created the service first.
    const now = (await stackServices(context.api, stack)).find(({ Spec }) => Spec.Name === spec.Name);
    if (now === undefined) throw error;
    return updateService(context, now, update);
  }
}

function madeMeanwhile({ Name }: ServiceSpec): CliFailure {
  return new CliFailure(`service ${Name} was created by a concurrent deploy and was left unchanged`);
}

/** After a wait, a later deploy's changes must not be overwritten. */
function queryOf({ hasWaited }: Update): Readonly<Record<string, string>> {
  return hasWaited ? { overwrite: "false" } : {};
}

async function createService(context: Context, update: Update): Promise<string> {
  const { spec, auth } = update;
  const { api, terminal } = context;
  terminal.printLine(`Creating service ${spec.Name}`);
  const body = await specToSend(context, undefined, update);
  const { ID, Warnings } = await api.post<ServiceCreateResponse>("/services/create", {
    query: queryOf(update),
    body,
    headers: auth === undefined ? {} : { "x-registry-auth": auth },
  });
  for (const warning of Warnings ?? []) terminal.warn(`${quoted(warning)}\n`);
  return ID;
}

interface Update {
  readonly stack: string;
  readonly hasWaited: boolean;
  readonly spec: ServiceSpec;
  readonly auth: string | undefined;
  readonly resolve: string;
}

async function updateService(context: Context, before: Service, update: Update): Promise<Awaited> {
  const { spec, auth } = update;
  const { api, terminal } = context;
  terminal.printLine(`Updating service ${spec.Name} (id: ${before.ID})`);
  const body = await specToSend(context, before, update);
  try {
    const rerun = before.JobStatus === undefined ? undefined : String(await hasFailedRun(api, before));
    const query = { ...queryOf(update), ...(rerun !== undefined && { rerun }) };
    const sent = await sendSpec(api, before, body, { auth, query });
    for (const warning of sent.warnings) terminal.warn(`${warning}\n`);
    return { id: before.ID, olderUpdate: sent.before.UpdateStatus?.StartedAt, keptImage: sent.keptImage };
  } catch (error) {
    if (!(error instanceof CliFailure) || update.hasWaited) throw error;
    // The file defines the whole service, so overwrite any change from a concurrent deploy.
    const now = (await stackServices(api, update.stack)).find(({ ID }) => ID === before.ID);
    if (now === undefined || isDeepStrictEqual(now.Spec, before.Spec)) throw error;
    return updateService(context, now, update);
  }
}

/** Returns the file's spec with the image digest and the fields carried over from the existing service. */
export async function specToSend(
  context: Context,
  before: Service | undefined,
  { spec, auth, resolve }: Pick<Update, "spec" | "auth" | "resolve">,
): Promise<ServiceSpec> {
  if (before === undefined) return tagged(resolve === "never" ? spec : await pinnedSpec(context, spec, auth));
  const isSameImage = before.Spec.Labels[imageLabel] === spec.Labels[imageLabel];
  const asks = resolve === "always" || (resolve === "changed" && !isSameImage);
  const image = before.Spec.TaskTemplate.ContainerSpec.Image;
  const kept: ServiceSpec = {
    ...spec,
    TaskTemplate: {
      ...spec.TaskTemplate,
      // Keep the force-update counter, because changing it would restart all tasks.
      ForceUpdate: before.Spec.TaskTemplate.ForceUpdate ?? 0,
      ContainerSpec: { ...spec.TaskTemplate.ContainerSpec, ...(isSameImage && !asks ? { Image: image } : {}) },
    },
  };
  return tagged(asks ? await pinnedSpec(context, kept, auth) : kept);
}

async function pinnedSpec(
  { api, terminal }: Context,
  spec: ServiceSpec,
  auth: string | undefined,
): Promise<ServiceSpec> {
  const { task, warning } = await pinImage(api, spec.TaskTemplate, auth);
  if (warning !== undefined) terminal.warn(`${warning}\n`);
  const wanted = spec.TaskTemplate.Placement?.Platforms ?? [];
  // A platform in the compose file overrides the image's platforms.
  const placement = wanted.length === 0 ? {} : { Placement: { ...task.Placement, Platforms: wanted } };
  return { ...spec, TaskTemplate: { ...task, ...placement } };
}

/** Fetches the stack's current services. */
export function stackServices(api: Api, stack: string): Promise<readonly Service[]> {
  return api.get<readonly Service[]>("/services", {
    filters: filtersOf([], { label: [`${namespaceLabel}=${stack}`] }),
  });
}

/** Adds the default image tag. Stored specs always have a tag, whether or not the registry was queried. */
function tagged(spec: ServiceSpec): ServiceSpec {
  const container = spec.TaskTemplate.ContainerSpec;
  return {
    ...spec,
    TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: { ...container, Image: withTag(container.Image) } },
  };
}
