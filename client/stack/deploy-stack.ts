import type { Service } from "../../model/api/responses.ts";
import { sortForRemoval } from "../compose/convert/removal-order.ts";
import { listHandovers } from "../compose/convert/route-handover.ts";
import { listAuthServices } from "../compose/convert/route-references.ts";
import { filterReservations } from "../compose/convert/route-reservations.ts";
import { formatStackUrls, sharesRouteHost } from "../compose/convert/route-urls.ts";
import { namespaceLabel } from "../compose/convert/stack-plan.ts";
import type { ClientContext } from "../context.ts";
import { reportKeptImages, waitForServices } from "../service/wait.ts";
import { applyStack, type DeployRequest } from "./apply.ts";
import { listStackServices } from "./deploy-services.ts";
import { reportAuthProblems, requireUnusedForAuth } from "./forward-auth.ts";
import { checkExternalNetworks } from "./networks.ts";
import { mayShareNetwork } from "./origin-query.ts";
import { pruneObjects } from "./prune.ts";
import { removeIfExists } from "./remove.ts";
import { stopPredecessors, withHandoverDependencies } from "./route-handover.ts";
import { suggestRoutes } from "./traefik.ts";

export type StackRequest = DeployRequest & {
  /** Services that are defined in the files but belong to inactive profiles. */
  readonly disabled: readonly string[];
  readonly options: { readonly prune?: boolean | undefined };
};

const pruneInterruptHint = "The update continues in the background. To finish pruning, run the command again.";

/**
 * Deploys validated compose files and returns the exit code. The dashboard runs this in the browser, so it must not
 * depend on the file system or processes.
 */
export async function deployStack(context: ClientContext, request: StackRequest): Promise<number> {
  const { api, terminal } = context;
  const { stack, plan, options } = request;
  await suggestRoutes(context, request);
  const existing = options.prune === true ? await listStackServices(api, stack) : [];
  const orphans = findOrphanedServices(existing, request);
  await requireUnusedForAuth(api, request, orphans);
  const orphanKeys = orphans.map(({ Spec }) => Spec.Name.replace(`${stack}_`, ""));
  warnAboutReservedNames(context, request, orphanKeys);
  const { servingOrphans, predecessors, otherOrphans } = planRemovals(request, existing, orphans);
  await stopPredecessors(context, predecessors);
  await removeServices(context, otherOrphans);
  await checkExternalNetworks(api, plan);
  const waitTargets = await applyStack(context, { ...request, prunedKeys: orphanKeys });
  if (waitTargets === undefined) return 1;
  await removeServices(context, predecessors);
  const waitOptions = { ...options, ...(options.prune === true && { interruptHint: pruneInterruptHint }) };
  const exitCode =
    options.detach === true
      ? reportKeptImages(context, waitTargets)
      : (await waitForServices(context, waitTargets, waitOptions)) || (await reportAuthProblems(context, request));
  if (exitCode === 0) await removeServices(context, servingOrphans);
  // Prune only after a successful deploy. After a failure, a rollback may still need the objects from the previous
  // compose file.
  if (exitCode === 0 && options.prune === true) await pruneObjects(context, request);
  if (exitCode === 0) for (const line of formatStackUrls(stack, request.compose)) terminal.printLine(line);
  return exitCode;
}

function warnAboutReservedNames(
  { terminal }: ClientContext,
  { stack, compose }: StackRequest,
  keys: readonly string[],
): void {
  if (keys.length === 0 || !mayShareNetwork(compose)) return;
  const names = keys.join(", ");
  terminal.warn(
    `warning: the DNS names of the removed services (${names}) stay reserved for stack ${stack}: if a service has moved to another stack, connect to STACK_SERVICE instead\n`,
  );
}

interface Removals {
  /** Removed after the deploy has succeeded. */
  readonly servingOrphans: readonly Service[];
  /** Stopped first, and removed once their protected routes have successors. */
  readonly predecessors: readonly Service[];
  /** Removed first. */
  readonly otherOrphans: readonly Service[];
}

/** Decides when each orphan is removed. Throws if no order keeps the protected routes protected. */
export function planRemovals(
  request: StackRequest,
  existing: readonly Service[],
  orphans: readonly Service[],
): Removals {
  const { stack, compose } = request;
  const getName = ({ Spec }: Service): string => Spec.Name;
  const handovers = listHandovers(
    stack,
    compose,
    existing.map(({ Spec }) => Spec),
  );
  const servingOrphans = orphans.filter((service) => servesUntilReplaced(service, request, existing));
  const rest = orphans.filter((service) => !servingOrphans.includes(service));
  const predecessors = rest.filter((service) => handovers.some(({ last }) => last === getName(service)));
  const otherOrphans = rest.filter((service) => !predecessors.includes(service));
  const pending = handovers.filter(({ first }) => !otherOrphans.map(getName).includes(first));
  withHandoverDependencies(stack, compose.services ?? {}, pending, orphans.map(getName));
  return { servingOrphans, predecessors, otherOrphans };
}

async function removeServices({ api, terminal }: ClientContext, services: readonly Service[]): Promise<void> {
  for (const { ID, Spec } of sortForRemoval(services)) {
    terminal.printLine(`Removing service ${Spec.Name}`);
    await removeIfExists(api, `/services/${ID}`);
  }
}

/**
 * Returns the services that are no longer in the file. As with `docker compose --remove-orphans`, services in inactive
 * profiles are not orphans.
 */
export function findOrphanedServices(
  services: readonly Service[],
  { stack, compose, disabled }: StackRequest,
): readonly Service[] {
  const kept = new Set([...Object.keys(compose.services ?? {}), ...disabled].map((key) => `${stack}_${key}`));
  for (const { Spec } of filterReservations(services)) kept.add(Spec.Name);
  // Check the stack label again. If the daemon ignored the filter, this command would otherwise remove the services of
  // other stacks.
  return services.filter(({ Spec }) => !kept.has(Spec.Name) && Spec.Labels[namespaceLabel] === stack);
}

/**
 * Whether an orphaned service should keep serving until the deploy has succeeded. That is the case if a service in the
 * file takes over one of its hosts, as after a rename, or if a route still uses it for `forward-auth`. The orphan must be
 * removed first if it holds anything that its successor may need: published ports, data or reserved resources.
 */
function servesUntilReplaced(
  { Spec }: Service,
  { stack, compose }: DeployRequest,
  existing: readonly Service[],
): boolean {
  const { ContainerSpec, Resources } = Spec.TaskTemplate;
  const hasData = (ContainerSpec.Mounts ?? []).some(({ Type, ReadOnly }) => Type !== "tmpfs" && ReadOnly !== true);
  const hasReservations = Object.values(Resources?.Reservations ?? {}).some(Boolean);
  if (hasData || hasReservations || (Spec.EndpointSpec?.Ports ?? []).length > 0) return false;
  const isAuthService = existing.some((other) => listAuthServices(other.Spec.Labels).includes(Spec.Name));
  return isAuthService || sharesRouteHost(stack, compose, Spec.Labels);
}
