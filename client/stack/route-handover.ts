import type { Service } from "../../model/api/responses.ts";
import type { Api } from "../api/api.ts";
import type { ServiceSpec } from "../api/service-spec.ts";
import { getRouteLabels, type Handover } from "../compose/convert/route-handover.ts";
import type { Compose } from "../compose/schema/compose-file.ts";
import { getStartOrder } from "../compose/schema/depends-on.ts";
import type { ClientContext } from "../context.ts";
import { isDeepEqual } from "../equal.ts";
import { CliError } from "../error.ts";
import { sendSpec } from "../service/spec/send.ts";

/* Keeps a protected URL protected while a deploy moves it to another service, even if that deploy fails. */

type Services = NonNullable<Compose["services"]>;

/**
 * Returns the services with additional dependencies, so that they change in the order of the handovers. Throws if that is
 * impossible. `prunedNames` lists the services that the deploy removes at its end.
 */
export function withHandoverDependencies(
  stack: string,
  original: Services,
  handovers: readonly Handover[],
  prunedNames: readonly string[] = [],
): Services {
  const getKey = (name: string): string => name.slice(stack.length + 1);
  let services = original;
  const findService = (name: string): Services[string] | undefined =>
    name.startsWith(`${stack}_`) ? services[getKey(name)] : undefined;
  for (const { url, first, last, successor } of handovers) {
    const service = findService(last);
    if (findService(first) === undefined && (service !== undefined || prunedNames.includes(last))) {
      throw new CliError(
        `failed to move the protected route ${url}: ${first} would get its requests with fewer restrictions. ` +
          `Give ${getKey(successor)} a protected route for exactly this host and path until ${first} is removed`,
      );
    }
    if (service === undefined) continue;
    const dependencies = { [getKey(first)]: {}, ...service.depends_on };
    services = { ...services, [getKey(last)]: { ...service, depends_on: dependencies } };
    const order = getStartOrder(services).flat();
    if (order.length < Object.keys(services).length) {
      throw new CliError(
        `failed to move the protected route ${url} from ${last} to ${successor}: the route would have fewer restrictions in between, because ${first} must be deployed after ${last}. ` +
          `Move one route at a time, and remove depends_on from ${getKey(first)} for this deploy`,
      );
    }
    // A detached deploy follows the order of the keys.
    services = Object.fromEntries(order.map((key) => [key, services[key] ?? {}]));
  }
  return services;
}

/** Throws if an automatic rollback has undone the first step of a handover. A detached deploy does not wait for that step. */
export async function requireFirstSteps(
  api: Api,
  handovers: readonly Handover[],
  specs: readonly ServiceSpec[],
): Promise<void> {
  for (const spec of specs) {
    const handover = handovers.find(({ first }) => first === spec.Name);
    if (handover === undefined) continue;
    const { Spec } = await api.get<Service>(`/services/${encodeURIComponent(spec.Name)}`);
    if (isDeepEqual(getRouteLabels(Spec), getRouteLabels(spec))) continue;
    throw new CliError(
      `failed to move the protected route ${handover.url}: the routes of ${spec.Name} were rolled back or changed during the deploy, so ${handover.last} was not deployed. ` +
        `Run: skein service explain ${spec.Name}`,
    );
  }
}

/** Frees the ports, volumes and reservations of services for their successors, but keeps their routes. */
export async function stopPredecessors({ api, terminal }: ClientContext, services: readonly Service[]): Promise<void> {
  for (const service of services) {
    const { Spec } = service;
    terminal.printLine(`Stopping service ${Spec.Name}`);
    await sendSpec(api, service, {
      ...Spec,
      Labels: { ...Spec.Labels, "skein.stopped": "true" },
      EndpointSpec: { ...Spec.EndpointSpec, Ports: [] },
    });
  }
}
