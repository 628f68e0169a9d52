import { CliError } from "../../client/error.ts";
import { escapeLine } from "../../client/text/escape.ts";
import { type Progress, waitFor } from "../../client/wait.ts";
import type { Node } from "../../model/api/responses.ts";
import type { StandbyStatus, VolumeCopy } from "../../model/api/volume-responses.ts";
import type { ProbedManager } from "../../model/cluster/manager-probe.ts";
import { type Context, command } from "../command.ts";
import { confirmDataLoss } from "../confirm.ts";
import { boolFlag } from "../flag.ts";
import { failOver, reportRemainingVolumes } from "../service/commands/failover.ts";

export const failover = command({
  usage: "swarm failover [OPTIONS]",
  summary: "Make this manager the leader after the other server has failed",
  about:
    "Run this command on the second of two servers after the first has failed. It makes this manager the leader, shows " +
    "the age of each standby copy of the failed server's data, and prompts before it switches a service to its copy. " +
    "If the first server returns, it stops its tasks, keeps its data as old copies, and becomes the manager without a " +
    "vote. The command fails while the cluster has another leader, and it can be run again.",
  examples: [
    ["skein swarm failover", "Take over from the failed server, and confirm each standby copy"],
    ["skein swarm failover --yes", "Take over and switch to all standby copies, in a script"],
  ],
  next: "run 'skein service ls' to find services that are still waiting for the failed server",
  flags: {
    quiet: boolFlag("Suppress progress output", "q"),
    yes: boolFlag("Take over and accept the loss of recent writes without a prompt", "y"),
  },
  arguments: { min: 0, max: 0 },
  run: async (context, values) => {
    const { api, terminal } = context;
    const { IsLeader, HasLeader, Others } = await api.get("/skein/v1/managers");
    if (!IsLeader && (HasLeader || Others.some((other) => other.HasLeader)))
      throw new CliError(
        'the cluster has a leader, so no failover is needed: to move a service without losing data, run "skein service failover SERVICE"',
      );
    if (IsLeader) terminal.printLine("This manager is already the leader.");
    else await takeOver(context, Others, values.yes);
    const { failed, replicas } = await waitForStandbys(context, IsLeader ? [] : Others, values.quiet);
    for (const { ID } of failed) await reportRemainingVolumes(context, ID, replicas);
    const { Warnings } = await api.get<{ Swarm: { Warnings?: readonly string[] } }>("/info").then(({ Swarm }) => Swarm);
    for (const warning of Warnings ?? []) terminal.warn(`${escapeLine(warning)}\n`);
    if (replicas.length > 0) return await failOver(context, replicas, { ...values, confirmsEach: true });
    terminal.printLine("No service is waiting for a failover to a standby copy.");
    return 0;
  },
});

async function takeOver(context: Context, others: readonly ProbedManager[], yes: boolean | undefined): Promise<void> {
  const { api, terminal } = context;
  for (const { Hostname, Address, IsHostUp, IsOutdated } of others) {
    if (!IsHostUp && !IsOutdated) terminal.printLine(escapeLine(`Manager ${Hostname} does not respond at ${Address}.`));
    else if (IsOutdated) terminal.printLine(escapeLine(`Manager ${Hostname} has an older cluster state.`));
    else {
      const text = `the host of manager ${Hostname} is running, so its containers may still accept writes. If skeind there is only stopped or locked, start or unlock it instead, which loses no data`;
      terminal.warn(`Warning: ${escapeLine(text)}.\n`);
    }
  }
  await confirmDataLoss(context, {
    yes,
    summary: "This manager becomes the leader. The next step shows the age of each standby copy.",
    unattendedError: "the failover replaces the leader, and can lose the most recent writes: add --yes to accept that",
  });
  await api.post("/swarm/init", { body: { ForceNewCluster: true } });
  terminal.printLine("This manager is now the leader.");
}

/** The other nodes may first have to find the new leader, and to report their copies. */
const reportTimeoutMs = 90_000;

interface Failure {
  readonly failed: readonly Node[];
  readonly replicas: readonly StandbyStatus[];
}

/** Waits until the replaced managers are down or back, and the nodes with standby copies have reconnected. */
async function waitForStandbys(
  context: Context,
  replaced: readonly ProbedManager[],
  quiet: boolean | undefined,
): Promise<Failure> {
  const { api } = context;
  let failure: Failure = { failed: [], replicas: [] };
  const poll = async (): Promise<Progress<Failure>> => {
    const nodes = await api.get<readonly Node[]>("/nodes");
    const all = await api.get("/skein/v1/standbys", { check: "true" });
    const replicas = all.filter(({ IsSourceLost }) => IsSourceLost);
    failure = { failed: nodes.filter(({ Status }) => Status.State === "down"), replicas };
    const needed = [...replaced.map(({ ID }) => ID), ...all.map(({ Target }) => Target?.NodeID)];
    // The takeover marks these managers as down. Only their return shows whether their data is intact or outdated.
    const returning = replaced
      .filter(({ ID, IsResponding }) => IsResponding && all.some(({ Source }) => Source.NodeID === ID))
      .map(({ ID }) => ID);
    const awaited = nodes.filter(({ ID, Status: { State } }) =>
      returning.includes(ID) ? State !== "ready" : needed.includes(ID) && State === "unknown",
    );
    const lines = [
      ...awaited.map(({ ID, Description }) => `Waiting for node ${Description?.Hostname ?? ID}`),
      ...(await listReservedCopies(context, replicas)).map(
        ({ Name, Hostname }) => `Waiting for the cleanup of an interrupted move of volume ${Name} to ${Hostname}`,
      ),
    ];
    return lines.length === 0 ? { done: { result: failure } } : { lines };
  };
  return await waitFor(context, poll, {
    quiet,
    timeout: { ms: reportTimeoutMs, onExpiry: () => failure },
    interruptHint: 'Run "skein swarm failover" again to switch to the standby copies.',
  });
}

/** A move away from the failed server ends with that server, and blocks the failover until its files are cleaned up. */
async function listReservedCopies(
  { api }: Context,
  replicas: readonly StandbyStatus[],
): Promise<readonly VolumeCopy[]> {
  const blocked = replicas.filter(({ Obstacle }) => Obstacle !== undefined);
  if (blocked.length === 0) return [];
  return (await api.get("/skein/v1/volumes")).filter(
    ({ Name, Reserved, Availability }) =>
      Reserved === true && Availability === "available" && blocked.some(({ Volumes }) => Volumes.includes(Name)),
  );
}
