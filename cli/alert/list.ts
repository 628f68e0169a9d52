import type { Alert } from "../../model/api/responses.ts";
import { command } from "../command.ts";
import { present, text } from "../flag.ts";
import { printList } from "../template/list.ts";

export const list = command({
  usage: "alert ls [OPTIONS]",
  summary: "List the webhooks that are told what goes wrong",
  about: "Lists the webhooks, whether messages arrive there, and what they were told of that is not over yet.",
  examples: [
    ["skein alert ls", "all"],
    ["skein alert ls --format '{{.URL}} {{.State}}'", "whether messages arrive"],
  ],
  next: "skein alert rm ID",
  flags: {
    format: text("table, json, or a Go template such as '{{.URL}}'"),
    quiet: present("Show only ids", "q"),
  },
  arguments: { min: 0, max: 0 },
  run: async ({ api, terminal }, values) => {
    const alerts = await api.get<readonly Alert[]>("/skein/v1/alerts");
    const rows = alerts.map(({ ID, URL: url, Format, Open, Arrives, Error: failure }) => ({
      ID,
      URL: url,
      Format,
      Open: Open.join("; "),
      State: failure ?? (Arrives ? "arrives" : "not tried yet"),
    }));
    const titles = { ID: "ID", URL: "URL", Format: "FORMAT", State: "STATE", Open: "OPEN" };
    const table = "{{.ID}}\t{{.URL}}\t{{.Format}}\t{{.State}}\t{{.Open}}";
    printList(terminal, { titles, table, rows }, values);
    return 0;
  },
});
