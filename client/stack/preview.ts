import type { Service } from "../../model/api/responses.ts";
import type { Api } from "../api/api.ts";
import type { ServiceSpec } from "../api/service-spec.ts";
import { getUploadedPath } from "../compose/convert/recorded-labels.ts";
import type { RouteReference } from "../compose/convert/route-references.ts";
import { diffService, type ServiceChange } from "../compose/convert/service-diff.ts";
import { getRequestedFiles, toServiceSpec } from "../compose/convert/service-spec.ts";
import { type NetworkRequest, namespaceLabel } from "../compose/convert/stack-plan.ts";
import type { ClientContext } from "../context.ts";
import { CliError } from "../error.ts";
import type { RequestedFile } from "../service/spec/attachment.ts";
import { resolveFileReferences } from "../service/spec/file-references.ts";
import { hasFailedRun, listStackServices, prepareSpec } from "./deploy-services.ts";
import { findOrphanedServices, planRemovals, type StackRequest } from "./deploy-stack.ts";
import { requireUnusedForAuth } from "./forward-auth.ts";
import { checkExternalNetworks, findDifferingKeys, findNetwork } from "./networks.ts";
import { findUnusedObjects } from "./prune.ts";
import { type FilePreview, listMountedIds, previewFile } from "./secret-config.ts";
import { suggestRoutes } from "./traefik.ts";

/** The change that a deploy would make to one object. */
export interface StackChange extends Omit<ServiceChange, "effect"> {
  readonly kind: "network" | "secret" | "config" | "service";
  readonly name: string;
  readonly effect: ServiceChange["effect"] | "remove";
}

/** Secrets or configs, keyed by their name in the compose file. */
type Files = Map<string, FilePreview & { readonly uploadedPath: string | undefined }>;

/** Computes the changes that `deployStack` would make, without applying them. */
export async function previewStack(context: ClientContext, request: StackRequest): Promise<readonly StackChange[]> {
  const { api } = context;
  const { stack, compose, plan, options } = request;
  await checkExternalNetworks(api, plan);
  await suggestRoutes(context, request);
  const existing = await listStackServices(api, stack);
  const files: Record<"secret" | "config", Files> = { secret: new Map(), config: new Map() };
  for (const kind of ["secret", "config"] as const) {
    for (const spec of plan[`${kind}s`])
      files[kind].set(spec.Name, {
        ...(await previewFile(api, kind, spec)),
        uploadedPath: getUploadedPath(spec.Labels),
      });
  }
  const services: StackChange[] = [];
  for (const [key, service] of Object.entries(compose.services ?? {})) {
    const spec = toServiceSpec(
      stack,
      key,
      compose,
      await previewReferences(api, getRequestedFiles(stack, service, compose), files),
    );
    const before = existing.find(({ Spec }) => Spec.Name === spec.Name);
    const auth = await request.getRegistryAuth?.(spec.TaskTemplate.ContainerSpec.Image);
    const resolve = options["resolve-image"] ?? "always";
    const sent = await prepareSpec(context, before, { spec, auth, resolve, builtImages: request.builtImages });
    const change = diffService(before?.Spec, await withNetworkIds(api, sent));
    services.push({
      kind: "service",
      name: spec.Name,
      ...change,
      ...previewResume(before, change),
      ...(await previewRerun(api, before, change)),
    });
  }
  const isUpdated = ({ Spec }: Service): boolean =>
    services.some(({ name, after }) => name === Spec.Name && after !== undefined);
  const pruned = options.prune === true ? findOrphanedServices(existing, request) : [];
  await requireUnusedForAuth(api, request, pruned);
  // Throws if the deploy would find no safe order.
  planRemovals(request, existing, pruned);
  const remaining = existing.filter((service) => !pruned.includes(service));
  const rollbackIds = listMountedIds(remaining.map((item) => (isUpdated(item) ? item.Spec : item.PreviousSpec)));
  return [
    ...services,
    ...findOrphanedServices(existing, request).map(({ Spec }) =>
      createChange("service", Spec.Name, options.prune === true ? "remove" : "keep", "not in the file"),
    ),
    ...(await Promise.all(plan.networks.map((network) => previewNetwork(api, network)))),
    ...previewFileChanges("secret", files.secret, rollbackIds),
    ...previewFileChanges("config", files.config, rollbackIds),
    ...(options.prune === true ? await previewPrune(api, request, existing) : []),
  ];
}

async function previewPrune(
  api: Api,
  request: StackRequest,
  existing: readonly Service[],
): Promise<readonly StackChange[]> {
  const deployedServiceNames = Object.keys(request.compose.services ?? {}).map((key) => `${request.stack}_${key}`);
  const replaced = new Set([
    ...deployedServiceNames,
    ...findOrphanedServices(existing, request).map(({ Spec }) => Spec.Name),
  ]);
  const unusedObjects = await findUnusedObjects(api, request, ({ Spec }) => !replaced.has(Spec.Name));
  return unusedObjects.map(({ kind, name }) => createChange(kind, name, "remove", "unused"));
}

async function previewRerun(
  api: Api,
  before: Service | undefined,
  { effect }: ServiceChange,
): Promise<Partial<StackChange>> {
  const isRerun = effect === "keep" && before !== undefined && (await hasFailedRun(api, before));
  return isRerun ? { effect: "restart", details: ["the last run failed"] } : {};
}

async function previewNetwork(api: Api, requested: NetworkRequest): Promise<StackChange> {
  const { Name, Labels } = requested;
  const found = await findNetwork(api, Name, "swarm");
  if (found?.Name !== Name) return createChange("network", Name, "create");
  if (found.Labels?.[namespaceLabel] !== Labels[namespaceLabel]) {
    throw new CliError(
      `network ${Name} already exists and does not belong to this stack: declare it as external or rename it`,
    );
  }
  const isUnchanged = findDifferingKeys(found, requested).length === 0;
  return createChange(
    "network",
    Name,
    "keep",
    ...(isUnchanged ? [] : ["differs from the file, but networks cannot be changed"]),
  );
}

/** Reports a restart if the service has a paused update, because sending the same spec again resumes that update. */
function previewResume(before: Service | undefined, change: ServiceChange): Partial<StackChange> {
  const { effect, details } = change;
  const phase = before?.UpdateStatus?.Phase;
  if (phase !== undefined) {
    const isRetried = effect !== "restart" && (phase.endsWith("_failed") || phase === "release_unknown");
    const stage = phase.startsWith("release") ? "release command" : "canary tasks";
    return isRetried ? { effect: "restart", details: [...details, `retries the ${stage}`] } : {};
  }
  const isResumed = effect !== "restart" && before?.UpdateStatus?.State.endsWith("paused") === true;
  // After scaling, the managers decide from the state of the tasks at the time of the deploy.
  const isScaled = change.before?.Mode.Replicated?.Replicas !== change.after?.Mode.Replicated?.Replicas;
  const scaledVerb = change.after?.Mode.Replicated?.Replicas === 0 ? "ends" : "may resume";
  const verb = isScaled ? scaledVerb : "resumes";
  return isResumed ? { effect: "restart", details: [...details, `${verb} the paused update`] } : {};
}

function createChange(
  kind: StackChange["kind"],
  name: string,
  effect: StackChange["effect"],
  ...details: string[]
): StackChange {
  return { kind, name, effect, details };
}

function previewFileChanges(
  kind: "secret" | "config",
  files: Files,
  rollbackIds: readonly string[],
): readonly StackChange[] {
  return [...files].flatMap(([first, { name, effect, older, uploadedPath }]) => [
    createChange(
      kind,
      name,
      effect,
      ...{ create: name === first ? [] : ["new content"], change: ["labels"], keep: [] }[effect],
      ...(uploadedPath === undefined ? [] : [`upload of ${uploadedPath}`]),
    ),
    ...older
      .filter(({ ID }) => !rollbackIds.includes(ID))
      .map(({ Spec }) => createChange(kind, Spec.Name, "remove", "superseded by newer versions")),
  ]);
}

async function previewReferences(
  api: Api,
  requested: ReturnType<typeof getRequestedFiles>,
  files: Record<"secret" | "config", Files>,
) {
  const splitExternalFiles = (uses: readonly RequestedFile[], stackFiles: Files) => ({
    external: uses.filter(({ source }) => !stackFiles.has(source)),
    own: uses.flatMap(({ source, reference }) => {
      const file = stackFiles.get(source);
      return file === undefined ? [] : [{ reference, name: file.name, id: file.id ?? "new" }];
    }),
  });
  const [secrets, configs] = [
    splitExternalFiles(requested.secrets, files.secret),
    splitExternalFiles(requested.configs, files.config),
  ];
  return {
    getNewestName: ({ kind, name }: RouteReference) => files[kind].get(name)?.name,
    secrets: [
      ...(await resolveFileReferences(api, "secret", secrets.external)),
      ...secrets.own.map(({ reference, name, id }) => ({ ...reference, SecretID: id, SecretName: name })),
    ],
    configs: [
      ...(await resolveFileReferences(api, "config", configs.external)),
      ...configs.own.map(({ reference, name, id }) => ({ ...reference, ConfigID: id, ConfigName: name })),
    ],
  };
}

/**
 * Replaces network names with IDs, because stored specs reference networks by ID. A network that the deploy would
 * create has no ID yet, and keeps its name.
 */
async function withNetworkIds(api: Api, spec: ServiceSpec): Promise<ServiceSpec> {
  const attachments = (spec.TaskTemplate.Networks ?? []).map(async (attachment) => {
    const found = await findNetwork(api, attachment.Target, "swarm");
    return found?.Name === attachment.Target ? { ...attachment, Target: found.Id } : attachment;
  });
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, Networks: await Promise.all(attachments) } };
}
