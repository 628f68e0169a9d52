import { formatBytes } from "../../client/text/size.ts";
import { capitalize, formatFields } from "../../client/text/table.ts";
import type { Node } from "../../model/api/responses.ts";
import { command } from "../command.ts";
import { inspectEach, prettyFlags } from "../inspect-each.ts";
import { formatManagerStatus } from "./list.ts";
import { resolveNodeName } from "./self.ts";

export const inspect = command({
  usage: "node inspect [OPTIONS] self|NODE [NODE...]",
  summary: "Display detailed information on one or more nodes",
  about: "Display the spec, description and status of one or more nodes as JSON.",
  examples: [
    ["skein node inspect --pretty self", "Show a summary of the current node"],
    ["skein node inspect -f '{{.Status.Addr}}' w1", "Show a node's address"],
  ],
  next: "run 'skein node update' to change a node's labels, role or availability",
  flags: prettyFlags,
  arguments: { min: 1 },
  run: (context, values, names) =>
    inspectEach(context, {
      names,
      fetch: async (name) => context.api.get(`/nodes/${encodeURIComponent(await resolveNodeName(context.api, name))}`),
      format: values.format,
      // The cast matches the response of GET /nodes/{id}.
      pretty: values.pretty === true ? (found) => formatNode(found as Node) : undefined,
    }),
});

/** Formats a node for --pretty. */
export function formatNode(node: Node): string {
  const { Description: description, ManagerStatus: manager } = node;
  const labels = Object.entries(node.Spec.Labels ?? {}).map(([key, value]) => `${key}=${value}`);
  const resources = description.Resources;
  const lines: readonly (readonly [string, string | undefined])[] = [
    ["ID:", node.ID],
    ["Labels:", labels.join(" ")],
    ["Hostname:", description.Hostname],
    ["Joined at:", node.CreatedAt],
    ["Status:", [capitalize(node.Status.State), node.Status.Message].filter(Boolean).join(", ")],
    ["Availability:", capitalize(node.Spec.Availability)],
    ["Address:", node.Status.Addr],
    ["Manager:", manager && `${formatManagerStatus(node)} ${manager.Addr ?? ""}`],
    ["Platform:", `${description.Platform?.OS ?? ""}/${description.Platform?.Architecture ?? ""}`],
    ["CPUs:", resources?.NanoCPUs === undefined ? undefined : String(resources.NanoCPUs / 1e9)],
    ["Memory:", resources?.MemoryBytes === undefined ? undefined : formatBytes(resources.MemoryBytes)],
    ["Engine Version:", description.Engine?.EngineVersion],
  ];
  return formatFields(lines);
}
