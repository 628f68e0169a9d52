import { setTimeout as pause } from "node:timers/promises";
import type { Node, Rebalance, Service } from "../../model/api/responses.ts";
import { type Context, command, usageFailure } from "../command.ts";
import { CliFailure } from "../failure.ts";
import { present } from "../flag.ts";
import { forEachName } from "../for-each-name.ts";
import { alignColumns } from "../text/table.ts";
import { quoted, visibleLine } from "../text/visible.ts";
import { waitFlags } from "./flags.ts";

const usage = "service rebalance [OPTIONS] SERVICE [SERVICE...]";
const pollMs = 200;
const defaultTimeoutNanos = 600e9;

export const rebalance = command({
  usage,
  summary: "Rebalance tasks across nodes",
  about:
    "Move the fewest tasks needed to distribute services as if they were newly scheduled, based on task counts, " +
    "reservations, constraints and spread preferences. Each new task starts before the old task stops, and the service's update " +
    "settings limit how many tasks move at once. Set the label skein.rebalance=auto to rebalance whenever a node joins or recovers.",
  examples: [
    ["skein service rebalance --dry-run --all", "Preview the moves for all services"],
    ["skein service rebalance web", "Rebalance a service and wait for completion"],
  ],
  next: "run 'skein service ps NAME' to see where the tasks are running",
  flags: {
    all: present("Rebalance all replicated services that are not stopped"),
    "dry-run": present("Show the planned moves without making them"),
    ...waitFlags,
  },
  arguments: { min: 0 },
  run: async (context, values, rest) => {
    if ((values.all === true) === rest.length > 0)
      throw usageFailure("skein: specify either service names or --all", usage, 1);
    const names = values.all === true ? await movable(context) : rest;
    if (values["dry-run"] === true) return showMoves(context, names);
    const limitMs = (values.timeout ?? defaultTimeoutNanos) / 1e6;
    return forEachName(context, names, async (name) => {
      await context.api.post(pathOf(name));
      return values.detach === true ? name : `${name}: ${await ended(context, name, limitMs)}`;
    });
  },
});

async function movable({ api }: Context): Promise<readonly string[]> {
  const services = await api.get<readonly Service[]>("/services");
  const wanted = services.filter(
    ({ Spec }) => Spec.Mode.Replicated !== undefined && Spec.Labels?.["skein.stopped"] !== "true",
  );
  return wanted.map(({ Spec }) => Spec.Name).sort();
}

async function showMoves({ api, terminal }: Context, names: readonly string[]): Promise<number> {
  const nodes = await api.get<readonly Node[]>("/nodes");
  const hostnames = new Map(nodes.map((node) => [node.ID, node.Description.Hostname]));
  const lines: string[] = [];
  for (const name of names) {
    const { Moves } = await api.get<Rebalance>(pathOf(name));
    for (const { Slot, From, To } of Moves) {
      const cells = [`${name}.${Slot}`, hostnames.get(From) ?? From, hostnames.get(To) ?? To];
      lines.push(cells.map(visibleLine).join("\t"));
    }
  }
  terminal.print(lines.length === 0 ? "Nothing to move\n" : `${alignColumns(["TASK\tFROM\tTO", ...lines])}\n`);
  return 0;
}

/** Waits for the rebalance to finish and returns its status message. */
async function ended({ api, now, signal }: Context, name: string, limitMs: number): Promise<string> {
  const startedAt = now();
  for (;;) {
    const { Status } = await api.get<Rebalance>(pathOf(name));
    if (Status?.State === "stopped") throw new CliFailure(`${name}: ${quoted(Status.Message)}`);
    if (Status?.State !== "running") return Status?.Message ?? "";
    if (limitMs > 0 && now() - startedAt > limitMs) {
      throw new CliFailure(`${name}: timed out after ${limitMs / 1_000}s; the rebalance continues in the background`);
    }
    await pause(pollMs, undefined, { signal });
  }
}

function pathOf(name: string): string {
  return `/skein/v1/services/${encodeURIComponent(name)}/rebalance`;
}
