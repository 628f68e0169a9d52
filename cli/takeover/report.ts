import { formatDuration } from "../../client/text/duration.ts";
import { escapeLine } from "../../client/text/escape.ts";
import { alignColumns } from "../../client/text/table.ts";
import { getNodeName } from "../machine/cluster.ts";
import { type Plan, ports } from "./plan.ts";
import { getUserNetworks, type Snapshot } from "./snapshot.ts";
import { isJob, type ServiceRecord, usesNodeLocalData } from "./specs.ts";

const defaultStopGraceNs = 10e9;
const defaultHealthIntervalNs = 30e9;

/** Formats everything in the plan except its problems. */
export function formatPlan(snapshot: Snapshot, { services, volumes, warnings }: Plan): string {
  const hostnames = new Map(snapshot.nodes.map((node) => [node.ID, getNodeName(node)]));
  const listNodes = (ids: Iterable<string>): string => [...new Set(ids)].map((id) => hostnames.get(id)).join(", ");
  const table = ([header = [], ...rows]: readonly (readonly string[])[]): string =>
    alignColumns([header, ...rows.toSorted()].map((row) => row.map(escapeLine).join("\t")));
  const list = (title: string, names: readonly string[]): string =>
    escapeLine(`${title}: ${names.toSorted().join(", ") || "none"}`);
  const restartedServices = services.filter(({ running }) => running > 0);
  const formatLongestDuration = (measure: (service: ServiceRecord) => number): string =>
    formatDuration(Math.max(0, ...restartedServices.map(measure)));
  const healthWait = formatLongestDuration(getHealthInterval);
  const sections = [
    table([
      ["NODE", "ROLE", "AVAILABILITY", "LABELS"],
      ...snapshot.nodes.map((node) => [
        getNodeName(node),
        node.Spec.Role,
        node.Spec.Availability,
        Object.keys(node.Spec.Labels ?? {}).join(", "),
      ]),
    ]),
    table([
      ["SERVICE", "STACK", "RUNNING", "DATA ON", "PORTS"],
      ...services.map(({ spec, slots, running }) => [
        spec.Name,
        spec.Labels["com.docker.stack.namespace"] ?? "",
        isJob(spec) ? "job" : `${running}`,
        usesNodeLocalData(spec) ? (spec.Mode.Global ? "each node" : listNodes(Object.values(slots))) : "",
        (spec.EndpointSpec?.Ports ?? [])
          .map(({ PublishedPort = "auto", Protocol }) => `${PublishedPort}/${Protocol}`)
          .join(", "),
      ]),
    ]),
    [
      list(
        "Networks",
        getUserNetworks(snapshot).map(({ Name }) => Name),
      ),
      list(
        "Secrets",
        snapshot.secrets.map(({ Spec }) => Spec.Name),
      ),
      list(
        "Configs",
        snapshot.configs.map(({ Spec }) => Spec.Name),
      ),
      list(
        "Volumes",
        [...volumes].map(([name, nodes]) => `${name} (${listNodes(nodes)})`),
      ),
      "Registry credentials: not copied. For private images, run `skein takeover start` with --with-registry-auth",
      `Ports to open between the nodes: ${ports.cluster}/tcp, ${ports.dataPath}/udp, and ${ports.encryption}/udp for public addresses or encrypted networks`,
    ].join("\n"),
    `Expected downtime: all services restart once, at the same time. Stopping takes up to ${formatLongestDuration(getStopTime)}. Starting takes as long as ` +
      `the applications need${healthWait === "0s" ? "" : `, and up to ${healthWait} more until the next health check`}.`,
    ...(warnings.length === 0 ? [] : [warnings.map((warning) => `Warning: ${escapeLine(warning)}`).join("\n")]),
  ];
  return `${sections.map((section) => section.trimEnd()).join("\n\n")}\n\n`;
}

function getStopTime({ spec }: ServiceRecord): number {
  return spec.TaskTemplate.ContainerSpec.StopGracePeriod ?? defaultStopGraceNs;
}

function getHealthInterval({ spec }: ServiceRecord): number {
  const { Healthcheck } = spec.TaskTemplate.ContainerSpec;
  return Healthcheck === undefined || Healthcheck.Test?.[0] === "NONE"
    ? 0
    : Healthcheck.Interval || defaultHealthIntervalNs;
}
