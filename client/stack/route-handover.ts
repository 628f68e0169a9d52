import type { Service } from "../../model/api/responses.ts";
import type { Handover } from "../compose/convert/route-handover.ts";
import type { Compose } from "../compose/schema/compose-file.ts";
import { getStartOrder } from "../compose/schema/depends-on.ts";
import type { ClientContext } from "../context.ts";
import { CliError } from "../error.ts";
import { sendSpec } from "../service/spec/send.ts";

/* Keeps a protected URL protected while a deploy moves it to another service, even if that deploy fails. */

type Services = NonNullable<Compose["services"]>;

/** Returns the services with additional dependencies, so that a service loses a URL only after its successor has it. */
export function withHandoverDependencies(stack: string, original: Services, handovers: readonly Handover[]): Services {
  const getKey = (name: string): string => name.slice(stack.length + 1);
  let services = original;
  for (const { url, from, to } of handovers) {
    const service = from.startsWith(`${stack}_`) ? services[getKey(from)] : undefined;
    if (service === undefined) continue;
    services = { ...services, [getKey(from)]: { ...service, depends_on: { [getKey(to)]: {}, ...service.depends_on } } };
    const order = getStartOrder(services).flat();
    if (order.length < Object.keys(services).length) {
      throw new CliError(
        `failed to move the protected route ${url} from ${from} to ${to}: the route would be public in between, because ${to} must be deployed after ${from}. ` +
          `Move one route at a time, and remove depends_on from ${getKey(to)} for this deploy`,
      );
    }
    // A detached deploy follows the order of the keys.
    services = Object.fromEntries(order.map((key) => [key, services[key] ?? {}]));
  }
  return services;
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
