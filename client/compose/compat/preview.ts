import { omit } from "../../../base/collections.ts";
import type { Service } from "../../../model/api/responses.ts";
import type { Api } from "../../api/api.ts";
import type { ServiceSpec } from "../../api/service-spec.ts";
import type { ClientContext } from "../../context.ts";
import type { StackChange } from "../../stack/changes.ts";
import { findNetwork, rejectTakenNetwork } from "../../stack/networks.ts";
import type { Deployment } from "../../stack/request.ts";
import { previewFile } from "../../stack/secret-config.ts";
import { diffService, type ServiceChange } from "../convert/service-diff.ts";
import { namespaceLabel } from "../convert/stack-plan.ts";
import { planFiles, resolveServices, type StackFile } from "./objects.ts";
import { planOrder } from "./order.ts";
import { listRemovals } from "./prune.ts";
import { getSpecToSend, hasFailedRun } from "./services.ts";

/** Predicts the changes of `deployFromClient`, for managers that have no dry run. */
export async function previewFromClient(
  context: ClientContext,
  deployment: Deployment,
): Promise<readonly StackChange[]> {
  const { api } = context;
  await planOrder(api, deployment);
  const [changes, files]: [StackChange[], StackFile[]] = [[], []];
  for (const { Name: name } of deployment.plan.networks) {
    const found = await findNetwork(api, name, "swarm");
    const exists = found?.Name === name;
    if (exists && found.Labels?.[namespaceLabel] !== deployment.stack) await rejectTakenNetwork(api, name);
    changes.push({ kind: "network", name, effect: exists ? "keep" : "create", details: [] });
  }
  for (const file of await planFiles(context, deployment)) {
    const { kind, spec, source } = file;
    const { effect, name } = spec ? await previewFile(api, kind, spec) : { ...file, effect: "keep" as const };
    files.push({ ...file, name, isMissing: effect === "create" });
    const details = { create: name === source ? [] : ["new content"], change: ["labels"], keep: [] }[effect];
    changes.push({ kind, name, effect, details });
  }
  const outcome = new Map((await api.get<readonly Service[]>("/services")).map((service) => [service.ID, service]));
  for (const { ID } of deployment.pruned) outcome.delete(ID);
  for (const service of await resolveServices(api, deployment, files)) {
    const { before, spec } = service;
    const change = diffService(before?.Spec, await withNetworkIds(api, getSpecToSend(service)));
    const isRerun = change.effect === "keep" && before !== undefined && (await hasFailedRun(api, before));
    const rerun = isRerun && { effect: "restart" as const, details: ["the last run failed"] };
    changes.push({ kind: "service", name: spec.Name, ...change, ...previewResume(before, change), ...rerun });
    const updated = change.after && before && { Spec: change.after, PreviousSpec: before.Spec };
    if (before !== undefined) outcome.set(before.ID, { ...omit(before, ["UpdateStatus"]), ...updated });
  }
  for (const { kind, name, reason } of await listRemovals(api, deployment, files, [...outcome.values()]))
    changes.push({ kind, name, effect: "remove", details: [reason] });
  return changes;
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

/** Stored specs refer to networks by ID. A network that the deploy would create keeps its name. */
async function withNetworkIds(api: Api, spec: ServiceSpec): Promise<ServiceSpec> {
  const attachments = (spec.TaskTemplate.Networks ?? []).map(async (attachment) => {
    const found = await findNetwork(api, attachment.Target, "swarm");
    return found?.Name === attachment.Target ? { ...attachment, Target: found.Id } : attachment;
  });
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, Networks: await Promise.all(attachments) } };
}
