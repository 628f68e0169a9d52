import type { Service } from "../../model/api/responses.ts";
import type { ServiceSpec } from "../api/service-spec.ts";
import { command } from "../command.ts";
import { inspectEach, prettyFlags } from "../inspect-each.ts";
import { formatDuration } from "../text/duration.ts";
import { humanBytes } from "../text/size.ts";
import { titledLines } from "../text/table.ts";
import { portsText } from "./rows.ts";

export const inspect = command({
  usage: "service inspect [OPTIONS] SERVICE [SERVICE...]",
  summary: "Display detailed information on one or more services",
  about: "Display the full spec and status of one or more services as JSON, including default values.",
  examples: [
    ["skein service inspect --pretty web", "Show a summary of the service"],
    [
      "skein service inspect -f '{{json .Spec.TaskTemplate.ContainerSpec.Env}}' web",
      "Show the service's environment variables",
    ],
  ],
  next: "run 'skein service update' to change the service",
  flags: prettyFlags,
  arguments: { min: 1 },
  run: (context, values, names) =>
    inspectEach(context, {
      names,
      fetch: (name) => context.api.get(`/services/${encodeURIComponent(name)}`, { insertDefaults: "true" }),
      format: values.format,
      pretty: values.pretty === true ? (found) => prettyService(found as Service) : undefined, // The response of GET /services/{id}.
    }),
});

/** Formats a service for --pretty, omitting empty fields. */
export function prettyService(service: Service): string {
  const { Spec: spec } = service;
  const task = spec.TaskTemplate;
  const container = task.ContainerSpec;
  const lines: readonly (readonly [string, string | undefined])[] = [
    ["ID:", service.ID],
    ["Name:", spec.Name],
    ["Labels:", labelsText(spec.Labels)],
    ["Service Mode:", modeText(spec)],
    [
      "Update status:",
      service.UpdateStatus?.State && `${service.UpdateStatus.State}: ${service.UpdateStatus.Message ?? ""}`,
    ],
    ["Placement:", [...(task.Placement?.Constraints ?? []), ...maxText(spec)].join(", ")],
    ["UpdateConfig:", updateText(spec.UpdateConfig)],
    ["RollbackConfig:", updateText(spec.RollbackConfig)],
    ["Image:", container.Image],
    ["Command:", [...(container.Command ?? []), ...(container.Args ?? [])].join(" ")],
    ["Env:", container.Env?.join(" ")],
    ["User:", container.User],
    ["Mounts:", container.Mounts?.map((mount) => `${mount.Type} ${mount.Source ?? ""} → ${mount.Target}`).join(", ")],
    ["Secrets:", container.Secrets?.map((file) => `${file.SecretName} → ${file.File?.Name}`).join(", ")],
    ["Configs:", container.Configs?.map((file) => `${file.ConfigName} → ${file.File?.Name ?? "(runtime)"}`).join(", ")],
    ["Limits:", resourcesText(task.Resources?.Limits)],
    ["Reservations:", resourcesText(task.Resources?.Reservations)],
    ["Networks:", task.Networks?.map((network) => network.Target).join(" ")],
    ["Endpoint Mode:", spec.EndpointSpec?.Mode],
    ["Ports:", portsText(service.Endpoint?.Ports ?? [])],
  ];
  return titledLines(lines);
}

function labelsText(labels: Readonly<Record<string, string>> | undefined): string {
  return Object.entries(labels ?? {})
    .map(([key, value]) => `${key}=${value}`)
    .join(" ");
}

function modeText({ Mode }: ServiceSpec): string {
  if (Mode.Global !== undefined) return "Global";
  if (Mode.GlobalJob !== undefined) return "GlobalJob";
  if (Mode.ReplicatedJob !== undefined) return `ReplicatedJob, ${Mode.ReplicatedJob.TotalCompletions ?? 1} completions`;
  return `Replicated, ${Mode.Replicated?.Replicas ?? 1} tasks`;
}

function maxText(spec: ServiceSpec): readonly string[] {
  const max = spec.TaskTemplate.Placement?.MaxReplicas ?? 0;
  return max === 0 ? [] : [`at most ${max} per node`];
}

function updateText(config: ServiceSpec["UpdateConfig"]): string | undefined {
  if (config === undefined) return undefined;
  const delay = config.Delay === undefined ? "" : `, every ${formatDuration(config.Delay)}`;
  return `${config.Parallelism} at a time${delay}, ${config.Order || "stop-first"}, on failure ${config.FailureAction ?? "pause"}`;
}

function resourcesText(
  resources: { readonly NanoCPUs?: number; readonly MemoryBytes?: number } | undefined,
): string | undefined {
  const parts = [
    ...(resources?.NanoCPUs === undefined ? [] : [`${resources.NanoCPUs / 1e9} CPU`]),
    ...(resources?.MemoryBytes === undefined ? [] : [humanBytes(resources.MemoryBytes)]),
  ];
  return parts.join(", ");
}
