import { ApiError } from "../../../client/api/api.ts";
import { CliError } from "../../../client/error.ts";
import { waitForServices } from "../../../client/service/wait.ts";
import {
  describeFailover,
  describeKeptCopies,
  describeSelection,
  formatSource,
  startFailover,
} from "../../../client/standby.ts";
import { escapeLine } from "../../../client/text/escape.ts";
import { type Progress, waitFor } from "../../../client/wait.ts";
import type { Node, Service } from "../../../model/api/responses.ts";
import type { ServiceFailover, StandbyStatus } from "../../../model/api/volume-responses.ts";
import { parseStorageName } from "../../../model/shared/standby-storage.ts";
import { type Context, command } from "../../command.ts";
import { confirm, confirmDataLoss } from "../../confirm.ts";
import { boolFlag, type FlagValues, stringFlag } from "../../flag.ts";
import { fetchStandbyCopies } from "../../volume/standby-copies.ts";
import { reportMove } from "./move.ts";

const flags = {
  "dry-run": boolFlag("Only show the age of the standby copy"),
  quiet: boolFlag("Suppress progress output", "q"),
  yes: boolFlag("Accept the loss of recent writes without a prompt", "y"),
};
type Options = Partial<FlagValues<typeof flags>> & {
  readonly copyId?: string;
  /** Prompts for each replica, and skips a replica that the user declines. */
  readonly confirmsEach?: boolean;
};

export const failover = command({
  usage: "service failover [OPTIONS] SERVICE",
  summary: "Switch a service to its standby copy",
  about:
    "Start the service on the node that has its standby copy (see the label skein.standby). If the service's node is " +
    "available, this is a move, and nothing is lost. If that node is down, the command shows the age of the copy and " +
    "prompts for confirmation, because all later writes are lost. With --copy, the service switches to that copy " +
    "even if its current data is available, and that data is kept.",
  examples: [
    ["skein service failover db", "Switch db to its standby copy"],
    ["skein service failover --dry-run db", "Show how much data a failover would lose"],
  ],
  next: "run 'skein volume ls' to list the old copy and the new standby copy",
  flags: {
    ...flags,
    copy: stringFlag("The ID or volume name of a kept copy to use (see 'skein volume ls')"),
    slot: stringFlag("The replica to switch, if the service has several replicas"),
  },
  arguments: { min: 1, max: 1 },
  run: async (context, values, [name = ""]) => {
    const copyId = values.copy === undefined ? undefined : await resolveCopy(context, values.copy);
    const query = {
      service: name,
      check: "true",
      ...(values["dry-run"] !== true && { authorize: "true" }),
      ...(copyId !== undefined && { copy: copyId, slot: values.slot }),
    };
    const all = await context.api.get("/skein/v1/standbys", query);
    const selected = all.filter(({ Slot }) => values.slot === undefined || `${Slot}` === values.slot);
    const subject = values.slot === undefined ? `service ${name}` : `replica ${values.slot} of service ${name}`;
    if (selected.length === 0)
      throw new CliError(
        escapeLine(
          `${subject} has no standby copy (see the label skein.standby); to use a kept copy from "skein volume ls", add --copy`,
        ),
      );
    if (selected.length > 1)
      throw new CliError(`service ${name} has several replicas: specify the replica with --slot`);
    return await failOver(context, selected, { ...values, ...(copyId !== undefined && { copyId }) });
  },
});

async function resolveCopy({ api }: Context, text: string): Promise<string> {
  const id = parseStorageName(text) ?? text;
  if ((await fetchStandbyCopies(api)).some(({ ID }) => ID === id)) return id;
  throw new CliError(escapeLine(`--copy: standby copy "${text}" not found: list the copies with "skein volume ls"`));
}

export const nodeFailover = command({
  usage: "node failover [OPTIONS] NODE",
  summary: "Switch all services of a node to their standby copies",
  about:
    "Run 'skein service failover' for each replica that has its data on the node and has a standby copy. The copies of " +
    "different services are from different points in time. If one failover fails, the others still run.",
  examples: [
    ["skein node failover w1", "Start the services of the failed node w1 on other nodes"],
    ["skein node failover --dry-run w1", "Show how much data each service would lose"],
  ],
  next: "run 'skein service ls' to find services that are still waiting for the node",
  flags,
  arguments: { min: 1, max: 1 },
  run: async (context, values, [name = ""]) => {
    const { api } = context;
    const all = await api.get("/skein/v1/standbys", { check: "true" });
    // Compare the names first, because the node may have been removed from the cluster.
    const isNamed = all.some(({ Source }) => Source.Hostname === name);
    const id = isNamed ? undefined : (await api.get<Node>(`/nodes/${encodeURIComponent(name)}`)).ID;
    const matches = all.filter(({ Source }) => (isNamed ? Source.Hostname === name : Source.NodeID === id));
    // A replacement may have the hostname of the failed node.
    const nodeId = (matches.find(({ IsSourceLost }) => IsSourceLost) ?? matches[0])?.Source.NodeID ?? id;
    const selected = matches.filter(({ Source }) => Source.NodeID === nodeId);
    await reportRemainingVolumes(context, nodeId, selected);
    if (selected.length === 0) throw new CliError(escapeLine(`no service on node ${name} has a standby copy`));
    return await failOver(context, selected, values);
  },
});

/** Warns about the node's volumes that services use and that no failover covers. */
export async function reportRemainingVolumes(
  { api, terminal }: Context,
  nodeId: string | undefined,
  replicas: readonly StandbyStatus[],
): Promise<void> {
  const covered = new Set(replicas.flatMap(({ Volumes }) => Volumes));
  for (const copy of await api.get("/skein/v1/volumes")) {
    const { Name, NodeID, Hostname, Content, Stale, Services } = copy;
    if (NodeID !== nodeId || covered.has(Name) || Content !== "data" || Stale || Services.length === 0) continue;
    const text = `${Services.join(", ")} stays on ${Hostname}, because volume ${Name} has no standby copy: see "skein service ps --no-trunc ${Services.join(" ")}"`;
    terminal.warn(`Warning: ${escapeLine(text)}\n`);
  }
}

/** A denial does not fail a dry run, because monitoring scripts run it with read-only access. */
async function warnAboutDenials({ api, terminal }: Context, replicas: readonly StandbyStatus[]): Promise<void> {
  for (const service of new Set(replicas.map(({ ServiceID }) => ServiceID)))
    await api.get("/skein/v1/standbys", { service, authorize: "true" }).catch((error: unknown) => {
      if (!(error instanceof ApiError && error.status === 403)) throw error;
      terminal.warn(`Warning: you cannot run this failover: ${escapeLine(error.message)}\n`);
    });
}

export async function failOver(
  context: Context,
  replicas: readonly StandbyStatus[],
  options: Options,
): Promise<number> {
  const { terminal } = context;
  const { copyId } = options;
  const describe = copyId === undefined ? describeFailover : describeSelection;
  let usable = replicas.filter(({ Copy, Obstacle }) => Copy !== undefined && Obstacle === undefined);
  for (const status of replicas) {
    const isUsable = usable.includes(status);
    (isUsable ? terminal.print : terminal.warn)(`${escapeLine(describe(status))}\n`);
    if (copyId === undefined)
      for (const text of describeKeptCopies(status)) terminal.warn(`Note: ${escapeLine(text)}\n`);
    if (isUsable && status.Error !== undefined)
      terminal.warn(
        `Warning: ${escapeLine(`the standby copy of ${status.ServiceName} has a problem: ${status.Error}`)}\n`,
      );
  }
  let exitCode = Number(usable.length < replicas.length);
  if (options["dry-run"] === true) {
    await warnAboutDenials(context, replicas);
    // Only a dry run fails because of a task error. The user may have fixed its cause since the last refresh.
    return exitCode || Number(usable.some(({ Copy }) => Copy?.TaskError !== undefined));
  }
  const lost = usable.find(({ IsSourceLost }) => IsSourceLost);
  if (lost !== undefined && lost.IsVolumeMissing !== true)
    terminal.printLine(escapeLine(`Make sure that ${formatSource(lost)} is off, or that no client can reach it.`));
  if (options.confirmsEach === true && options.yes !== true && process.stdin.isTTY) {
    const accepted = await selectReplicas(context, usable);
    if (accepted.length < usable.length) exitCode = 1;
    usable = accepted;
  } else if (lost !== undefined || (copyId !== undefined && usable.length > 0)) {
    const unattendedError = "the failover would lose the most recent writes: add --yes to accept that";
    await confirmDataLoss(context, { yes: options.yes, unattendedError });
  }
  // Switch all replicas before waiting for any task, because one service may need another service to start.
  const switched = new Map<string, Service>();
  for (const status of usable) {
    try {
      const service = await context.api.get<Service>(`/services/${status.ServiceID}`);
      if ((await startFailover(context.api, status, copyId)).Kind === "move")
        await reportMove(context, service, { quiet: options.quiet, isOnce: false });
      else {
        await reportFailover(context, service, options);
        switched.set(service.ID, service);
      }
    } catch (error) {
      if (!(error instanceof CliError) || usable.length === 1 || context.signal.aborted) throw error;
      terminal.warn(`${error.message}\n`);
      exitCode = 1;
    }
  }
  if (switched.size === 0) return exitCode;
  const targets = await Promise.all(
    [...switched.values()].map(async ({ ID, UpdateStatus }) => {
      const { Slot, EndedAt } = await context.api.get(`/skein/v1/services/${ID}/failover`);
      const restored = { restoredSlot: Slot, restoredAt: EndedAt };
      return { id: ID, previousUpdateStartTime: UpdateStatus?.StartedAt, ignoresReleaseAndCanary: true, ...restored };
    }),
  );
  return (await waitForServices(context, targets, { quiet: options.quiet })) || exitCode;
}

async function selectReplicas(context: Context, replicas: readonly StandbyStatus[]): Promise<StandbyStatus[]> {
  const accepted: StandbyStatus[] = [];
  for (const status of replicas) {
    const question = `Switch ${status.ServiceName}.${status.Slot} to its standby copy?`;
    if (await confirm(context, escapeLine(question))) accepted.push(status);
  }
  return accepted;
}

async function reportFailover(context: Context, { ID, Spec }: Service, { quiet }: Options): Promise<void> {
  const poll = async (): Promise<Progress<ServiceFailover>> => {
    const result = await context.api.get(`/skein/v1/services/${ID}/failover`);
    return result.State === "installing" ? { lines: [`Installing the copy on ${result.To}`] } : { done: { result } };
  };
  const interruptHint = "The failover continues in the background.";
  const result = await waitFor(context, poll, { quiet: quiet === true, interruptHint });
  const task = `${Spec.Name}.${result.Slot}`;
  if (result.State === "failed") throw new CliError(escapeLine(`failed to fail over ${task}: ${result.Error}`));
  context.terminal.printLine(escapeLine(`Switched ${task} to ${result.To}, with the data from ${result.CapturedAt}.`));
  if (result.KeptVolumes !== undefined)
    context.terminal.printLine(
      escapeLine(`The earlier data on ${result.To} is kept in volume ${result.KeptVolumes.join(", ")}.`),
    );
}
