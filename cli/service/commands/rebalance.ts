import { CliError } from "../../../client/error.ts";
import { getTimeoutMs } from "../../../client/service/wait.ts";
import { escapeLine, indentContinuationLines } from "../../../client/text/escape.ts";
import { alignColumns } from "../../../client/text/table.ts";
import { type Progress, waitFor } from "../../../client/wait.ts";
import type { Node, Service } from "../../../model/api/responses.ts";
import { type Context, command, createUsageError } from "../../command.ts";
import { boolFlag } from "../../flag.ts";
import { forEachName } from "../../for-each-name.ts";
import { waitFlags } from "../spec/flags.ts";

const usage = "service rebalance [OPTIONS] SERVICE [SERVICE...]";

export const rebalance = command({
  usage,
  summary: "Rebalance tasks across nodes",
  about:
    "Redistribute the tasks of services as if they were newly scheduled, moving as few tasks as possible. Placement is based on task counts, " +
    "reservations, constraints and spread preferences. Each new task starts before the old task stops, and the service's update " +
    "settings limit how many tasks move at once. Set the label skein.rebalance=auto to rebalance whenever a node joins or recovers.",
  examples: [
    ["skein service rebalance --dry-run --all", "Preview the moves for all services"],
    ["skein service rebalance web", "Rebalance a service and wait for completion"],
  ],
  next: "run 'skein service ps NAME' to see where the tasks are running",
  flags: {
    all: boolFlag("Rebalance all replicated services that are not stopped"),
    "dry-run": boolFlag("Show the planned moves without making them"),
    ...waitFlags,
  },
  arguments: { min: 0 },
  run: async (context, values, rest) => {
    if ((values.all === true) === rest.length > 0)
      throw createUsageError("skein: specify either service names or --all", usage, 1);
    const names = values.all === true ? await listMovableServices(context) : rest;
    if (values["dry-run"] === true) return showMoves(context, names);
    const timeoutMs = getTimeoutMs(values);
    return forEachName(context, names, async (name) => {
      if (values.all === true) {
        const { BlockedReason } = await context.api.get(getRebalancePath(name));
        if (BlockedReason !== undefined) return `${name}: skipped, because it ${BlockedReason}`;
      }
      await context.api.post(getRebalancePath(name));
      return values.detach === true ? name : `${name}: ${await waitForRebalance(context, name, timeoutMs)}`;
    });
  },
});

async function listMovableServices({ api }: Context): Promise<readonly string[]> {
  const services = await api.get<readonly Service[]>("/services");
  const movableServices = services.filter(
    ({ Spec }) => Spec.Mode.Replicated !== undefined && Spec.Labels?.["skein.stopped"] !== "true",
  );
  return movableServices.map(({ Spec }) => Spec.Name).sort();
}

async function showMoves({ api, terminal }: Context, names: readonly string[]): Promise<number> {
  const nodes = await api.get<readonly Node[]>("/nodes");
  const hostnames = new Map(nodes.map((node) => [node.ID, node.Description.Hostname]));
  const lines: string[] = [];
  for (const name of names) {
    const { Moves } = await api.get(getRebalancePath(name));
    for (const { Slot, From, To } of Moves) {
      const cells = [`${name}.${Slot}`, hostnames.get(From) ?? From, hostnames.get(To) ?? To];
      lines.push(cells.map(escapeLine).join("\t"));
    }
  }
  terminal.print(lines.length === 0 ? "Nothing to move\n" : `${alignColumns(["TASK\tFROM\tTO", ...lines])}\n`);
  return 0;
}

/** Waits for the rebalance to finish and returns its status message. */
function waitForRebalance(context: Context, name: string, timeoutMs: number): Promise<string> {
  const poll = async (): Promise<Progress<string>> => {
    const { Status } = await context.api.get(getRebalancePath(name));
    if (Status?.State === "stopped") throw new CliError(`${name}: ${indentContinuationLines(Status.Message)}`);
    return Status?.State === "running" ? {} : { done: { result: Status?.Message ?? "" } };
  };
  const onExpiry = (): never => {
    throw new CliError(`${name}: timed out after ${timeoutMs / 1_000}s; the rebalance continues in the background`);
  };
  return waitFor(context, poll, { timeout: timeoutMs > 0 ? { ms: timeoutMs, onExpiry } : undefined });
}

function getRebalancePath(name: string): `/skein/v1/services/${string}/rebalance` {
  return `/skein/v1/services/${encodeURIComponent(name)}/rebalance`;
}
