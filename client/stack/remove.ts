import type { Network, SecretOrConfig, Service, Task } from "../../model/api/responses.ts";
import type { Labels } from "../../model/cluster/meta.ts";
import { everyLoss } from "../../model/shared/loss-names.ts";
import { type Api, ignoreNotFound, type Query } from "../api/api.ts";
import { encodeFilters } from "../api/filters.ts";
import { orderRemovals } from "../compose/convert/removals.ts";
import { namespaceLabel } from "../compose/convert/stack-plan.ts";
import type { ClientContext } from "../context.ts";
import { CliError } from "../error.ts";
import { waitFor } from "../wait.ts";
import { findPreview, getPreviewPath, mayBePreview } from "./previews.ts";
import { getStackPath } from "./revisions.ts";

/** The maximum number of attempts to remove the stack's objects. */
const maxRounds = 3;

/**
 * Removes all objects with the stack's label, including objects from a concurrent deploy. Stops after a few rounds if
 * another client keeps recreating the stack.
 */
export async function removeStack(context: ClientContext, stack: string): Promise<"removed" | "deployed" | "failed"> {
  const { api, terminal } = context;
  if (mayBePreview(stack) && (await removePreview(context, stack))) return "removed";
  const seenIds = new Set<string>();
  let query: Query = {};
  let failures: readonly string[] = [];
  for (let rounds = 0; ; rounds += 1) {
    const objects = await listStackObjects(api, stack);
    if (objects.length === 0 && rounds === 0) terminal.warn(`Nothing found in stack: ${stack}\n`);
    if (objects.length === 0) return "removed";
    // Docker Swarm does not have this route.
    if (rounds === 0) {
      const path = `/skein/v1/stacks/${encodeURIComponent(stack)}/removal` as const;
      const accepted = (await ignoreNotFound(api.post(path)))?.Warnings ?? [];
      // The losses of the whole stack include those of its single services.
      if (accepted.length > 0) query = { accept: everyLoss };
    }
    const hasNewObjects = objects.some(({ id }) => !seenIds.has(id));
    if (hasNewObjects && rounds === maxRounds) {
      terminal.warn(`Stack ${stack} was recreated by a concurrent deploy\n`);
      return "deployed";
    }
    if (!hasNewObjects) break;
    failures = await removeAll(context, objects, query);
    for (const { id } of objects) seenIds.add(id);
  }
  for (const failure of failures) terminal.warn(`${failure}\n`);
  if (failures.length === 0) return "removed";
  terminal.warn(`Failed to remove some resources from stack: ${stack}\n`);
  return "failed";
}

/** Returns false if the stack is not a preview. The managers finish the removal in the background. */
async function removePreview({ api, terminal }: ClientContext, stack: string): Promise<boolean> {
  if ((await ignoreNotFound(api.delete(getPreviewPath(stack)).then(() => true))) === undefined) return false;
  terminal.printLine(`Removing preview ${stack} with its volumes and images`);
  const hosts = (await findPreview(api, stack))?.WaitingFor ?? [];
  if (hosts.length > 0) terminal.printLine(`The removal finishes when these nodes are back: ${hosts.join(", ")}`);
  return true;
}

interface StackObject {
  readonly kind: "service" | "secret" | "config" | "network";
  readonly id: string;
  readonly name: string;
  readonly labels: Labels;
}

/**
 * Lists the stack's objects in removal order. Services come first, because the managers refuse to remove an object that
 * a service still uses.
 */
async function listStackObjects(api: Api, stack: string): Promise<readonly StackObject[]> {
  const filters = encodeFilters([], { label: [`${namespaceLabel}=${stack}`] });
  // Check the stack label again. If a daemon or proxy ignored the filter, this command would otherwise remove the
  // objects of other stacks.
  const belongsToStack = (labels: Labels | null | undefined): boolean => labels?.[namespaceLabel] === stack;
  const services = (await api.get<readonly Service[]>("/services", { filters })).filter(({ Spec }) =>
    belongsToStack(Spec.Labels),
  );
  const networks = (await api.get<readonly Network[]>("/networks", { filters })).filter(({ Labels }) =>
    belongsToStack(Labels),
  );
  const secrets = (await api.get<readonly SecretOrConfig[]>("/secrets", { filters })).filter(({ Spec }) =>
    belongsToStack(Spec.Labels),
  );
  const configs = (await api.get<readonly SecretOrConfig[]>("/configs", { filters })).filter(({ Spec }) =>
    belongsToStack(Spec.Labels),
  );
  const toStackObject = (
    kind: StackObject["kind"],
    id: string,
    spec: { Name: string; Labels: Labels | null },
  ): StackObject => ({ kind, id, name: spec.Name, labels: spec.Labels ?? {} });
  return [
    ...orderRemovals(services).map(({ ID, Spec }) => toStackObject("service", ID, Spec)),
    ...secrets.map(({ ID, Spec }) => toStackObject("secret", ID, Spec)),
    ...configs.map(({ ID, Spec }) => toStackObject("config", ID, Spec)),
    ...networks.map((network) => toStackObject("network", network.Id, network)),
  ];
}

/** Returns an error message for each object that could not be removed. */
async function removeAll(
  { api, terminal }: ClientContext,
  objects: readonly StackObject[],
  query: Query,
): Promise<readonly string[]> {
  const failures: string[] = [];
  for (const { kind, id, name } of objects) {
    terminal.printLine(`Removing ${kind} ${name}`);
    try {
      await ignoreNotFound(api.delete(`/${kind}s/${id}`, query));
    } catch (error) {
      if (!(error instanceof CliError)) throw error;
      failures.push(`Failed to remove ${kind} ${id}: ${error.message}`);
    }
  }
  return failures;
}

/** Waits until all tasks of a removed stack have stopped, and the engines no longer have its networks. */
export async function waitForTasks(context: ClientContext, stack: string): Promise<void> {
  const terminalStates = ["complete", "shutdown", "failed", "rejected", "remove", "orphaned"];
  const filters = encodeFilters([], { label: [`${namespaceLabel}=${stack}`] });
  await waitFor(context, async () => {
    const tasks = await context.api.get<readonly Task[]>("/tasks", { filters });
    return tasks.every((task) => terminalStates.includes(task.Status.State)) ? { done: { result: undefined } } : {};
  });
  await ignoreNotFound(context.api.post(`${getStackPath(stack)}/cleanup`));
}
