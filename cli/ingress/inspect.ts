import { command } from "../command.ts";
import { inspectEach, inspectFlags } from "../inspect-each.ts";

export const inspect = command({
  usage: "ingress inspect [OPTIONS]",
  summary: "Display the ingress settings",
  about:
    "Display the ACME, DNS and trusted proxy settings of the HTTPS ingress, and the state of each DNS record that Skein maintains. Secrets are shown by name.",
  examples: [
    ["skein ingress inspect", "Display all settings"],
    ["skein ingress inspect --format '{{.AcmeDirectory}}'", "Print the URL of the ACME directory"],
  ],
  next: "skein ingress update --acme-email ADDRESS",
  flags: inspectFlags,
  arguments: { min: 0, max: 0 },
  run: (context, { format }) =>
    inspectEach(context, {
      names: ["ingress"],
      fetch: () => context.api.get("/skein/v1/ingress"),
      format,
    }),
});
