import { formatSeconds, formatWaitTime } from "../../../base/duration.ts";
import { encodeFilters } from "../../../client/api/filters.ts";
import { CliError } from "../../../client/error.ts";
import { escapeLine } from "../../../client/text/escape.ts";
import { formatBytes } from "../../../client/text/size.ts";
import { type Progress, waitFor } from "../../../client/wait.ts";
import type { Node, Service, Task } from "../../../model/api/responses.ts";
import type { ServiceMove } from "../../../model/api/volume-responses.ts";
import { type Context, command, createUsageError } from "../../command.ts";
import { boolFlag, stringFlag } from "../../flag.ts";
import { dryRunFlag, fetchEffects, printDryRun } from "../../volume/preview.ts";

const usage = "service move [OPTIONS] SERVICE";

export const move = command({
  usage,
  summary: "Move a service and its volumes to another node",
  about:
    "Copy the service's local volumes to another node while the task runs, stop the task, copy the remaining changes, and " +
    "start the task on that node. If the move fails or the task does not start there, the task continues on its original node. The old copy " +
    "is kept for seven days, and no task mounts it. Without --to, the command shows the progress of the current move, or shows the result of the last move.",
  examples: [
    ["skein service move db --to w2", "Move a database and its data to w2"],
    ["skein service move db", "Show the progress of a move that was started by draining a node"],
  ],
  next: "run 'skein volume ls' to list the old and new copies of the volumes",
  flags: {
    cancel: boolFlag("Cancel the move in progress"),
    detach: boolFlag("Exit immediately instead of waiting for the move to complete", "d"),
    "dry-run": dryRunFlag,
    quiet: boolFlag("Suppress progress output", "q"),
    slot: stringFlag("The replica to move, if the service has several replicas"),
    to: stringFlag("Hostname or ID of the target node"),
  },
  arguments: { min: 1, max: 1 },
  run: async (context, { cancel, detach, "dry-run": isDryRun, quiet, slot, to }, [name = ""]) => {
    if (cancel === true && to !== undefined) throw createUsageError("skein: --cancel conflicts with --to", usage, 1);
    if (slot !== undefined && to === undefined) throw createUsageError("skein: --slot requires --to", usage, 1);
    if (isDryRun === true && to === undefined) throw createUsageError("skein: --dry-run requires --to", usage, 1);
    const { api, terminal } = context;
    const service = await api.get<Service>(`/services/${encodeURIComponent(name)}`);
    const path = `/skein/v1/services/${service.ID}/move` as const;
    if (isDryRun === true) return printDryRun(context, await fetchEffects(context, path, { node: to, slot }));
    if (cancel === true) await api.delete(path);
    if (to !== undefined) await api.post(path, { query: { node: to, slot } });
    if (cancel === true || (detach === true && to !== undefined)) {
      terminal.printLine(name);
      return 0;
    }
    return await reportMove(context, service, { quiet, isOnce: detach === true, slot });
  },
});

interface FollowOptions {
  readonly quiet: boolean | undefined;
  readonly isOnce: boolean;
  /** The replica whose move the caller has started. */
  readonly slot?: string | undefined;
}

/** Follows the service's current move, and prints its result. */
export async function reportMove(context: Context, service: Service, options: FollowOptions): Promise<number> {
  const { terminal } = context;
  const result = await followMove(context, service, options);
  const task = `${service.Spec.Name}.${result.Slot}`;
  if (result.State === "failed")
    throw new CliError(escapeLine(`failed to move ${task}: ${result.Error}. The replica stays on ${result.From}.`));
  if (result.State !== "completed") return 0;
  const downtimeMs = Date.parse(result.EndedAt ?? "") - Date.parse(result.StoppedAt ?? "");
  const downtime = Number.isNaN(downtimeMs)
    ? ""
    : ` Stopping the task and copying the last changes took ${formatSeconds(downtimeMs)}.`;
  terminal.printLine(`Moved ${task} from ${result.From} to ${result.To}.${downtime}`);
  if (result.KeptVolumes !== undefined)
    terminal.printLine(`The earlier data on ${result.To} is kept in volume ${result.KeptVolumes.join(", ")}.`);
  return 0;
}

/** Shows the progress until the move has finished, and returns its final status. */
async function followMove(
  context: Context,
  service: Service,
  { quiet, isOnce, slot }: FollowOptions,
): Promise<ServiceMove> {
  let followed: ServiceMove | undefined;
  const poll = async (): Promise<Progress<ServiceMove>> => {
    const status = await context.api.get(`/skein/v1/services/${service.ID}/move`);
    // A service stores only one move, and a drain starts its next move as soon as this move has ended.
    if (followed !== undefined && status.ID !== followed.ID)
      return { done: { result: await deduceResult(context, service, followed) } };
    if (slot !== undefined && status.Slot !== Number(slot))
      throw new CliError(`failed to move ${service.Spec.Name}.${slot}: ${replacedError}`);
    followed = status;
    if (status.State === "completed" || status.State === "failed") return { done: { result: status } };
    return {
      done: isOnce ? { result: status } : undefined,
      lines: [describeProgress(status, 1)],
      // If the output is not a terminal, report the progress of each copy pass in steps of 25%.
      plainLines: [describeProgress(status, 25)],
    };
  };
  return await waitFor(context, poll, {
    quiet: quiet === true,
    interruptHint: "The move continues in the background. To cancel it, run the command with --cancel.",
  });
}

const replacedError = "the move has ended, and another move has started since";

/** Returns the result of a move that another move has replaced. It has succeeded if the replica runs on the target. */
async function deduceResult({ api }: Context, service: Service, last: ServiceMove): Promise<ServiceMove> {
  const filters = encodeFilters([], { service: [service.ID], "desired-state": ["running"] });
  const tasks = await api.get<readonly Task[]>("/tasks", { filters });
  const nodes = await api.get<readonly Node[]>("/nodes");
  const target = nodes.find(({ ID, Description }) => (Description.Hostname ?? ID) === last.To);
  const hasMoved = tasks.some(
    ({ Slot, NodeID, Status }) => Slot === last.Slot && NodeID === target?.ID && Status.State === "running",
  );
  return hasMoved && last.State !== "returning"
    ? { ...last, State: "completed" }
    : { ...last, State: "failed", Error: last.Error ?? replacedError };
}

function describeProgress({ State, From, To, Progress }: ServiceMove, percentStep: number): string {
  if (State === "starting") return `Starting the task on ${To}`;
  if (State === "returning") return `The task did not start on ${To}; returning it to ${From} with its data`;
  if (Progress === undefined) return `Checking the volumes and the target node ${To}`;
  const { Size, Pass, PassSize, PassDone, ExpectedCopyMs, FullCopyMs } = Progress;
  const worstCase =
    FullCopyMs === undefined ? "" : ` (about ${formatWaitTime(FullCopyMs)} if the shutdown changes all files)`;
  const estimate =
    ExpectedCopyMs === undefined
      ? ""
      : `; expected downtime: ${formatSeconds(ExpectedCopyMs)}${worstCase} plus a restart`;
  if (State === "switching") return `Stopping the task and copying the last changes${estimate}`;
  if (Pass === 0) return `Preparing ${To} to receive ${formatBytes(Size)} and pulling the image`;
  const fraction = PassSize === 0 ? 1 : Math.min(1, PassDone / PassSize);
  const percent = Math.floor((100 * fraction) / percentStep) * percentStep;
  const subject = Pass === 1 ? formatBytes(Size) : `changes in ${formatBytes(PassSize)} of files`;
  return `Copying ${subject} to ${To} (pass ${Pass}): ${percent}%${estimate}`;
}
