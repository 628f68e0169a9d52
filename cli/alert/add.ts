import { CliError } from "../../client/error.ts";
import { command } from "../command.ts";
import { boolFlag, stringFlag } from "../flag.ts";

export const add = command({
  usage: "alert add [OPTIONS] URL",
  summary: "Add an alert webhook",
  about:
    "Send alerts to a webhook when a problem starts and when it is resolved. Alerts cover nodes that are down, services that are " +
    "not running, paused updates and failed jobs. Problems that last less than 30 seconds are not reported. A test " +
    "message is sent first. The Slack, Discord and ntfy formats are detected from the URL.",
  examples: [
    ["skein alert add https://hooks.slack.com/services/T0/B0/x", "Send alerts to a Slack channel"],
    ["skein alert add --format ntfy https://push.example.com/cluster", "Send alerts to a self-hosted ntfy server"],
  ],
  next: "run 'skein alert ls' to check the delivery status",
  flags: {
    format: stringFlag('Message format ("slack", "discord", "ntfy", "json") (default: detected from the URL)'),
    heartbeat: boolFlag(
      "Instead of alerts, send a GET request every minute while the cluster has a leader, for an external monitor",
    ),
    logs: boolFlag("Include the last log lines of a failed task. Everyone who reads the alerts can see them"),
  },
  arguments: { min: 1, max: 1 },
  run: async ({ api, terminal }, values, [url = ""]) => {
    if (values.heartbeat === true && values.format !== undefined)
      throw new CliError("--heartbeat sends no messages, so omit --format", 125);
    const Format = values.heartbeat === true ? "heartbeat" : (values.format ?? "");
    const body = { URL: url, Format, ...(values.logs === true && { Logs: true }) };
    const { ID, Warnings } = await api.post("/skein/v1/alerts", { body });
    for (const warning of Warnings ?? []) terminal.warn(`${warning}\n`);
    terminal.printLine(ID);
    return 0;
  },
});
