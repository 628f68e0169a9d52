import type { Service, ServiceCreateResponse, Task } from "../../../model/api/responses.ts";
import { type Api, ApiError, type Query } from "../../api/api.ts";
import { encodeFilters } from "../../api/filters.ts";
import type { ServiceSpec } from "../../api/service-spec.ts";
import type { ClientContext } from "../../context.ts";
import { isDeepEqual } from "../../equal.ts";
import { CliError } from "../../error.ts";
import { computeConvergence, getPreviousUpdateStartTime, type WaitTarget } from "../../service/convergence.ts";
import { sendSpec } from "../../service/spec/send.ts";
import { copyImage } from "../../stack/images.ts";
import type { Deployment, FileService } from "../../stack/request.ts";
import { listStackServices } from "../../stack/services.ts";
import { printWarnings } from "../../stack/warnings.ts";
import { getOriginQuery } from "./origin-query.ts";

/** Keeps the fields that would otherwise make an unchanged deploy look like a change. */
export function getSpecToSend({ spec, before }: FileService): ServiceSpec {
  if (before === undefined) return spec;
  const current = before.Spec.TaskTemplate;
  const { Image } = spec.TaskTemplate.ContainerSpec;
  const isSameDigest = Image.includes("@") && Image === current.ContainerSpec.Image;
  const task = isSameDigest ? copyImage(spec.TaskTemplate, current) : spec.TaskTemplate;
  return { ...spec, TaskTemplate: { ...task, ForceUpdate: current.ForceUpdate ?? 0 } };
}

/**
 * Creates or updates a service. The file defines the whole service, so it overwrites a concurrent change. Once the deploy
 * has waited, such a change is considered newer than the file, and is kept.
 */
export async function writeService(
  context: ClientContext,
  deployment: Deployment,
  service: FileService,
  hasWaited: boolean,
): Promise<WaitTarget> {
  const { key, spec, before } = service;
  try {
    return await send(context, service, {
      ...(hasWaited && { overwrite: "false" }),
      ...getOriginQuery(deployment, key),
    });
  } catch (error) {
    const isOutOfSequence = error instanceof ApiError && error.reason.includes("update out of sequence");
    if (hasWaited && before === undefined && isOutOfSequence)
      throw new CliError(`service ${spec.Name} was created by a concurrent deploy and was left unchanged`);
    if (hasWaited || !(error instanceof CliError)) throw error;
    const current = (await listStackServices(context.api, deployment.stack)).find(
      ({ Spec }) => Spec.Name === spec.Name,
    );
    if (current === undefined || isDeepEqual(current.Spec, before?.Spec)) throw error;
    return writeService(context, deployment, { ...service, before: current }, hasWaited);
  }
}

async function send({ api, terminal }: ClientContext, service: FileService, query: Query): Promise<WaitTarget> {
  const { before, auth } = service;
  const body = getSpecToSend(service);
  if (before === undefined) {
    terminal.printLine(`Creating service ${body.Name}`);
    const headers = auth === undefined ? {} : { "x-registry-auth": auth };
    const { ID, Warnings } = await api.post<ServiceCreateResponse>("/services/create", { query, body, headers });
    printWarnings(terminal, Warnings ?? []);
    return { id: ID };
  }
  terminal.printLine(`Updating service ${body.Name} (id: ${before.ID})`);
  const rerun = before.JobStatus === undefined ? undefined : String(await hasFailedRun(api, before));
  const result = await sendSpec(api, before, body, { auth, query: { ...query, rerun } });
  for (const warning of result.warnings) terminal.warn(`${warning}\n`);
  return {
    id: before.ID,
    previousUpdateStartTime: getPreviousUpdateStartTime(result.before),
    keptImage: result.keptImage,
  };
}

/** Whether the service is an unscheduled job with a failed task that the restart policy will not retry. */
export async function hasFailedRun(api: Api, service: Service): Promise<boolean> {
  if (service.JobStatus === undefined || service.Spec.Labels["skein.schedule"] !== undefined) return false;
  const tasks = await api.get<readonly Task[]>("/tasks", { filters: encodeFilters([], { service: [service.ID] }) });
  const { slots } = computeConvergence({ target: { id: service.ID }, service, tasks, nodes: [] });
  return slots.some(({ hasFailedPermanently }) => hasFailedPermanently);
}
