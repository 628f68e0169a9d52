import { getRequestedService, isHeld } from "../../../../model/release/hold.ts";
import type { Service } from "../../../../model/service/service.ts";
import type { PortConfig } from "../../../../model/service/spec.ts";
import type { DeployStep } from "../../../../model/stack/deploy-step.ts";
import type { Draft } from "../../../store/draft.ts";

/* Only the planner releases a port that a service no longer publishes. A later step may give it to another service. */

/** Whether the planner must run before the next step. */
export function hasFreedPorts(draft: Draft): boolean {
  return draft
    .changes()
    .some(
      ({ table, row }) =>
        table === "service" && row && !isHeld(row) && listKeptPorts(row).length < row.endpoint.ports.length,
    );
}

/** Stands in for the planner during the check. A held update keeps its ports until a step has waited for the service. */
export function releaseFreedPorts(outcome: Draft, step: DeployStep): void {
  const names = step.kind === "wait" ? [...step.running, ...step.released] : "name" in step ? [step.name] : [];
  for (const service of names.flatMap((name) => outcome.serviceByName(name) ?? [])) {
    const ports = listKeptPorts(service);
    if (ports.length < service.endpoint.ports.length && (step.kind === "wait" || !isHeld(service)))
      outcome.put("service", { ...service, endpoint: { ...service.endpoint, ports } });
  }
}

function listKeptPorts(service: Service): readonly PortConfig[] {
  const requested = getRequestedService(service).spec.EndpointSpec?.Ports ?? [];
  const keys = new Set(
    requested.map(({ Protocol, PublishMode, PublishedPort, TargetPort }) =>
      [Protocol, PublishMode, PublishedPort ? `published ${PublishedPort}` : `target ${TargetPort}`].join(),
    ),
  );
  return service.endpoint.ports.filter(({ Protocol, PublishMode, PublishedPort, TargetPort }) =>
    [`published ${PublishedPort}`, `target ${TargetPort}`].some((port) =>
      keys.has([Protocol, PublishMode, port].join()),
    ),
  );
}
