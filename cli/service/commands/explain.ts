import { getIfAllowed } from "../../../client/api/api.ts";
import { describeTaskOutput } from "../../../client/service/task-output.ts";
import { describeKeptCopies, describeStandby } from "../../../client/standby.ts";
import type { Terminal } from "../../../client/terminal.ts";
import { escapeLine } from "../../../client/text/escape.ts";
import { compareNatural } from "../../../client/text/strings.ts";
import type { Explanation } from "../../../model/api/responses.ts";
import type { RouteSummary } from "../../../model/api/route-responses.ts";
import { type Context, command } from "../../command.ts";
import { buildRouteListing, listRouteProblems } from "../../route/listing.ts";
import { formatFlag, type Listing, printList } from "../../template/list.ts";

export const explain = command({
  usage: "service explain [OPTIONS] SERVICE",
  summary: "Explain which nodes can run a service's next task",
  about:
    "Show whether each node can run another task of the service, how many tasks the node already has, and every reason " +
    "why the node is not eligible. Pending tasks are scheduled automatically as soon as a node becomes eligible. " +
    "For a service with HTTP routes, also show their status, and why a certificate or proxy has failed. " +
    "If an update, move, backup or restore is in progress, also show what it is doing or waiting for. " +
    "If a task has failed, also show its last log lines.",
  examples: [
    ["skein service explain web", "Find out why a task of web is pending"],
    ["skein service explain --format '{{.Hostname}} {{.Reasons}}' web", "Show only hostnames and reasons"],
  ],
  next: "run 'skein service ps NAME' to list pending tasks, or 'skein node update' to change a node's labels or availability",
  flags: {
    format: formatFlag("{{.Hostname}} {{.Fits}} {{.Reasons}}"),
  },
  arguments: { min: 1, max: 1 },
  run: async (context, values, [name = ""]) => {
    const { api, terminal } = context;
    const response = await api.get(`/skein/v1/services/${encodeURIComponent(name)}/explain`);
    const isTable = (values.format ?? "table") === "table";
    if (isTable && response.Warnings !== undefined) {
      for (const warning of response.Warnings) terminal.printLine(escapeLine(warning));
      terminal.printLine("");
    }
    if (isTable && response.Update !== undefined) {
      terminal.printLine(escapeLine(`The update is held: ${response.Update.Message}`));
      terminal.printLine("");
    }
    if (isTable && response.Operations !== undefined) {
      terminal.printLine("In progress:");
      for (const { Message } of response.Operations) terminal.printLine(escapeLine(`  ${Message}`));
      terminal.printLine("");
    }
    if (isTable && response.Standbys !== undefined) {
      terminal.printLine("Standby copies:");
      for (const status of response.Standbys)
        for (const text of [describeStandby(status), describeKeptCopies(status), status.LostWrites ?? []].flat())
          terminal.printLine(escapeLine(`  ${status.ServiceName}.${status.Slot}: ${text}`));
      terminal.printLine("");
    }
    if (isTable && response.RestartLimits !== undefined) {
      for (const message of response.RestartLimits) terminal.printLine(escapeLine(message));
      terminal.printLine(escapeLine(`To try again, run: skein service restart ${response.ServiceName}`));
      terminal.printLine("");
    }
    if (isTable) await printRecoveries(context, response);
    if (isTable) await printFailures(context, response);
    printList(terminal, buildExplanationListing(response), values);
    if (isTable) printConditions(terminal, response);
    if (isTable && response.Routes !== undefined) printRoutes(terminal, response.Routes);
    return 0;
  },
});

async function printRecoveries({ api, terminal }: Context, { ServiceName }: Explanation): Promise<void> {
  const copies = (await getIfAllowed(api, "/skein/v1/volumes")) ?? [];
  const lines = copies
    .filter(({ Services, Recovery }) => Recovery !== undefined && Services.includes(ServiceName))
    .map(({ Hostname, Availability, Recovery }) => {
      const firstChoice = Availability === "unreachable" ? `bring ${Hostname} back online; ` : "";
      return `The data on ${Hostname} is unavailable: ${firstChoice}${Recovery}`;
    });
  for (const line of new Set(lines)) terminal.print(`${escapeLine(line)}\n\n`);
}

async function printFailures(context: Context, { Failures = [] }: Explanation): Promise<void> {
  for (const [taskId, failures] of Map.groupBy(Failures, ({ TaskID }) => TaskID)) {
    for (const { Title, Cause } of failures) context.terminal.printLine(`${Title}: ${Cause}`);
    context.terminal.print(`${await describeTaskOutput(context, taskId)}\n`);
  }
}

function printConditions(terminal: Terminal, { Nodes }: Explanation): void {
  const lines = Nodes.flatMap(({ Hostname, Conditions = [] }) => Conditions.map((text) => `  ${Hostname}: ${text}`));
  if (lines.length === 0) return;
  for (const line of ["", "Node conditions:", ...lines.sort(compareNatural)]) terminal.printLine(escapeLine(line));
}

function printRoutes(terminal: Terminal, routes: readonly RouteSummary[]): void {
  terminal.printLine("");
  printList(terminal, buildRouteListing(routes), {});
  const retries = routes
    .flatMap(({ Certificates }) => Certificates)
    .flatMap(({ Name, Failure }) =>
      Failure?.RetryAt === undefined ? [] : [`Next attempt for ${Name}: ${Failure.RetryAt}`],
    );
  const lines = [...listRouteProblems(routes), ...new Set(retries)];
  if (lines.length > 0) terminal.printLine("");
  for (const line of lines) terminal.printLine(escapeLine(line));
}

function buildExplanationListing({ Nodes }: Explanation): Listing {
  return {
    titles: { Hostname: "NODE", Fits: "FITS", Tasks: "TASKS", Reasons: "REASONS", NodeID: "NODE ID" },
    table: "{{.Hostname}}\t{{.Fits}}\t{{.Tasks}}\t{{.Reasons}}",
    rows: Nodes.toSorted((left, right) => compareNatural(left.Hostname, right.Hostname)).map((node) => ({
      Fits: node.Fits ? "yes" : "no",
      Hostname: node.Hostname,
      NodeID: node.NodeID,
      Reasons: node.Reasons.join("; "),
      Tasks: node.Tasks,
    })),
  };
}
