import { command } from "../command.ts";
import { inspectEach, inspectFlags } from "../inspect-each.ts";

export const inspect = command({
  usage: "volume inspect [OPTIONS] VOLUME [VOLUME...]",
  summary: "Inspect the copies of volumes",
  about:
    "Shows each copy of a volume as JSON: its node, its size, and the services, tasks and containers that mount it.",
  examples: [
    ["skein volume inspect shop_data", "all copies"],
    ["skein volume inspect -f '{{range .Copies}}{{.Hostname}} {{end}}' shop_data", "the nodes that have a copy"],
  ],
  next: "skein volume use NAME --node NODE, if several nodes have a copy",
  flags: inspectFlags,
  arguments: { min: 1 },
  run: (context, values, names) =>
    inspectEach(context, {
      names,
      fetch: (name) => context.api.get(`/skein/v1/volumes/${encodeURIComponent(name)}`),
      format: values.format,
    }),
});
