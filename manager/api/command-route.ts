import type * as answer from "../../model/api/responses.ts";
import type { Command, CommandResult } from "../../model/cluster/command.ts";
import { badRequest } from "../../model/shared/error.ts";
import type { ServiceId } from "../../model/shared/id.ts";
import type { ManagerBackend, ReadBackend } from "./backend.ts";
import { type ApiResponse, type Call, type ClusterRoute, empty, json } from "./call.ts";
import { convertWarnings, requireCreatedId } from "./convert/meta.ts";
import { findService } from "./rows.ts";

/** The route through which clients request a command. It is part of the command's definition. */
export type CommandRoute<Input> = Omit<ClusterRoute, "handle" | "read" | "replay"> & (SingleStep<Input> | OwnHandler);

interface SingleStep<Input> {
  /** Returns the command's fields. Throws SkeinError for an invalid request. */
  readonly parse: (call: Call, rows: ReadBackend) => Omit<Input, "kind">;
  /** Also builds the response to a retry with the same idempotency key. */
  readonly respond: (result: CommandResult) => ApiResponse;
  readonly replay?: never;
}

/** For a request that must wait for a node, submits several commands, or responds with more than the result. */
type OwnHandler = Pick<ClusterRoute, "handle" | "replay">;

export function toClusterRoute(kind: string, route: CommandRoute<Command>): ClusterRoute {
  if ("handle" in route) return route;
  const { parse, respond, ...settings } = route;
  const handle = async (manager: ManagerBackend, call: Call): Promise<ApiResponse> => {
    const command = { kind, ...parse(call, manager) } as Command; // The cast is safe because the route belongs to this kind.
    return respond(await manager.submit(command, call.signal));
  };
  return { ...settings, handle, replay: respond };
}

/** Creates the route `POST /skein/v1/services/{id}/{verb}`, which returns warnings like an update does. */
export function createActionRoute<Fields extends object>(
  verb: string,
  parseFields: (call: Call) => Fields,
): CommandRoute<Fields & { readonly id: ServiceId }> {
  return {
    method: "POST",
    path: `/skein/v1/services/:id/${verb}`,
    role: "deploy",
    parse: (call, rows) => ({ ...parseServiceId(call, rows), ...parseFields(call) }),
    respond: respondWithWarnings,
  };
}

/** Resolves the path parameter `id`, which may also be a service's name. */
export function parseServiceId(call: Call, rows: ReadBackend): { readonly id: ServiceId } {
  return { id: findService(rows.view(), getIdParameter(call)).id };
}

export function getIdParameter({ params }: Call): string {
  return params["id"] ?? "";
}

export function respondOk(): ApiResponse {
  return empty(200);
}

export function respondNoContent(): ApiResponse {
  return empty(204);
}

export function respondCreated({ id, warnings }: CommandResult): ApiResponse {
  return json(201, { ID: requireCreatedId(id), ...convertWarnings(warnings) } satisfies answer.ServiceCreateResponse);
}

/** `Warnings` is null if there are no warnings, as in Docker's API. */
export function respondWithWarnings({ warnings }: CommandResult): ApiResponse {
  return json(200, convertWarnings(warnings));
}

/** `Warnings` is always an array. */
export function respondWithWarningList({ warnings }: CommandResult): ApiResponse {
  return json(200, { Warnings: warnings });
}

export function parseRevision({ query }: Call): number {
  const to = query.get("to") ?? "";
  if (!/^[1-9]\d{0,8}$/.test(to)) throw badRequest(`invalid revision '${to}'`);
  return Number(to);
}
