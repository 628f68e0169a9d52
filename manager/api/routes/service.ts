import type { Random } from "../../../base/clock.ts";
import type * as answer from "../../../model/api/responses.ts";
import type { CommandResult } from "../../../model/cluster/command.ts";
import { parseRolloutScopes } from "../../../model/parse/rollout-scope.ts";
import { validateServiceSpec } from "../../../model/parse/service-check.ts";
import { parseServiceSpec } from "../../../model/parse/service-spec.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import { isPlaceholder } from "../../../model/service/placeholder.ts";
import { getMode, type Service } from "../../../model/service/service.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { isSame } from "../../../model/service/spec-equality.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { features } from "../../features/registry.ts";
import { describeRollouts, getUpdateOrder } from "../../plan/rollout/status.ts";
import { listCountedTasks } from "../../problems/task-counts.ts";
import type { ManagerBackend, ReadBackend } from "../backend.ts";
import { type ApiResponse, type Call, type ClusterRoute, json, readRoute } from "../call.ts";
import { respondCreated } from "../command-route.ts";
import { adjustSpec } from "../convert/adjust-spec.ts";
import { convertWarnings } from "../convert/meta.ts";
import { convertRuns } from "../convert/runs.ts";
import { convertService, type ServiceOptions } from "../convert/service.ts";
import { convertStatus } from "../convert/task.ts";
import { type Filters, hasLabels, matchesAny, readFilters } from "../filters.ts";
import { hasIdempotencyKey } from "../forwarding/idempotency.ts";
import { readJson } from "../http/body.ts";
import { jsonList } from "../http/json-list.ts";
import { parseObjectVersion, parseStrictBoolean } from "../http/query.ts";
import { createRowResponder } from "../http/row-response.ts";
import { pinStoredImage, rejectAmbiguousImage } from "../image/pin.ts";
import { findService, listVisibleServices } from "../rows.ts";
import { keepExtensionLabels } from "./extension-labels.ts";
import { listSpecWarnings, parseRegistryAuth } from "./service-request.ts";

export function serviceRoutes(): readonly ClusterRoute[] {
  return [
    readRoute("/services", "view", listServices),
    readRoute("/services/:id", "view", getService),
    readRoute("/skein/v1/services/:id/runs", "view", listRuns),
  ];
}

async function listServices(manager: ReadBackend, { query, minor }: Call): Promise<ApiResponse> {
  const filters = readFilters(query, ["id", "name", "label", "mode", "runtime"]);
  const withStatus = minor >= 41 && parseStrictBoolean(query, "status");
  const view = manager.view();
  const services = listVisibleServices(view).filter((service) => matches(service, filters));
  const now = manager.now();
  const rollouts = parseStrictBoolean(query, "rollout")
    ? describeRollouts(services, parseRolloutScopes(query.get("scope")), {
        view,
        now,
        describeTask: (task) => convertStatus(task, { now }),
        findWarning: (service) =>
          features.flatMap(({ findRolloutWarning }) => findRolloutWarning?.(view, service) ?? [])[0],
      })
    : undefined;
  return jsonList(services, (service) => ({
    ...inspectService(service, withStatus ? { tasks: listCountedTasks(view, service) } : {}),
    ...(rollouts && { RolloutStatus: rollouts.get(service.id) }),
  }));
}

function inspectService(service: Service, options: ServiceOptions): answer.Service {
  const response = convertService(service, options);
  for (const { inspect } of features) if (inspect !== undefined) Object.assign(response, inspect(service));
  return response;
}

function matches(service: Service, filters: Filters): boolean {
  const { spec } = getRequestedService(service);
  return (
    matchesAny(filters, "id", (value) => service.id.startsWith(value)) &&
    matchesAny(filters, "name", (value) => spec.Name.startsWith(value)) &&
    matchesAny(filters, "mode", (value) => getMode(spec.Mode).kind === value) &&
    matchesAny(filters, "runtime", (value) => spec.TaskTemplate.Runtime === value) &&
    hasLabels(filters, "label", spec.Labels) &&
    // `docker stack deploy --prune` would otherwise remove the placeholder, and open the URLs that it closes.
    !(filters.has("label") && isPlaceholder(service))
  );
}

export async function handleCreateService(manager: ManagerBackend, call: Call): Promise<ApiResponse> {
  const parsedSpec = parseSpec(call);
  const namedSpec = parsedSpec.Name === "" ? { ...parsedSpec, Name: generateServiceName(manager.random) } : parsedSpec;
  validateServiceSpec(namedSpec);
  // A concurrent deploy may have created the service, which this request then updates.
  const existing = manager.view().serviceByName(namedSpec.Name);
  const { spec, warnings, ...origin } = keepExtensionLabels(
    manager.view(),
    call,
    namedSpec,
    existing && getRequestedService(existing),
  );
  rejectAmbiguousImage(manager.view(), spec, existing && getRequestedService(existing).spec);
  const registryAuth = parseRegistryAuth(call);
  const auth = registryAuth === undefined ? {} : { registryAuth };
  const command = {
    kind: "createService",
    ...pinStoredImage(manager.view(), spec, undefined),
    ...auth,
    ...origin,
    ...parseOverwrite(call),
  } as const;
  return respondCreated(withSpecWarnings(manager, spec, await manager.submit(command, call.signal), warnings));
}

function withSpecWarnings(
  manager: ReadBackend,
  spec: ServiceSpec,
  result: CommandResult,
  labelWarnings: readonly string[],
): CommandResult {
  return {
    ...result,
    warnings: [
      ...labelWarnings,
      ...result.warnings,
      ...features.flatMap(({ getSpecWarnings }) => getSpecWarnings?.(spec) ?? []),
      ...listSpecWarnings(manager, spec),
    ],
  };
}

const respondWithService = createRowResponder(inspectService);

async function getService(manager: ReadBackend, { params, query, headers }: Call): Promise<ApiResponse> {
  const insertDefaults = parseStrictBoolean(query, "insertDefaults");
  const service = findService(manager.view(), params["id"] ?? "");
  const isForDockerCli = headers["user-agent"]?.startsWith("Docker-Client/") === true;
  const wasLastUpdateNoOp = manager.wasLastUpdateNoOp(service);
  const order = insertDefaults ? getUpdateOrder(manager.view(), service) : undefined;
  return respondWithService(service, { insertDefaults, order, isForDockerCli, wasLastUpdateNoOp });
}

export async function handleUpdateService(manager: ManagerBackend, call: Call): Promise<ApiResponse> {
  const version = parseObjectVersion(call.query, "service");
  const registryAuthFrom = parseEnumParameter(call.query, "registryAuthFrom", ["spec", "previous-spec"]);
  const rollback = parseEnumParameter(call.query, "rollback", ["none", "previous"]) === "previous";
  const sentSpec = parseSpec(call);
  // A rollback ignores the submitted spec, so that spec need not be valid.
  if (!rollback) validateServiceSpec(sentSpec);
  const registryAuth = parseRegistryAuth(call);
  const service = getRequestedService(findService(manager.view(), call.params["id"] ?? ""));
  const { id, meta, spec: before, updateStatus } = service;
  const {
    spec,
    warnings: labelWarnings,
    ...origin
  } = rollback ? { spec: sentSpec, warnings: [] } : keepExtensionLabels(manager.view(), call, sentSpec, service);
  if (!rollback) rejectAmbiguousImage(manager.view(), spec, before);
  const updateResult = await manager.submit(
    {
      kind: "updateService",
      id,
      version,
      ...(rollback ? { spec } : pinStoredImage(manager.view(), spec, service)),
      ...(registryAuth !== undefined && { registryAuth }),
      ...origin,
      registryAuthFrom,
      rollback,
      ...((spec.Mode.ReplicatedJob ?? spec.Mode.GlobalJob) !== undefined && { rerunsJob: shouldRerunJob(call) }),
      // Retry a failed release command or canary only if the request has the `registryAuthFrom` parameter or the
      // X-Registry-Auth header. `service scale` sends neither, so scaling never runs the release command.
      ...(updateStatus?.hold !== undefined && {
        retriesHold: call.query.has("registryAuthFrom") || "x-registry-auth" in call.headers,
      }),
      ...parseOverwrite(call),
    },
    call.signal,
  );
  const now = manager.view().service(id);
  const { warnings } = withSpecWarnings(
    manager,
    now === undefined ? spec : getRequestedService(now).spec,
    updateResult,
    labelWarnings,
  );
  // The update is a no-op if the version or the spec is unchanged. The spec must be checked too, because rerunning a
  // job creates a new version with the same spec.
  if (now !== undefined && (now.meta.version === meta.version || isSame(now.spec, before)))
    manager.recordNoOpUpdate(now);
  if (now?.meta.version !== meta.version) return json(200, convertWarnings(warnings));
  // Only `docker service update` sends this parameter. The warning is limited to that command, because a stack deploy
  // that changes nothing needs no warning.
  const isServiceUpdateCommand = !rollback && call.query.get("registryAuthFrom") === "spec";
  return json(200, convertWarnings(isServiceUpdateCommand ? [...warnings, formatNoOpWarning(now)] : warnings));
}

/**
 * Returns the warning for an update that changed nothing. Such an update may surprise the user. For example, if a
 * `--*-rm` flag matches nothing, the docker CLI reports no error and sends the unchanged spec.
 */
function formatNoOpWarning({ spec }: Service): string {
  return (
    `this update does not change service ${spec.Name}. A removal flag may have matched nothing: ` +
    "the docker CLI matches secrets and configs by name, not by ID"
  );
}

async function listRuns(manager: ReadBackend, { params }: Call): Promise<ApiResponse> {
  const service = findService(manager.view(), params["id"] ?? "");
  return json(200, convertRuns(service, [...manager.view().tasksOfService(service.id)]));
}

function parseSpec(call: Call): ServiceSpec {
  return adjustSpec(parseServiceSpec(readJson(call)), call.minor);
}

/**
 * Parses the `overwrite` parameter, which is a Skein extension. `skein stack deploy` sets it to "false" if the deploy
 * had to wait. This protects the changes of a newer deploy that may have finished during the wait.
 */
function parseOverwrite({ query }: Call): { readonly overwrite?: false } {
  return query.get("overwrite") === "false" ? { overwrite: false } : {};
}

/**
 * Whether an update with an unchanged spec must rerun the job. Docker clients expect a rerun on every update, as in
 * Swarm. The `skein` CLI expects a rerun only if it sends the `rerun` parameter. Requests from the `skein` CLI are
 * recognized by their idempotency key.
 */
function shouldRerunJob(call: Call): boolean {
  return call.query.has("rerun") ? parseStrictBoolean(call.query, "rerun") : !hasIdempotencyKey(call);
}

/** Parses an enum parameter. The first allowed value is the default. */
function parseEnumParameter<Word extends string>(
  query: URLSearchParams,
  name: string,
  allowed: readonly [Word, Word],
): Word {
  const value = query.get(name) ?? "";
  if (value === "") return allowed[0];
  const match = allowed.find((candidate) => candidate === value);
  if (match === undefined) throw new SkeinError("BAD_REQUEST", { reason: `unsupported ${name} value: ${value}` });
  return match;
}

const adjectives =
  "bold brave bright calm clever daring eager gentle happy keen kind lively lucid merry noble proud quick steady wise";
const surnames =
  "ampere bell bohr curie darwin euler faraday galileo hopper kepler lamport liskov newton noether pascal turing";

/** Generates an adjective_surname name for an unnamed service. */
function generateServiceName(random: Random): string {
  const pick = (words: string): string => {
    const choices = words.split(" ");
    return choices[Math.floor(random.fraction() * choices.length)] ?? "";
  };
  const suffix = Math.floor(random.fraction() * 1_000);
  return `${pick(adjectives)}_${pick(surnames)}${suffix}`;
}
