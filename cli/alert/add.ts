import type { ServiceCreateResponse } from "../../model/api/responses.ts";
import { command } from "../command.ts";
import { text } from "../flag.ts";

export const add = command({
  usage: "alert add [OPTIONS] URL",
  summary: "Tell a webhook what goes wrong",
  about:
    "Sends what is wrong in the cluster to a webhook, once when it begins and once when it is over: a node that is down, a " +
    "service that does not run, a paused update, a failed job. What passes within half a minute is not told. The first " +
    "message says that alerts arrive. Slack, Discord and ntfy are known by their addresses.",
  examples: [
    ["skein alert add https://hooks.slack.com/services/T0/B0/x", "to a channel of Slack"],
    ["skein alert add --format ntfy https://push.example.com/cluster", "to an ntfy server of your own"],
  ],
  next: "skein alert ls shows whether they arrive",
  flags: { format: text('"slack", "discord", "ntfy" or "json" (default: as the address tells)') },
  arguments: { min: 1, max: 1 },
  run: async ({ api, terminal }, values, [url = ""]) => {
    const body = { URL: url, Format: values.format ?? "" };
    const { ID, Warnings } = await api.post<ServiceCreateResponse>("/skein/v1/alerts", { body });
    for (const warning of Warnings ?? []) terminal.warn(`${warning}\n`);
    terminal.printLine(ID);
    return 0;
  },
});
