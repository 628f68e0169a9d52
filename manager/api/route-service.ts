import type { Random } from "../../base/clock.ts";
import { SkeinError } from "../../base/error.ts";
import type * as answer from "../../model/api/responses.ts";
import { validateServiceSpec } from "../../model/parse/service-check.ts";
import { parseServiceSpec } from "../../model/parse/service-spec.ts";
import { getMode, type Service } from "../../model/service/service.ts";
import type { ServiceSpec } from "../../model/service/spec.ts";
import { isSame } from "../../model/service/spec-equality.ts";
import { adjustSpec } from "./adjust-spec.ts";
import { type Answer, type Call, type ClusterRoute, empty, json, readRoute } from "./call.ts";
import { hasKey } from "./change-key.ts";
import { convertWarnings, madeId } from "./convert-meta.ts";
import { convertRuns } from "./convert-runs.ts";
import { convertService } from "./convert-service.ts";
import { anyOf, type Filters, filtersOf, hasLabels } from "./filters.ts";
import { readJson } from "./http/body.ts";
import { strictFlag, versionOf } from "./http/query.ts";
import { jsonList } from "./json-list.ts";
import { withLimitWarnings } from "./limit-warnings.ts";
import type { ManagerPort, ReadPort } from "./port.ts";
import { randomName } from "./random-name.ts";
import { findService, servicesOf } from "./rows.ts";

export function serviceRoutes(random: Random): readonly ClusterRoute[] {
  return [
    readRoute("/services", listServices),
    { method: "POST", path: "/services/create", handle: (manager, call) => createService(manager, call, random) },
    readRoute("/services/:id", getService),
    { method: "POST", path: "/services/:id/update", handle: updateService },
    { method: "DELETE", path: "/services/:id", handle: removeService },
    readRoute("/skein/v1/services/:id/runs", listRuns),
  ];
}

async function listServices(manager: ReadPort, { query, minor }: Call): Promise<Answer> {
  const filters = filtersOf(query, ["id", "name", "label", "mode", "runtime"]);
  const withStatus = minor >= 41 && strictFlag(query, "status");
  const view = manager.view();
  const services = servicesOf(view).filter((service) => matches(service, filters));
  return jsonList(services, (service) =>
    convertService(service, withStatus ? { tasks: view.tasksOfService(service.id) } : {}),
  );
}

function matches(service: Service, filters: Filters): boolean {
  const { spec } = service;
  return (
    anyOf(filters, "id", (value) => service.id.startsWith(value)) &&
    anyOf(filters, "name", (value) => spec.Name.startsWith(value)) &&
    anyOf(filters, "mode", (value) => getMode(spec.Mode).kind === value) &&
    anyOf(filters, "runtime", (value) => spec.TaskTemplate.Runtime === value) &&
    hasLabels(filters, "label", spec.Labels)
  );
}

async function createService(manager: ManagerPort, call: Call, random: Random): Promise<Answer> {
  const parsed = specOf(call);
  const spec = parsed.Name === "" ? { ...parsed, Name: randomName(random) } : parsed;
  validateServiceSpec(spec);
  const registryAuth = registryAuthOf(call);
  const auth = registryAuth === undefined ? {} : { registryAuth };
  const command = { kind: "createService", spec, ...auth, ...overwriteOf(call) } as const;
  const { id, warnings } = withLimitWarnings(manager, spec, await manager.submit(command, call.signal));
  const created: answer.ServiceCreateResponse = { ID: madeId(id), ...convertWarnings(warnings) };
  return json(201, created);
}

async function getService(manager: ReadPort, { params, query }: Call): Promise<Answer> {
  const insertDefaults = strictFlag(query, "insertDefaults");
  const service = findService(manager.view(), params["id"] ?? "");
  return json(200, convertService(service, { insertDefaults, wasAskedAgain: manager.wasAskedAgain(service) }));
}

async function updateService(manager: ManagerPort, call: Call): Promise<Answer> {
  const version = versionOf(call.query, "service");
  const registryAuthFrom = wordOf(call.query, "registryAuthFrom", ["spec", "previous-spec"]);
  const rollback = wordOf(call.query, "rollback", ["none", "previous"]) === "previous";
  const spec = specOf(call);
  // A rollback ignores the submitted spec, which may be an invalid spec that an older version accepted.
  if (!rollback) validateServiceSpec(spec);
  const registryAuth = registryAuthOf(call);
  const { id, meta, spec: before } = findService(manager.view(), call.params["id"] ?? "");
  const updated = await manager.submit(
    {
      kind: "updateService",
      id,
      version,
      spec,
      ...(registryAuth !== undefined && { registryAuth }),
      registryAuthFrom,
      rollback,
      ...((spec.Mode.ReplicatedJob ?? spec.Mode.GlobalJob) !== undefined && { rerunsJob: rerunsJob(call) }),
      ...overwriteOf(call),
    },
    call.signal,
  );
  const now = manager.view().service(id);
  const { warnings } = withLimitWarnings(manager, now?.spec ?? spec, updated);
  // A job that runs again gets a new version, although its spec is the same.
  if (now !== undefined && (now.meta.version === meta.version || isSame(now.spec, before))) manager.noteAskedAgain(now);
  if (now?.meta.version !== meta.version) return json(200, convertWarnings(warnings));
  // Of the docker commands, only `service update` sends this parameter. A no-op deploy needs no warning.
  const isByFlags = !rollback && call.query.get("registryAuthFrom") === "spec";
  return json(200, convertWarnings(isByFlags ? [...warnings, unchanged(now)] : warnings));
}

/**
 * Returns the warning for a no-op update. If a removal flag matches nothing, the docker CLI reports no error and sends
 * the spec unchanged.
 */
function unchanged({ spec }: Service): string {
  return (
    `this update does not change service ${spec.Name}. A removal flag may have matched nothing: ` +
    "the docker CLI matches secrets and configs by name, not by ID"
  );
}

async function removeService(manager: ManagerPort, { params, signal }: Call): Promise<Answer> {
  const { id } = findService(manager.view(), params["id"] ?? "");
  await manager.submit({ kind: "removeService", id }, signal);
  return empty(200);
}

async function listRuns(manager: ReadPort, { params }: Call): Promise<Answer> {
  return json(200, convertRuns(findService(manager.view(), params["id"] ?? "")));
}

function specOf(call: Call): ServiceSpec {
  return adjustSpec(parseServiceSpec(readJson(call)), call.minor);
}

/**
 * Parses `overwrite`, a Skein extension. `skein stack deploy` sends "false" after it has waited, because a newer deploy
 * may have finished by then.
 */
function overwriteOf({ query }: Call): { readonly overwrite?: false } {
  return query.get("overwrite") === "false" ? { overwrite: false } : {};
}

/**
 * Swarm runs a job again on every update, and Docker's clients expect that. Every version of `skein` sends an idempotency key, and expects
 * an unchanged job to run again only with Skein's parameter `rerun`.
 */
function rerunsJob(call: Call): boolean {
  return call.query.has("rerun") ? strictFlag(call.query, "rerun") : !hasKey(call);
}

/** A missing header and "e30=" (an empty object) both mean that no credentials were sent. */
function registryAuthOf({ headers }: Call): string | undefined {
  const auth = headers["x-registry-auth"] ?? "";
  return auth === "" || /^e30=*$/.test(auth) ? undefined : auth;
}

/** Parses an enum parameter. The first allowed value is the default. */
function wordOf<Word extends string>(query: URLSearchParams, name: string, words: readonly [Word, Word]): Word {
  const value = query.get(name) ?? "";
  if (value === "") return words[0];
  const word = words.find((candidate) => candidate === value);
  if (word === undefined) throw new SkeinError("BAD_REQUEST", { reason: `unsupported ${name} value: ${value}` });
  return word;
}
