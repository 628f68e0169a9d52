import { CliError } from "../../client/error.ts";
import { command } from "../command.ts";
import { forEachName } from "../for-each-name.ts";

export const sendTest = command({
  usage: "alert test ALERT [ALERT...]",
  summary: "Send a test message to alert webhooks",
  about:
    "Send a test message from the leader to one or more alert webhooks, specified by ID or URL. The command exits " +
    "with code 1 if a webhook does not accept the message.",
  examples: [
    ["skein alert test https://hooks.slack.com/services/T0/B0/x", "Test a webhook by URL"],
    ["skein alert test $(skein alert ls -q)", "Test all webhooks"],
  ],
  next: "skein alert ls",
  flags: {},
  arguments: { min: 1 },
  run: (context, _values, names) =>
    forEachName(context, names, async (name) => {
      const path = `/skein/v1/alerts/${encodeURIComponent(name)}/test` as const;
      const result = await context.api.post(path);
      if (!result.Arrives) throw new CliError(`failed to deliver the test message to ${name}: ${result.Error}`);
      return name;
    }),
});
