import { SkeinError } from "../../../base/error.ts";
import type { Labels } from "../../../model/cluster/meta.ts";
import { privilegesOfNetworks, privilegesOfTask } from "../../rights/privileges.ts";
import { MissingRight } from "../../rights/route-right.ts";
import { memberOf, objectOf, textOf } from "../json.ts";
import type { Engine } from "./engine.ts";
import { limitedEngine } from "./limited-engine.ts";
import { pattern, type Target } from "./target.ts";
import type { VisibleObjects } from "./visible-objects.ts";

/**
 * Authorizes a non-admin caller's access to a target. Throws NOT_FOUND for another stack's container or exec session,
 * as if it did not exist. Throws FORBIDDEN if the caller may not run commands in the container.
 */
export async function limitedTarget(target: Target, objects: VisibleObjects, signal: AbortSignal): Promise<Target> {
  const limited = { ...target, engine: limitedEngine(target.engine, objects) };
  const [, version = "", noun, key = "", rest = ""] = pattern.exec(target.url) ?? [];
  if (noun === undefined) return limited;
  if (noun === "exec") {
    const session = await found(target.engine, `/exec/${key}/json`, signal);
    const container = await containerOf(target.engine, textOf(memberOf(session, "ContainerID")), signal);
    if (container === undefined || !objects.hasContainer(labelsOf(container))) throw missing("exec instance", key);
    if (memberOf(memberOf(session, "ProcessConfig"), "privileged") === true) throw lacksPrivileges(objects);
    requireUse(container, objects);
    return limited;
  }
  const container = await containerOf(target.engine, key, signal);
  if (container === undefined || !objects.hasContainer(labelsOf(container))) throw missing("container", key);
  if (/^\/(?:exec|archive|export)(?:\?|$)/.test(rest)) requireUse(container, objects);
  else if (objects.caller.role === "view") requireHarmlessTop(rest, objects);
  // Uses the ID, because another container could take the name after the check.
  return { ...limited, url: `${version}/containers/${textOf(memberOf(container, "Id"))}${rest}` };
}

/** Throws FORBIDDEN unless the caller has all the privileges that the container has. */
function requireUse(container: unknown, objects: VisibleObjects): void {
  const { caller } = objects;
  const task = objects.taskOf(labelsOf(container));
  if (task === undefined) {
    const reason = `${caller.name} has the role ${caller.role}: access to a standalone container requires the admin role`;
    throw new MissingRight(reason);
  }
  if (caller.privileged === true) return;
  const rows = task.attachments.flatMap(({ networkId }) => objects.networkOf(networkId) ?? []);
  const networks = rows.map(({ spec }) => spec.Name);
  const [privilege] = [...privilegesOfTask(caller, { spec: task.spec, networks }), ...privilegesOfNetworks(rows)];
  if (privilege === undefined) return;
  const reason =
    `${caller.name} (role ${caller.role}) lacks permission to use ${privilege}, which this container has ` +
    "(`skein access grant --privileged`)";
  throw new MissingRight(reason);
}

/** Restricts `ps` arguments, because some make it print process environments. */
function requireHarmlessTop(rest: string, { caller }: VisibleObjects): void {
  const [, query] = /^\/top\?(.*)$/.exec(rest) ?? [];
  const words = new URLSearchParams(query).get("ps_args") ?? "";
  if (["", "-ef", "-aux", "aux"].includes(words)) return;
  const reason = `${caller.name} has the role ${caller.role}: ps_args other than -ef and aux require the deploy role`;
  throw new MissingRight(reason);
}

function lacksPrivileges({ caller }: VisibleObjects): SkeinError {
  const reason = `${caller.name} has the role ${caller.role}: a privileged exec session requires the admin role`;
  return new MissingRight(reason);
}

async function containerOf(engine: Engine, key: string, signal: AbortSignal): Promise<unknown> {
  return key === "" ? undefined : await found(engine, `/containers/${key}/json`, signal);
}

async function found(engine: Engine, path: string, signal: AbortSignal): Promise<unknown> {
  const { status, value } = await engine.get(path, signal);
  return status === 200 ? value : undefined;
}

function labelsOf(container: unknown): Labels {
  return objectOf(memberOf(memberOf(container, "Config"), "Labels")) as Labels; // The cast follows Docker's API schema.
}

function missing(kind: string, key: string): SkeinError {
  return new SkeinError("NOT_FOUND", { kind, name: decodeURIComponent(key) });
}
