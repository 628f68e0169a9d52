import { asObject, asString, getField } from "../../../base/json.ts";
import type { Labels } from "../../../model/cluster/meta.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { listNetworkPrivileges, listTaskPrivileges } from "../../authz/rbac/privileges.ts";
import { PermissionDeniedError } from "../../authz/rbac/routes.ts";
import type { Engine } from "./engine.ts";
import { restrictEngine } from "./restricted-engine.ts";
import { withoutLogDetails } from "./secret-env.ts";
import { type EngineTarget, targetUrlPattern } from "./target.ts";
import type { VisibleObjects } from "./visible-objects.ts";

/**
 * Authorizes a non-admin caller's access to a target. Throws NOT_FOUND for another stack's container or exec session,
 * as if it did not exist. Throws FORBIDDEN if the caller may not run commands in the container.
 */
export async function restrictTarget(
  target: EngineTarget,
  objects: VisibleObjects,
  signal: AbortSignal,
): Promise<EngineTarget> {
  const restrictedTarget = { ...target, engine: restrictEngine(target.engine, objects) };
  const [, version = "", noun, key = "", rest = ""] = targetUrlPattern.exec(target.url) ?? [];
  if (noun === undefined) return restrictedTarget;
  if (noun === "exec") {
    const session = await fetchIfExists(target.engine, `/exec/${key}/json`, signal);
    const container = await fetchContainer(target.engine, asString(getField(session, "ContainerID")), signal);
    if (container === undefined || !objects.hasContainer(getLabels(container)))
      throw notFoundError("exec instance", key);
    if (getField(getField(session, "ProcessConfig"), "privileged") === true) throw privilegedExecError(objects);
    requireExecPermission(container, objects);
    return restrictedTarget;
  }
  const container = await fetchContainer(target.engine, key, signal);
  if (container === undefined || !objects.hasContainer(getLabels(container))) throw notFoundError("container", key);
  if (/^\/(?:exec|archive|export)(?:\?|$)/.test(rest)) requireExecPermission(container, objects);
  else if (objects.caller.role === "view") requireSafePsArgs(rest, objects);
  // Address the container by its ID, because another container could take over the name after the permission check.
  const url = `${version}/containers/${asString(getField(container, "Id"))}${rest}`;
  return { ...restrictedTarget, url: withoutLogDetails(url, container) };
}

/** Throws FORBIDDEN unless the caller has all the privileges that the container has. */
function requireExecPermission(container: unknown, objects: VisibleObjects): void {
  const { caller } = objects;
  const task = objects.getTask(getLabels(container));
  if (task === undefined) {
    const reason = `${caller.name} has the role ${caller.role}: access to a standalone container requires the admin role`;
    throw new PermissionDeniedError(reason);
  }
  if (caller.privileged === true) return;
  const rows = task.attachments.flatMap(({ networkId }) => objects.getNetwork(networkId) ?? []);
  const networks = rows.map(({ spec }) => spec.Name);
  const [privilege] = [...listTaskPrivileges(caller, { spec: task.spec, networks }), ...listNetworkPrivileges(rows)];
  if (privilege === undefined) return;
  const reason =
    `${caller.name} (role ${caller.role}) lacks permission to use ${privilege}, which this container has ` +
    "(`skein access grant --privileged`)";
  throw new PermissionDeniedError(reason);
}

/** Restricts the arguments of `ps`, because some arguments make `ps` print the environment variables of processes. */
function requireSafePsArgs(rest: string, { caller }: VisibleObjects): void {
  const [, query] = /^\/top\?(.*)$/.exec(rest) ?? [];
  const psArgs = new URLSearchParams(query).get("ps_args") ?? "";
  if (["", "-ef", "-aux", "aux"].includes(psArgs)) return;
  const reason = `${caller.name} has the role ${caller.role}: ps_args values other than "-ef" and "aux" require the deploy role`;
  throw new PermissionDeniedError(reason);
}

function privilegedExecError({ caller }: VisibleObjects): SkeinError {
  const reason = `${caller.name} has the role ${caller.role}: a privileged exec session requires the admin role`;
  return new PermissionDeniedError(reason);
}

async function fetchContainer(engine: Engine, key: string, signal: AbortSignal): Promise<unknown> {
  return key === "" ? undefined : await fetchIfExists(engine, `/containers/${key}/json`, signal);
}

async function fetchIfExists(engine: Engine, path: string, signal: AbortSignal): Promise<unknown> {
  const { status, value } = await engine.get(path, signal);
  return status === 200 ? value : undefined;
}

function getLabels(container: unknown): Labels {
  return asObject(getField(getField(container, "Config"), "Labels")) as Labels; // The cast follows Docker's API schema.
}

function notFoundError(kind: string, key: string): SkeinError {
  return new SkeinError("NOT_FOUND", { kind, name: decodeURIComponent(key) });
}
