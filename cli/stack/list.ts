import { type Api, ignoreNotFound } from "../../client/api/api.ts";
import { encodeFilters } from "../../client/api/filters.ts";
import { namespaceLabel } from "../../client/compose/convert/stack-plan.ts";
import { isStopped } from "../../client/service/convergence.ts";
import { listRevisions } from "../../client/stack/revisions.ts";
import { compareNatural } from "../../client/text/strings.ts";
import type { Service } from "../../model/api/responses.ts";
import { command } from "../command.ts";
import { formatFlag, printList } from "../template/list.ts";

export const list = command({
  usage: "stack ls [OPTIONS]",
  summary: "List stacks",
  about:
    "List stacks and the number of services in each stack. A STATUS column appears if the latest revision of a stack has not succeeded.",
  examples: [
    ["skein stack ls", "List all stacks"],
    ["skein stack ls --format '{{.Name}} {{.Services}}'", "Show the name and service count without headers"],
  ],
  next: "run 'skein stack services STACK' or 'skein stack ps STACK' for details",
  flags: { format: formatFlag("{{.Name}}") },
  arguments: { min: 0, max: 0 },
  run: async ({ api, terminal }, values) => {
    const services = await api.get<readonly Service[]>("/services", {
      filters: encodeFilters([], { label: [namespaceLabel] }),
    });
    const servicesByStack = Map.groupBy(services, (service) => service.Spec.Labels[namespaceLabel] ?? "");
    // Without stopped services and unsuccessful revisions, the output is the same as that of docker.
    const showsStopped = services.some(isStopped);
    const stacks = [...servicesByStack.keys()];
    const statuses = new Map(
      await Promise.all(stacks.map(async (name) => [name, await readStatus(api, name)] as const)),
    );
    const showsStatus = [...statuses.values()].some((status) => status !== "");
    const rows = [...servicesByStack]
      .toSorted(([left], [right]) => compareNatural(left, right))
      .map(([name, stackServices]) => ({
        Name: name,
        Services: String(stackServices.length),
        ...(showsStatus && { Status: statuses.get(name) ?? "" }),
        ...(showsStopped && { Stopped: String(stackServices.filter(isStopped).length) }),
      }));
    const titles = { Name: "NAME", Services: "SERVICES", Stopped: "STOPPED", Status: "STATUS" };
    const table = `{{.Name}}\t{{.Services}}${showsStopped ? "\t{{.Stopped}}" : ""}${showsStatus ? "\t{{.Status}}" : ""}`;
    printList(terminal, { titles, table, rows }, values);
    return 0;
  },
});

/** Describes the stack's latest revision, unless it has succeeded. Docker Swarm has no revisions. */
async function readStatus(api: Api, stack: string): Promise<string> {
  const last = (await ignoreNotFound(listRevisions(api, stack)))?.at(-1);
  return last === undefined || last.State === "succeeded" ? "" : `revision ${last.Number} ${last.State}`;
}
