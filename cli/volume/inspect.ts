import { command } from "../command.ts";
import { inspectEach, inspectFlags } from "../inspect-each.ts";

export const inspect = command({
  usage: "volume inspect [OPTIONS] VOLUME [VOLUME...]",
  summary: "Display detailed information on one or more volumes",
  about:
    "Display each copy of a volume as JSON, with its node, its size, and the services, tasks and containers that mount it.",
  examples: [
    ["skein volume inspect shop_data", "Show all copies of a volume"],
    ["skein volume inspect -f '{{range .Copies}}{{.Hostname}} {{end}}' shop_data", "List the nodes that have a copy"],
  ],
  next: "run 'skein volume use NAME --node NODE' to select a copy if the volume exists on several nodes",
  flags: inspectFlags,
  arguments: { min: 1 },
  run: (context, values, names) =>
    inspectEach(context, {
      names,
      fetch: (name) => context.api.get(`/skein/v1/volumes/${encodeURIComponent(name)}`),
      format: values.format,
    }),
});
