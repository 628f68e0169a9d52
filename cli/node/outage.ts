import { escapeLine } from "../../client/text/escape.ts";
import { compareNatural } from "../../client/text/strings.ts";
import type { ServiceOutage } from "../../model/api/responses.ts";
import { command } from "../command.ts";
import { boolFlag } from "../flag.ts";
import { formatFlag, type Listing, printList } from "../template/list.ts";
import { resolveNodeName } from "./self.ts";

export const outage = command({
  usage: "node outage [OPTIONS] self|NODE",
  summary: "Simulate the failure of a node",
  about:
    "Simulate a node failure without changing anything. The output shows where the node's tasks would be rescheduled, " +
    "and which tasks could not be rescheduled and why. It also warns if the managers would lose quorum, or if a route's host resolves only to this node.",
  examples: [
    ["skein node outage w1", "Check whether w1 can be shut down safely"],
    ["skein node outage --format '{{.Service}} {{.Lost}}' w1", "Show how many tasks each service would lose"],
  ],
  next: "run 'skein node update --availability drain NODE' to move the tasks before you shut down the node",
  flags: {
    drain: boolFlag("Simulate a node drain instead of a node failure"),
    format: formatFlag("{{.Service}} {{.Lost}} {{.Reasons}}"),
  },
  arguments: { min: 1, max: 1 },
  run: async ({ api, terminal }, values, [name = ""]) => {
    const reference = encodeURIComponent(await resolveNodeName(api, name));
    // A drained node keeps serving routes.
    const query = values.drain === true ? { drain: "true" } : { dns: "true" };
    const impact = await api.get(`/skein/v1/nodes/${reference}/outage`, query);
    printList(terminal, buildOutageListing(impact.Services), values);
    if (!impact.KeepsMajority) {
      terminal.warn(
        `The managers would lose quorum. Running tasks would continue, but until ${escapeLine(impact.Hostname)} ` +
          "returns, the cluster could not be changed and failed tasks would not be rescheduled.\n",
      );
      for (const manager of impact.UnhealthyManagers ?? []) terminal.warn(`Unhealthy manager ${escapeLine(manager)}\n`);
    }
    for (const warning of impact.Warnings ?? []) terminal.warn(`Warning: ${escapeLine(warning)}\n`);
    return 0;
  },
});

function buildOutageListing(services: readonly ServiceOutage[]): Listing {
  return {
    titles: { Service: "SERVICE", Tasks: "TASKS", Moves: "MOVED TO", Lost: "MISSING", Reasons: "REASONS", ID: "ID" },
    table: "{{.Service}}\t{{.Tasks}}\t{{.Moves}}\t{{.Lost}}\t{{.Reasons}}",
    rows: services
      .toSorted((left, right) => compareNatural(left.ServiceName, right.ServiceName))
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
