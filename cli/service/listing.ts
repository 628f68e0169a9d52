import type { PortConfig } from "../../client/api/service-spec.ts";
import { isStopped } from "../../client/service/rollout.ts";
import { withoutDigest } from "../../client/text/image.ts";
import { compareNatural, compareStrings } from "../../client/text/strings.ts";
import { shortId } from "../../client/text/table.ts";
import type { Service } from "../../model/api/responses.ts";
import type { Listing, Row } from "../template/list.ts";

/** Builds the table for `service ls` and `stack services`. */
export function buildServiceListing(services: readonly Service[]): Listing {
  return {
    titles: {
      ID: "ID",
      Name: "NAME",
      Mode: "MODE",
      Replicas: "REPLICAS",
      Image: "IMAGE",
      Ports: "PORTS",
      Label: "LABEL",
    },
    table: "{{.ID}}\t{{.Name}}\t{{.Mode}}\t{{.Replicas}}\t{{.Image}}\t{{.Ports}}",
    rows: services.toSorted((left, right) => compareNatural(left.Spec.Name, right.Spec.Name)).map(toRow),
  };
}

/**
 * Formats ports as "*:8080->80/tcp", merging consecutive ports into ranges. Host-mode ports are shown per task instead.
 */
export function formatPorts(ports: readonly PortConfig[]): string {
  const ingressPorts = ports
    .filter((port) => port.PublishMode === "ingress" && (port.PublishedPort ?? 0) > 0)
    .toSorted(
      (left, right) =>
        compareStrings(left.Protocol ?? "", right.Protocol ?? "") ||
        (left.PublishedPort ?? 0) - (right.PublishedPort ?? 0),
    );
  const ranges: PortRange[] = [];
  for (const port of ingressPorts) {
    const published = port.PublishedPort ?? 0;
    const target = port.TargetPort ?? 0;
    const range = ranges.at(-1);
    const protocol = port.Protocol ?? "tcp";
    if (range !== undefined && extendsRange(range, { published, target, protocol })) {
      range.publishedEnd = published;
      range.targetEnd = target;
    } else ranges.push({ published, publishedEnd: published, target, targetEnd: target, protocol });
  }
  return ranges
    .map(
      (range) =>
        `*:${formatRange(range.published, range.publishedEnd)}->${formatRange(range.target, range.targetEnd)}/${range.protocol}`,
    )
    .join(", ");
}

interface PortRange {
  readonly published: number;
  readonly target: number;
  readonly protocol: string;
  publishedEnd: number;
  targetEnd: number;
}

function extendsRange(range: PortRange, next: { published: number; target: number; protocol: string }): boolean {
  if (next.protocol !== range.protocol || next.published - range.publishedEnd > 1) return false;
  const isManyToOne = range.targetEnd === range.target;
  if (next.target === range.targetEnd) return isManyToOne;
  return next.target === range.targetEnd + 1 && range.publishedEnd - range.published === range.targetEnd - range.target;
}

function formatRange(start: number, end: number): string {
  return end > start ? `${start}-${end}` : String(start);
}

function toRow(service: Service): Row {
  return {
    ID: shortId(service.ID),
    Image: withoutDigest(service.Spec.TaskTemplate.ContainerSpec.Image),
    Mode: formatMode(service),
    Name: service.Spec.Name,
    Ports: formatPorts(service.Endpoint?.Ports ?? []),
    Replicas: formatReplicas(service),
  };
}

function formatMode({ Spec: { Mode } }: Service): string {
  if (Mode.Global !== undefined) return "global";
  if (Mode.ReplicatedJob !== undefined) return "replicated job";
  return Mode.GlobalJob === undefined ? "replicated" : "global job";
}

function formatReplicas(service: Service): string {
  const { RunningTasks, DesiredTasks, CompletedTasks } = service.ServiceStatus ?? {
    RunningTasks: 0,
    DesiredTasks: 0,
    CompletedTasks: 0,
  };
  const replicaCounts = `${RunningTasks}/${DesiredTasks}`;
  if (isStopped(service)) return `${replicaCounts} (stopped)`;
  const { Mode, TaskTemplate } = service.Spec;
  if (Mode.ReplicatedJob !== undefined) {
    return `${replicaCounts} (${CompletedTasks}/${Mode.ReplicatedJob.TotalCompletions ?? 1} completed)`;
  }
  if (Mode.GlobalJob !== undefined)
    return `${replicaCounts} (${CompletedTasks}/${DesiredTasks + CompletedTasks} completed)`;
  const max = TaskTemplate.Placement?.MaxReplicas ?? 0;
  const unready = service.ServiceStatus?.UnreadyTasks ?? 0;
  const notes = [
    ...(unready > 0 ? [`${unready} not ready`] : []),
    ...(Mode.Global === undefined && max > 0 ? [`max ${max} per node`] : []),
  ];
  return notes.length === 0 ? replicaCounts : `${replicaCounts} (${notes.join(", ")})`;
}
