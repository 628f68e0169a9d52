import { isDeepStrictEqual } from "node:util";
import { asObject, asString } from "../../../base/json.ts";
import { toPrintable } from "../../../base/printable.ts";
import type * as answer from "../../../model/api/responses.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { isImageReference } from "../../../model/parse/image-reference.ts";
import { parseServiceSpec } from "../../../model/parse/service-spec.ts";
import { isSameSpec, isUnpinnedFormOf } from "../../../model/service/canonical-spec.ts";
import { getCredentialsHint } from "../../../model/service/registry-auth.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { type ApiResponse, bufferResponse, type Call, json } from "../call.ts";
import { adjustSpec } from "../convert/adjust-spec.ts";
import { readJson } from "../http/body.ts";
import { FailedLookups } from "../image/failed-lookups.ts";
import { inspectDistribution, readErrorMessage, resolveTag } from "../image/resolve.ts";
import type { LocalContext, LocalRoute } from "../local-route.ts";
import { withPredefinedNetworkNames } from "../network/predefined-ids.ts";

/** Routes that need the current digest of an image tag. This node's engine fetches the digest from the registry. */
export function digestRoutes(): readonly LocalRoute[] {
  const failures = new FailedLookups();
  return [
    {
      method: "GET",
      path: "/distribution/*",
      role: "deploy",
      handle: (context, call) => getDistribution(context, call, failures),
    },
    {
      method: "POST",
      path: "/services/:id/update",
      role: "deploy",
      handle: async (context, call) =>
        updateService(context, await withPredefinedNetworkNames(context, call), failures),
    },
  ];
}

/**
 * Serves `GET /distribution`. Clients pin a service's image to the digest in this response. If this request fails,
 * clients send only the tag in the service spec.
 */
async function getDistribution(context: LocalContext, call: Call, failures: FailedLookups): Promise<ApiResponse> {
  const image = call.path.replace(/^\/distribution\/|\/json$/g, "");
  const response = await inspectDistribution(context, call, image);
  if (response.status !== 200) failures.record(call.caller, image, readErrorMessage(response));
  return response;
}

/**
 * Resolves the image tag to a digest if a service is pinned to a digest but the update contains only a tag. Docker CLI
 * 29 always sends only the tag. The leader ignores an unchanged tag, so without this step the service would keep
 * running the old image after a new image was pushed under the same tag.
 */
async function updateService(context: LocalContext, call: Call, failures: FailedLookups): Promise<ApiResponse> {
  const container = asObject(asObject(asObject(readJson(call))["TaskTemplate"])["ContainerSpec"]);
  const image = asString(container["Image"]);
  const isRollback = call.query.get("rollback") === "previous";
  if (isRollback || image.includes("@") || !isImageReference(image)) return context.cluster(call);
  const lookupError = failures.take(call.caller, image);
  const service = await readService(context, call);
  if (service === undefined) return context.cluster(call);
  if (!getImage(service).includes("@")) return updateUnpinnedService(context, call, service, lookupError);
  const tag = /:[^/]+$/.test(image) ? image : `${image}:latest`;
  const query = new URLSearchParams({ stack: asString(asObject(asObject(readJson(call))["Labels"])[stackLabel]) });
  const resolution = await resolveTag(
    context,
    { ...toGetCall(call, `/distribution/${tag}/json`), query },
    tag,
    service.ID,
  );
  if ("failure" in resolution)
    return updateWithUnresolvedTag(context, call, { service, tag, reason: resolution.failure });
  // If the tag still points to the same digest, keep the stored image reference and platforms, so that the update is a
  // no-op.
  const isTagUnchanged =
    isUnpinnedFormOf(image, getImage(service)) && getImage(service).endsWith(`@${resolution.digest}`);
  return context.cluster(
    isTagUnchanged
      ? withImage(call, getImage(service), service.Spec.TaskTemplate.Placement?.Platforms)
      : withImage(call, `${tag}@${resolution.digest}`, resolution.platforms),
  );
}

/**
 * Updates a service whose image is not pinned to a digest. If the tag is unchanged, the leader restarts no tasks, so
 * the user gets a warning. `lookupError` is set if the client tried and failed to resolve the tag.
 */
async function updateUnpinnedService(
  context: LocalContext,
  call: Call,
  service: answer.Service,
  lookupError?: string,
): Promise<ApiResponse> {
  const response = await context.cluster(call);
  const isNoOpUpdate = isServiceUpdateCommand(call) && isUnchanged(call, service);
  if (response.status !== 200 || (lookupError === undefined && !isNoOpUpdate)) return response;
  const updatedService = await readUpdatedService(context, call, service);
  if (!isDeepStrictEqual(updatedService.Spec.TaskTemplate, service.Spec.TaskTemplate)) return response;
  const [image, name] = [getImage(service), service.Spec.Name];
  const cause =
    lookupError === undefined ? `image ${image} is not pinned to a digest` : describeFailure(image, lookupError);
  const effect = `The tasks of ${name} keep running the image that they were started with`;
  return withWarning(
    response,
    `${cause}. ${effect}. To pull the tag again, run: docker service update --force ${name}`,
  );
}

function describeFailure(tag: string, reason: string): string {
  const hint = getCredentialsHint(reason);
  return `failed to resolve image ${tag}: ${toPrintable(reason.trim())}${hint === undefined ? "" : ` - ${hint}`}`;
}

interface UnresolvedTag {
  readonly service: answer.Service;
  readonly tag: string;
  readonly reason: string;
}

/**
 * Updates a service whose image tag could not be resolved. A stack deploy, or an update that contains other changes,
 * succeeds with a warning, because these operations must keep working during a registry outage.
 */
async function updateWithUnresolvedTag(
  context: LocalContext,
  call: Call,
  { service, tag, reason }: UnresolvedTag,
): Promise<ApiResponse> {
  const failure = describeFailure(tag, reason);
  const keptImageWarning = `${failure}. Service ${service.Spec.Name} keeps running ${getImage(service)}`;
  if (isServiceUpdateCommand(call) && isUnchanged(call, service))
    throw new SkeinError("UNAVAILABLE", { reason: keptImageWarning });
  const response = await context.cluster(call);
  if (response.status !== 200) return response;
  // Read the service again to find out whether it still has the old digest. The leader keeps that digest unless other
  // changes in the update replace the tasks.
  const updatedService = await readUpdatedService(context, call, service);
  if (isUnpinnedFormOf(tag, getImage(updatedService)))
    return withWarning(response, keptImageWarning, { KeptImage: getImage(updatedService) });
  const unpinnedWarning = `Service ${service.Spec.Name} is no longer pinned to a digest: each node pulls the tag, or uses its cached image`;
  return withWarning(response, `${failure}. ${unpinnedWarning}`);
}

/**
 * Whether the request comes from `docker service update`, which sends at least one of these parameters. `stack deploy`
 * sends neither.
 */
function isServiceUpdateCommand({ query }: Call): boolean {
  return query.has("registryAuthFrom") || query.has("rollback");
}

/**
 * Whether the update would have no effect. Always false for a job or a paused update, because submitting the same spec
 * reruns the job or resumes the update.
 */
function isUnchanged(call: Call, { Spec, UpdateStatus, JobStatus }: answer.Service): boolean {
  if (JobStatus !== undefined || UpdateStatus?.State?.endsWith("paused")) return false;
  try {
    return isSameSpec(Spec, adjustSpec(parseServiceSpec(readJson(call)), call.minor));
  } catch {
    return false; // The spec is invalid, and the leader will report that.
  }
}

/**
 * Fetches the service. The timeout for finding a leader is the same as for the update itself. Returns undefined if the
 * service does not exist. The update then fails with the leader's error.
 */
async function readService(context: LocalContext, call: Call): Promise<answer.Service | undefined> {
  const path = `/services/${encodeURIComponent(call.params["id"] ?? "")}`;
  const { status, body } = await bufferResponse(context.cluster(toGetCall(call, path)));
  const value: unknown = JSON.parse(body.toString("utf8"));
  if (status >= 500) throw new SkeinError("UNAVAILABLE", { reason: asString(asObject(value)["message"]) });
  return status === 200 ? (value as answer.Service) : undefined; // The cast is safe because Skein generated the response.
}

/** Reads the service after the update. The update is already committed, so a failed read must not fail the request. */
async function readUpdatedService(
  context: LocalContext,
  call: Call,
  previous: answer.Service,
): Promise<answer.Service> {
  return (await readService(context, call).catch(() => undefined)) ?? previous;
}

function getImage({ Spec }: answer.Service): string {
  return Spec.TaskTemplate.ContainerSpec.Image;
}

function withImage(call: Call, Image: string, Platforms: unknown): Call {
  const spec = asObject(readJson(call));
  const task = asObject(spec["TaskTemplate"]);
  const TaskTemplate = {
    ...task,
    ContainerSpec: { ...asObject(task["ContainerSpec"]), Image },
    Placement: { ...asObject(task["Placement"]), Platforms },
  };
  return { ...call, body: Buffer.from(JSON.stringify({ ...spec, TaskTemplate })) };
}

async function withWarning(
  response: ApiResponse,
  warning: string,
  more: Partial<answer.ServiceUpdateResponse> = {},
): Promise<ApiResponse> {
  const { body } = await bufferResponse(Promise.resolve(response));
  const { Warnings } = JSON.parse(body.toString("utf8")) as answer.Warnings; // The cast is safe because Skein generated the response.
  return json(200, { Warnings: [...(Warnings ?? []), warning], ...more });
}

function toGetCall(call: Call, path: string): Call {
  const url = `/v1.${call.minor}${path}`;
  return { ...call, method: "GET", url, path, query: new URLSearchParams(), body: new Uint8Array() };
}
