import { assertPresent } from "../../../../base/assert.ts";
import { runInSlices } from "../../../../base/io/slices.ts";
import { mapPausably, type Pausable, stopOnAbort } from "../../../../base/pausable.ts";
import type { Caller } from "../../../../model/cluster/access.ts";
import type { Command } from "../../../../model/cluster/command.ts";
import { readDocument } from "../../../../model/parse/schema.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";
import { invalid, SkeinError } from "../../../../model/shared/error.ts";
import { splitPreviewStack } from "../../../../model/shared/preview.ts";
import type {
  StackDeployResponse,
  StackPartResponse,
  StackRollbackRequest,
  StackServiceRequest,
} from "../../../../model/stack/api.ts";
import type { ManagerBackend } from "../../../api/backend.ts";
import { type ApiResponse, type Call, type ClusterRoute, json } from "../../../api/call.ts";
import { getIdParameter } from "../../../api/command-route.ts";
import { parseIdempotencyKey } from "../../../api/forwarding/idempotency.ts";
import { parseJson, readJson } from "../../../api/http/body.ts";
import { pinStoredImage, rejectAmbiguousImage } from "../../../api/image/pin.ts";
import { getReservedNames, listExtensionLabels, listStackServices } from "../../../api/routes/extension-labels.ts";
import { parseRegistryAuth } from "../../../api/routes/service-request.ts";
import { permissionError } from "../../../authz/rbac/errors.ts";
import { coversStack } from "../../../authz/rbac/images.ts";
import { coversPreview, getPreviewHint } from "../../../authz/rbac/previews.ts";
import type { RequestedService, RequestOptions } from "../control/request.ts";
import { findStackService } from "../history.ts";
import { getPruneExceptions } from "../prune.ts";
import { readComposeFields } from "./compose-routes.ts";
import {
  contentSchema,
  type DeployDocument,
  deploySchema,
  joinContent,
  type ParsedContent,
  parseContent,
  rollbackSchema,
} from "./parse.ts";
import { createPartStore } from "./parts.ts";

export const deployRoutes = [createRoute("deploy", deploy), createRoute("parts", addPart)];
export const rollbackRoute = createRoute("rollback", rollBack);

function createRoute(verb: string, handle: ClusterRoute["handle"]): ClusterRoute {
  return { method: "POST", path: `/skein/v1/stacks/:id/${verb}`, role: "deploy", isRepeatable: true, handle };
}

export function requireStackAccess(caller: Caller, stack: string): void {
  if (!coversStack(caller, stack))
    throw permissionError(caller, `permission to deploy stack ${stack}${getPreviewHint(caller, stack)}`);
}

async function addPart(manager: ManagerBackend, call: Call): Promise<ApiResponse> {
  // A new preview does not exist until its deploy, which is authorized separately.
  const preview = splitPreviewStack(getIdParameter(call));
  if (preview === undefined || !coversPreview(call.caller, preview))
    requireStackAccess(call.caller, getIdParameter(call));
  await runInSlices(stopOnAbort(parseContent(readDocument(contentSchema, readJson(call))), call.signal));
  const upload = { stack: getIdParameter(call), user: call.caller.name, uploadId: call.query.get("upload") ?? "" };
  const ID = manager.getComponent(createPartStore).add(upload, call.body);
  return json(201, { ID } satisfies StackPartResponse);
}

async function deploy(manager: ManagerBackend, call: Call): Promise<ApiResponse> {
  const request = readDocument(deploySchema, readJson(call));
  const options = parseOptions(call, request);
  const [{ id, requestKey }, { Parts = [] }] = [options, request];
  // The first attempt has consumed the parts. With new parts, the client's retry would count as another deploy.
  // A caller's access does not cover a preview that does not exist yet, but such a preview has no earlier attempt.
  if (Parts.length > 0 && requestKey !== undefined && coversStack(call.caller, id)) {
    const { stack, warnings } = await manager.submit({ kind: "findStackRequest", id, requestKey }, call.signal);
    if (stack !== undefined) return json(200, { ...stack, Warnings: warnings } satisfies StackDeployResponse);
  }
  const owner = { stack: id, user: call.caller.name };
  return await manager.getComponent(createPartStore).use(owner, Parts, async (parts) => {
    const command = await runInSlices(stopOnAbort(toDeployCommand(manager, options, request, parts), call.signal));
    const specs = command.services.map(({ spec }) => spec);
    return await submit(manager, call, { ...command, ...(await readComposeFields(manager, call, request, specs)) });
  });
}

function* toDeployCommand(
  manager: ManagerBackend,
  options: RequestOptions,
  request: DeployDocument,
  bodies: readonly Uint8Array[],
): Pausable<Command & { kind: "deployStack" }> {
  const [{ id: stack }, { Keep, StackNames = [], Prune, Atomic }] = [options, request];
  const parts: ParsedContent[] = [];
  for (const body of bodies) parts.push(yield* parseContent(readDocument(contentSchema, yield* parseJson(body))));
  const content = yield* joinContent(stack, [...parts, yield* parseContent(request)]);
  const services = yield* mapPausably(content.Services, (service) => toRequestedService(manager, stack, service));
  const builtNames = new Set(content.Services.flatMap(({ Spec, Built }) => (Built === true ? [Spec.Name] : [])));
  // This check depends on the images that the caller may see.
  yield* mapPausably(
    services.filter(({ spec }) => !builtNames.has(spec.Name)),
    ({ spec }) => rejectAmbiguousImage(manager.view(), spec, findStackService(manager.view(), stack, spec.Name)?.spec),
  );
  const { names: dnsNames } = getReservedNames(StackNames, listStackServices(manager.view(), stack));
  return {
    kind: "deployStack",
    ...options,
    services,
    networks: content.Networks,
    secrets: content.Secrets,
    configs: content.Configs,
    ...(Atomic !== undefined && { isAtomic: Atomic }),
    ...(request.Preview && { preview: request.Preview }),
    ...(dnsNames && { dnsNames }),
    ...(Prune === true && { pruneExcept: getPruneExceptions(content, Keep) }),
    inactive: Keep?.Services ?? [],
    warnings: [],
  };
}

function toRequestedService(
  manager: ManagerBackend,
  stack: string,
  { Spec, DependsOn = [], DeployLabels = [], RegistryAuth = "", TagImage }: StackServiceRequest<ServiceSpec>,
): RequestedService {
  const view = manager.view();
  const service = findStackService(view, stack, Spec.Name);
  const registryAuth = parseRegistryAuth({ headers: { "x-registry-auth": RegistryAuth } });
  return {
    ...pinStoredImage(view, Spec, service),
    dependsOn: DependsOn,
    ...(TagImage === true && { tagsImage: true, isPushed: true }),
    extensionLabels: listExtensionLabels(Spec, DeployLabels, service),
    ...(registryAuth !== undefined && { registryAuth }),
  };
}

async function rollBack(manager: ManagerBackend, call: Call): Promise<ApiResponse> {
  const { To: to, Keep: keep, Exact: isExact = false, ...request } = readDocument(rollbackSchema, readJson(call));
  return await submit(manager, call, {
    kind: "rollBackStack",
    ...parseOptions(call, request),
    ...(to !== undefined && { to }),
    ...(keep && { keep }),
    isExact,
  });
}

function parseOptions(
  call: Call,
  { Message, DryRun = false, TimeoutMs }: Omit<StackRollbackRequest, "Keep">,
): RequestOptions {
  const [id, key] = [getIdParameter(call), parseIdempotencyKey(call)];
  if (!/^[a-zA-Z0-9][\w-]{0,62}$/.test(id))
    throw invalid("invalid stack name: use up to 63 letters, digits, dashes and underscores");
  return {
    id,
    isDryRun: DryRun,
    ...(Message !== undefined && { message: Message }),
    ...(TimeoutMs !== undefined && { timeoutMs: TimeoutMs }),
    ...(call.caller.grantId && { grantId: call.caller.grantId }),
    ...(key && { requestKey: key.digest }),
  };
}

/** Responds once the revision is stored, and has taken the steps before its first wait. */
async function submit(
  manager: ManagerBackend,
  { signal }: Call,
  command: Command & { kind: "deployStack" | "rollBackStack" },
): Promise<ApiResponse> {
  let result = await manager.submit(command, signal);
  // A later attempt reports the files that are already stored as unchanged.
  const { Changes } = assertPresent(result.stack, "the result of a stack command");
  while (result.hasMore === true && result.stack?.Revision === undefined) {
    for (let specs = result.unstoredSpecs ?? []; specs.length > 0; )
      specs = (await manager.submit({ kind: "storeStackSpecs", id: command.id, specs }, signal)).unstoredSpecs ?? [];
    result = await manager.submit({ ...command, isResumed: true }, signal);
  }
  const response: StackDeployResponse = { Unchanged: false, ...result.stack, Changes, Warnings: result.warnings };
  try {
    while (result.hasMore === true) result = await manager.submit({ kind: "advanceStack", id: command.id }, signal);
  } catch (error) {
    // The revision is accepted. The controller repeats the step, and records a failure in the revision.
    if (!(error instanceof SkeinError)) throw error;
  }
  return json(200, response);
}
