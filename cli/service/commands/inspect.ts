import type { ServiceSpec } from "../../../client/api/service-spec.ts";
import { formatDuration } from "../../../client/text/duration.ts";
import { formatBytes } from "../../../client/text/size.ts";
import { formatFields } from "../../../client/text/table.ts";
import type { Service } from "../../../model/api/responses.ts";
import { command } from "../../command.ts";
import { inspectEach, prettyFlags } from "../../inspect-each.ts";
import { formatPorts } from "../listing.ts";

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
      // The cast matches the response of GET /services/{id}.
      pretty: values.pretty === true ? (found) => formatService(found as Service) : undefined,
    }),
});

/** Formats a service for --pretty, omitting empty fields. */
export function formatService(service: Service): string {
  const { Spec: spec } = service;
  const task = spec.TaskTemplate;
  const container = task.ContainerSpec;
  const lines: readonly (readonly [string, string | undefined])[] = [
    ["ID:", service.ID],
    ["Name:", spec.Name],
    ["Labels:", formatLabels(spec.Labels)],
    ["Service Mode:", formatMode(spec)],
    [
      "Update status:",
      service.UpdateStatus?.State && `${service.UpdateStatus.State}: ${service.UpdateStatus.Message ?? ""}`,
    ],
    ["Follow status:", service.FollowStatus?.Message],
    ["Placement:", [...(task.Placement?.Constraints ?? []), ...formatMaxReplicas(spec)].join(", ")],
    ["UpdateConfig:", formatUpdateConfig(spec.UpdateConfig)],
    ["RollbackConfig:", formatUpdateConfig(spec.RollbackConfig)],
    ["Image:", container.Image],
    ["Command:", [...(container.Command ?? []), ...(container.Args ?? [])].join(" ")],
    ["Env:", container.Env?.join(" ")],
    ["User:", container.User],
    ["Mounts:", container.Mounts?.map((mount) => `${mount.Type} ${mount.Source ?? ""} → ${mount.Target}`).join(", ")],
    ["Secrets:", container.Secrets?.map((file) => `${file.SecretName} → ${file.File?.Name}`).join(", ")],
    ["Configs:", container.Configs?.map((file) => `${file.ConfigName} → ${file.File?.Name ?? "(runtime)"}`).join(", ")],
    ["Limits:", formatResources(task.Resources?.Limits)],
    ["Reservations:", formatResources(task.Resources?.Reservations)],
    ["Networks:", task.Networks?.map((network) => network.Target).join(" ")],
    ["Endpoint Mode:", spec.EndpointSpec?.Mode],
    ["Ports:", formatPorts(service.Endpoint?.Ports ?? [])],
  ];
  return formatFields(lines);
}

function formatLabels(labels: Readonly<Record<string, string>> | undefined): string {
  return Object.entries(labels ?? {})
    .map(([key, value]) => `${key}=${value}`)
    .join(" ");
}

function formatMode({ Mode }: ServiceSpec): string {
  if (Mode.Global !== undefined) return "Global";
  if (Mode.GlobalJob !== undefined) return "GlobalJob";
  if (Mode.ReplicatedJob !== undefined) return `ReplicatedJob, ${Mode.ReplicatedJob.TotalCompletions ?? 1} completions`;
  return `Replicated, ${Mode.Replicated?.Replicas ?? 1} tasks`;
}

function formatMaxReplicas(spec: ServiceSpec): readonly string[] {
  const max = spec.TaskTemplate.Placement?.MaxReplicas ?? 0;
  return max === 0 ? [] : [`at most ${max} per node`];
}

function formatUpdateConfig(config: ServiceSpec["UpdateConfig"]): string | undefined {
  if (config === undefined) return undefined;
  const delay = config.Delay === undefined ? "" : `, every ${formatDuration(config.Delay)}`;
  const action = config.FailureAction && `on failure ${config.FailureAction}`;
  return [`${config.Parallelism} at a time${delay}`, config.Order, action].filter(Boolean).join(", ");
}

function formatResources(
  resources: { readonly NanoCPUs?: number; readonly MemoryBytes?: number } | undefined,
): string | undefined {
  const parts = [
    ...(resources?.NanoCPUs === undefined ? [] : [`${resources.NanoCPUs / 1e9} CPU`]),
    ...(resources?.MemoryBytes === undefined ? [] : [formatBytes(resources.MemoryBytes)]),
  ];
  return parts.join(", ");
}
