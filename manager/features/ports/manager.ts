import type { View } from "../../../model/cluster/view.ts";
import { publishOnLabel } from "../../../model/labels/load-balancing.ts";
import { switchLabel } from "../../../model/labels/takeover.ts";
import { describeDatabasePort, listOpenDatabasePorts } from "../../../model/network/database-ports.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import type { Service } from "../../../model/service/service.ts";
import type { PortConfig, ServiceSpec } from "../../../model/service/spec.ts";
import { invalid } from "../../../model/shared/error.ts";
import { findPendingTakeover, isOpenInProject } from "../../../model/stack/compose-takeover.ts";
import { isRevisionStep, type ManagerFeature, type ServiceCheck } from "../feature.ts";

export const managerFeature: ManagerFeature = {
  commands: {},
  checkService: (draft, spec, check) => {
    // A step does not show whether its revision is a rollback, but the check of the final spec does.
    if (!isRevisionStep(check)) rejectNewDatabasePort(draft, spec, check);
    return [];
  },
};

function rejectNewDatabasePort(view: View, spec: ServiceSpec, { service, isRollback }: ServiceCheck): void {
  // A rollback is never rejected, and `skein takeover` moves ports that Swarm has already published.
  if (isRollback === true || [spec, service?.spec].some((each) => each?.Labels[switchLabel] !== undefined)) return;
  const open = listOpenDatabasePorts(spec);
  const takeover = service === undefined ? findPendingTakeover(view, spec) : undefined;
  const added = open.find((port) =>
    takeover ? !isOpenInProject(takeover.project, spec, port) : !isAlreadyOpen(service, port),
  );
  if (added === undefined) return;
  const mapping = `${added.PublishedPort || ""}:${added.TargetPort}`;
  // The client requests all addresses only if every database port does, so `added` may already have its address.
  const numbers = [...new Set(open.map(({ TargetPort }) => TargetPort))];
  const others = numbers.length > 1 ? `. Each of the ports ${numbers.join(", ")} needs the address` : "";
  throw invalid(
    `service ${spec.Name}: ${describeDatabasePort(added, spec)} needs an explicit address, because a published port is reachable from the internet, even through a host firewall. ` +
      `Other services reach it without a published port, and so does skein port-forward. To publish it, set the service label ${publishOnLabel} to 127.0.0.1, a subnet or "all". ` +
      `skein stack deploy also accepts "127.0.0.1:${mapping}" and "0.0.0.0:${mapping}", but docker stack deploy drops that address${others}`,
  );
}

function isAlreadyOpen(service: Service | undefined, { TargetPort, PublishedPort = 0, Protocol }: PortConfig): boolean {
  if (service === undefined || (service.spec.Labels[publishOnLabel] ?? "all") !== "all") return false;
  // The endpoint has the number that the managers chose for a port without a number.
  return [...(getRequestedService(service).spec.EndpointSpec?.Ports ?? []), ...service.endpoint.ports].some(
    (open) =>
      open.TargetPort === TargetPort &&
      (open.Protocol ?? "tcp") === (Protocol ?? "tcp") &&
      (open.PublishedPort ?? 0) === PublishedPort,
  );
}
