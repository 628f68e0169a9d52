import type { Service } from "../../model/api/responses.ts";
import type { ServiceWithRollout } from "../../model/api/rollout-responses.ts";
import type { Api } from "../api/api.ts";
import { encodeFilters } from "../api/filters.ts";
import { getDependencyKeys } from "../compose/convert/recorded-labels.ts";
import { namespaceLabel } from "../compose/convert/stack-plan.ts";
import { getDependencies, getStartOrder } from "../compose/schema/depends-on.ts";
import type { ClientContext } from "../context.ts";
import { CliError } from "../error.ts";
import { postServiceAction } from "../service/action.ts";
import { isStopped, type WaitTarget } from "../service/rollout.ts";
import { printStopWarnings } from "../service/stop-warnings.ts";
import { type ServiceWaitOptions, waitForServices } from "../service/wait.ts";
import { compareStrings } from "../text/strings.ts";
import { listStackServices } from "./services.ts";

export type StackAction = "stop" | "start" | "restart";

export interface StackActionRequest {
  readonly stack: string;
  readonly action: StackAction;
  readonly options: ServiceWaitOptions & { readonly detach?: boolean | undefined };
}

const progressVerbs = { stop: "Stopping", start: "Starting", restart: "Restarting" } as const;
const pastVerbs = { stop: "stopped", start: "started", restart: "restarted" } as const;

/**
 * Stops, starts or restarts a stack's services in `depends_on` order, and returns the exit code. No progress is
 * recorded: after an interruption, a second stop or start waits for the same services again and continues.
 */
export async function runStackAction(context: ClientContext, request: StackActionRequest): Promise<number> {
  const { stack, action, options } = request;
  // Check the stack label again, in case the daemon ignored the filter.
  const services = (await listStackServices(context.api, stack))
    .filter(({ Spec }) => Spec.Labels[namespaceLabel] === stack)
    .toSorted((left, right) => compareStrings(left.Spec.Name, right.Spec.Name));
  if (services.length === 0) throw new CliError(`nothing found in stack: ${stack}`);
  if (action === "restart") requireRestartable(stack, services);
  if (action === "stop") await printStopWarnings(context, services);
  const graph = buildGraph(services, request);
  const groups = getGroups(graph);
  const targets = new Map<string, WaitTarget>();
  for (const [index, group] of groups.entries()) {
    const prerequisites = new Set(group.flatMap((name) => getDependencies(name, graph)));
    const awaited = options.detach === true ? [] : [...prerequisites].flatMap((name) => targets.get(name) ?? []);
    const left = groups.slice(index).flat().join(", ");
    const interruptHint = `Services not ${pastVerbs[action]}: ${left}. To continue, run the command again.`;
    if ((await waitForServices(context, awaited, { ...options, skipsMonitor: true, interruptHint })) !== 0) {
      context.terminal.warn(`services not ${pastVerbs[action]}: ${left}\n`);
      return 1;
    }
    for (const service of services.filter(({ Spec }) => group.includes(Spec.Name))) {
      const target = await applyAction(context, service, { action, services });
      if (target !== undefined) targets.set(service.Spec.Name, target);
    }
  }
  return options.detach === true ? 0 : waitForServices(context, [...targets.values()], options);
}

/** Throws before any service is restarted, so that a rejected restart does not interrupt the dependencies. */
function requireRestartable(stack: string, services: readonly Service[]): void {
  const running = services.filter((service) => !isJob(service) && !isStopped(service));
  if (running.length === 0)
    throw new CliError(`stack ${stack} has no running services to restart: run "skein stack start ${stack}"`);
  const held = running.find(({ UpdateStatus }) => UpdateStatus?.Phase !== undefined)?.Spec.Name;
  if (held !== undefined)
    throw new CliError(
      `no service was restarted, because the update of ${held} is at the release command or canary stage: ` +
        `finish the update or roll it back first. For details, run: skein service explain ${held}`,
    );
}

/**
 * Whether `stack start` leaves this service stopped. The command undoes `stack stop`. Without such a stop, it starts
 * the services that a command has stopped.
 */
function staysStopped({ StoppedBy }: Service, services: readonly Service[]): boolean {
  if (StoppedBy === undefined || StoppedBy === "stack") return false;
  const causes = services.map((service) => service.StoppedBy);
  if (causes.includes("stack")) return true;
  // A stack that 0.2 or earlier has stopped looks as if its file declared every service as stopped.
  const isAllDeclared = services.every((service) => isJob(service) || service.StoppedBy === "spec");
  return StoppedBy === "spec" && !isAllDeclared;
}

type Graph = Parameters<typeof getStartOrder>[0];

/** Maps each service's name to the services that the action must handle first. */
function buildGraph(services: readonly Service[], { stack, action }: StackActionRequest): Graph {
  const dependsOn = (service: Service, other: Service): boolean =>
    getDependencyKeys(service.Spec.Labels).some((key) => `${stack}_${key}` === other.Spec.Name);
  const entries = services.map((service) => {
    const earlier = services.filter((other) =>
      action === "stop" ? dependsOn(other, service) : dependsOn(service, other),
    );
    return [service.Spec.Name, { depends_on: Object.fromEntries(earlier.map(({ Spec }) => [Spec.Name, {}])) }] as const;
  });
  return Object.fromEntries(entries);
}

/** An interrupted deploy or an edited label can leave a cycle. The services that it affects come last. */
function getGroups(graph: Graph): readonly (readonly string[])[] {
  const groups = getStartOrder(graph);
  const ordered = new Set(groups.flat());
  return [...groups, Object.keys(graph).filter((name) => !ordered.has(name))];
}

/** Returns undefined if the service is skipped. */
async function applyAction(
  context: ClientContext,
  service: Service,
  { action, services }: { readonly action: StackAction; readonly services: readonly Service[] },
): Promise<WaitTarget | undefined> {
  const { api, terminal } = context;
  const { ID, Spec, UpdateStatus } = service;
  const skipReason =
    action === "start" && staysStopped(service, services)
      ? `it was not stopped with the stack. To start it, run: skein service start ${Spec.Name}`
      : await findSkipReason(api, service, action);
  if (skipReason !== undefined) {
    terminal.printLine(`Skipping service ${Spec.Name}: ${skipReason}`);
    return undefined;
  }
  terminal.printLine(`${progressVerbs[action]} service ${Spec.Name}`);
  await postServiceAction(context, service, action, action === "stop" ? { withStack: "true" } : {});
  return { id: ID, previousUpdateStartTime: UpdateStatus?.StartedAt, ignoresReleaseAndCanary: true };
}

async function findSkipReason(api: Api, service: Service, action: StackAction): Promise<string | undefined> {
  if (action === "restart" && isJob(service)) return "it is a job";
  if (isStopped(service)) return action === "restart" ? "it is stopped" : undefined;
  // Stopping a finished job would change its spec, so the next deploy would run the job again.
  return (await isFinishedJob(api, service)) ? "the job has finished" : undefined;
}

function isJob({ JobStatus }: Service): boolean {
  return JobStatus !== undefined;
}

async function isFinishedJob(api: Api, service: Service): Promise<boolean> {
  if (!isJob(service) || service.Spec.Labels["skein.schedule"] !== undefined) return false;
  const query = { filters: encodeFilters([], { id: [service.ID] }), rollout: "true" };
  const [job] = await api.get<readonly ServiceWithRollout[]>("/services", query);
  const { State, Replicas = [] } = job?.RolloutStatus ?? {};
  return (State === "converged" || State === "failed") && !Replicas.some((replica) => replica.State === "running");
}
