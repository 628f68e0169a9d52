import { command } from "../command.ts";
import { removeEach } from "../for-each-name.ts";

export const remove = command({
  usage: "alert rm ALERT [ALERT...]",
  summary: "Remove one or more alert webhooks",
  about: "Remove one or more alert webhooks by ID or URL.",
  examples: [
    ["skein alert rm https://hooks.slack.com/services/T0/B0/x", "Remove a webhook by URL"],
    ["skein alert rm $(skein alert ls -q)", "Remove all webhooks"],
  ],
  next: "skein alert ls",
  flags: {},
  arguments: { min: 1 },
  run: (context, _values, names) =>
    removeEach(context, names, (name) => context.api.delete(`/skein/v1/alerts/${encodeURIComponent(name)}`)),
});
