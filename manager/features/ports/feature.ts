import type { Problem } from "../../../model/api/live.ts";
import { publishOnLabel } from "../../../model/labels/load-balancing.ts";
import { describeDatabasePort, listOpenDatabasePorts } from "../../../model/network/database-ports.ts";
import { getServingService } from "../../../model/release/hold.ts";
import type { Service } from "../../../model/service/service.ts";
import type { Feature } from "../feature.ts";

/** Keeps the ports of databases private. */
export const ports: Feature = {
  loadManager: () => import("./manager.ts"),
  findServiceProblems: (_, service) => findOpenPortProblems(service),
};

function findOpenPortProblems(service: Service): readonly Problem[] {
  const { id, spec, meta } = getServingService(service);
  const [port] = listOpenDatabasePorts(spec);
  if (port === undefined) return [];
  return [
    {
      id: `database-port/${id}`,
      level: "warning",
      about: { kind: "service", id, name: spec.Name },
      title: `${spec.Name} publishes ${describeDatabasePort(port, spec)} on all addresses`,
      cause: `a firewall's INPUT rules do not protect published ports. If that is intended, set the label ${publishOnLabel}=all. Otherwise, add 127.0.0.1 to the port in the compose file, or run:`,
      since: meta.createdAt,
      command: `skein service update --label-add ${publishOnLabel}=127.0.0.1 ${spec.Name}`,
    },
  ];
}
