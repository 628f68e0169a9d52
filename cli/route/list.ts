import { encodeFilters } from "../../client/api/filters.ts";
import { indentContinuationLines } from "../../client/text/escape.ts";
import { command } from "../command.ts";
import { boolFlag } from "../flag.ts";
import { filterFlag, formatFlag, printList } from "../template/list.ts";
import { buildRouteListing, listRouteProblems } from "./listing.ts";

export const list = command({
  usage: "route ls [OPTIONS]",
  summary: "List HTTP routes",
  about:
    "List all routes with their URL, service, number of ready and desired backends, certificate expiry date and status. " +
    "Certificate and proxy errors are printed to standard error after the table.",
  examples: [
    ["skein route ls", "List all routes"],
    ["skein route ls --filter stack=shop --format '{{.URL}} {{.Status}}'", "Show the status of a stack's routes"],
  ],
  next: "run 'skein route logs SERVICE' to view a service's requests",
  flags: {
    filter: filterFlag("host, service, stack, status or tls"),
    format: formatFlag("{{.URL}} {{.Problems}}"),
    quiet: boolFlag("Only display URLs", "q"),
  },
  arguments: { min: 0, max: 0 },
  run: async ({ api, terminal }, { filter, format, quiet }) => {
    const routes = await api.get("/skein/v1/routes", { filters: encodeFilters(filter) });
    const selectedFormat = format ?? (quiet === true ? "{{.URL}}" : "table");
    printList(terminal, buildRouteListing(routes), { format: selectedFormat });
    if (selectedFormat !== "table") return 0;
    for (const problem of listRouteProblems(routes)) terminal.warn(`warning: ${indentContinuationLines(problem)}\n`);
    return 0;
  },
});
