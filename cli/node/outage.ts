import type { Outage, ServiceOutage } from "../../model/api/responses.ts";
import { command } from "../command.ts";
import { CliFailure } from "../failure.ts";
import { present, text } from "../flag.ts";
import { type Listing, printList } from "../template/list.ts";
import { visibleLine } from "../text/visible.ts";
import { naturalOrder } from "../text/words.ts";
import { nodeReference } from "./self.ts";

export const outage = command({
  usage: "node outage [OPTIONS] self|NODE",
  summary: "Show what would happen if a node failed",
  about:
    "Plans the node's outage without making it: where its tasks would start, once their services have given the node up, " +
    "which would not, and why. It also says if too few managers would be left.",
  examples: [
    ["skein node outage w1", "may w1 be switched off?"],
    ["skein node outage --format '{{.Service}} {{.Lost}}' w1", "how many tasks of each service would be missing"],
  ],
  next: "skein node update --availability drain NODE moves its tasks first, and then it can be switched off",
  flags: {
    drain: present("Plan a drain of the node, not its failure"),
    format: text("table, json, or a Go template such as '{{.Service}} {{.Lost}} {{.Reasons}}'"),
  },
  arguments: { min: 1, max: 1 },
  run: async ({ api, terminal }, values, [name = ""]) => {
    const reference = encodeURIComponent(await nodeReference(api, name));
    const query = values.drain === true ? { drain: "true" } : {};
    const found = await api.get<Outage>(`/skein/v1/nodes/${reference}/outage`, query);
    if (values.drain === true && found.Drain !== true)
      throw new CliFailure("--drain needs a newer leader: upgrade the managers");
    printList(terminal, listing(found.Services), values);
    if (!found.KeepsMajority) {
      terminal.warn(
        `Too few managers would be left: what runs would go on, and nothing could be changed until ${visibleLine(found.Hostname)} ` +
          "is back, nor would lost tasks start elsewhere.\n",
      );
      for (const manager of found.UnhealthyManagers ?? []) terminal.warn(`Unhealthy manager ${visibleLine(manager)}\n`);
    }
    return 0;
  },
});

function listing(services: readonly ServiceOutage[]): Listing {
  return {
    titles: { Service: "SERVICE", Tasks: "TASKS", Moves: "START ON", Lost: "MISSING", Reasons: "WHY", ID: "ID" },
    table: "{{.Service}}\t{{.Tasks}}\t{{.Moves}}\t{{.Lost}}\t{{.Reasons}}",
    rows: services
      .toSorted((left, right) => naturalOrder(left.ServiceName, right.ServiceName))
      .map(({ ServiceID, ServiceName, Tasks, Moves, Reasons }) => ({
        ID: ServiceID,
        Lost: Tasks - Moves.reduce((sum, move) => sum + move.Tasks, 0),
        Moves: Moves.map((move) => (move.Tasks === 1 ? move.Hostname : `${move.Hostname} (${move.Tasks})`)).join(", "),
        Reasons: Reasons.join("; "),
        Service: ServiceName,
        Tasks,
      })),
  };
}
