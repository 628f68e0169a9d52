import { command } from "../../command.ts";
import { forEachName } from "../../for-each-name.ts";

export const dismiss = command({
  usage: "service dismiss SERVICE [SERVICE...]",
  summary: "Dismiss the warning about an automatic rollback",
  about:
    "After a failed update is rolled back automatically, the dashboard and the alert webhooks report a problem until the " +
    "next update. This command resolves that problem without an update. The revision remains marked as failed in the history.",
  examples: [
    ["skein service dismiss web", "Dismiss the warning for one service"],
    ["skein service dismiss shop_web shop_api", "Dismiss the warnings for two services"],
  ],
  next: "run 'skein service history NAME' to see why the update failed",
  flags: {},
  arguments: { min: 1 },
  run: (context, _values, names) =>
    forEachName(context, names, async (name) => {
      await context.api.post(`/skein/v1/services/${encodeURIComponent(name)}/dismiss`, {});
      return name;
    }),
});
