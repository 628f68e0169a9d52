import { command } from "../command.ts";
import { boolFlag } from "../flag.ts";
import { formatFlag, printList } from "../template/list.ts";

export const list = command({
  usage: "alert ls [OPTIONS]",
  summary: "List alert webhooks",
  about: "List alert webhooks with their delivery status and unresolved alerts.",
  examples: [
    ["skein alert ls", "List all webhooks"],
    ["skein alert ls --format '{{.URL}} {{.State}}'", "Show the delivery status of each webhook"],
  ],
  next: "skein alert rm ID",
  flags: {
    format: formatFlag("{{.URL}}"),
    quiet: boolFlag("Only display IDs", "q"),
  },
  arguments: { min: 0, max: 0 },
  run: async ({ api, terminal }, values) => {
    const alerts = await api.get("/skein/v1/alerts");
    const rows = alerts.map(({ ID, URL: url, Format, Logs = false, Open, Arrives, Error: failure }) => ({
      ID,
      URL: url,
      Format,
      Logs: Logs ? "yes" : "no",
      Open: Open.join("; "),
      State: failure ?? (Arrives ? "delivered" : "pending"),
    }));
    const titles = { ID: "ID", URL: "URL", Format: "FORMAT", Logs: "LOGS", State: "STATE", Open: "OPEN" };
    const table = "{{.ID}}\t{{.URL}}\t{{.Format}}\t{{.Logs}}\t{{.State}}\t{{.Open}}";
    printList(terminal, { titles, table, rows }, values);
    return 0;
  },
});
