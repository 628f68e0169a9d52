import type { Service } from "../../../model/api/responses.ts";
import type { Api } from "../../api/api.ts";
import type { ServiceSpec } from "../../api/service-spec.ts";
import type { ClientContext } from "../../context.ts";
import { CliError } from "../../error.ts";
import type { StackChange } from "../../stack/changes.ts";
import { findNetwork } from "../../stack/networks.ts";
import type { Deployment } from "../../stack/request.ts";
import { previewFile } from "../../stack/secret-config.ts";
import { diffService, type ServiceChange } from "../convert/service-diff.ts";
import { type NetworkRequest, namespaceLabel } from "../convert/stack-plan.ts";
import { listOutdatedVersions, planFiles, type StackFile } from "./objects.ts";
import { planOrder } from "./order.ts";
import { findUnusedObjects } from "./prune.ts";
import { getSpecToSend, hasFailedRun, resolveServices } from "./services.ts";

/** Predicts the changes of `deployFromClient`, for managers that have no dry run. */
export async function previewFromClient(
  context: ClientContext,
  deployment: Deployment,
): Promise<readonly StackChange[]> {
  const { api } = context;
  const { stack, plan, options, existing, pruned } = deployment;
  await planOrder(api, deployment);
  const changes = await Promise.all(plan.networks.map((network) => previewNetwork(api, network)));
  const files: StackFile[] = [];
  for (const file of await planFiles(context, deployment)) {
    const { effect, name, older } =
      file.spec === undefined ? { ...file, effect: "keep" as const } : await previewFile(api, file.kind, file.spec);
    files.push({ ...file, name, older, isMissing: effect === "create" });
    const details = { create: name === file.source ? [] : ["new content"], change: ["labels"], keep: [] }[effect];
    changes.push(createChange(file.kind, name, effect, ...details));
  }
  for (const service of await resolveServices(api, deployment, files)) {
    const { before, spec } = service;
    const change = diffService(before?.Spec, await withNetworkIds(api, getSpecToSend(service)));
    const retry = { ...previewResume(before, change), ...(await previewRerun(api, before, change)) };
    changes.push({ kind: "service", name: spec.Name, ...change, ...retry });
  }
  const rollbackSpecs = existing
    .filter((service) => !pruned.includes(service))
    .map(({ Spec, PreviousSpec }) =>
      changes.some(({ name, after }) => name === Spec.Name && after !== undefined) ? Spec : PreviousSpec,
    );
  const outdated = files.flatMap((file) =>
    listOutdatedVersions(stack, file, rollbackSpecs).map(({ Spec }) =>
      createChange(file.kind, Spec.Name, "remove", "superseded by newer versions"),
    ),
  );
  return [...changes, ...outdated, ...(options.prune === true ? await previewPrune(api, deployment) : [])];
}

async function previewPrune(api: Api, deployment: Deployment): Promise<readonly StackChange[]> {
  const { services, pruned } = deployment;
  const replaced = new Set([...services.map(({ spec }) => spec.Name), ...pruned.map(({ Spec }) => Spec.Name)]);
  const unusedObjects = await findUnusedObjects(api, deployment, ({ Spec }) => !replaced.has(Spec.Name));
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
  return createChange("network", Name, "keep");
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
