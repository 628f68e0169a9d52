import { CliError } from "../../client/error.ts";
import { escapeLine } from "../../client/text/escape.ts";
import type { Node } from "../../model/api/responses.ts";
import { SshError } from "../ssh/error.ts";
import { throwIfProblems } from "./checks.ts";
import { describeHealthProblem, isManager, listNodes, updateNode } from "./cluster.ts";
import {
  countImmovableTasks,
  countRunningTasks,
  describeImmovableServices,
  listPrimaryNodes,
  type RunningTaskCounts,
  waitForServices,
  waitUntilDrained,
} from "./drain.ts";
import { runJob } from "./install.ts";
import { type Lock, withLock } from "./lock.ts";
import {
  connectManagers,
  connectNode,
  type MaintenanceContext,
  type Member,
  readUnlockKey,
  resolveNodes,
  waitUntilHealthy,
} from "./members.ts";
import type { NodeApi } from "./node-api.ts";
import { findRestartQuorumProblem, withManagersMarkedReachable } from "./quorum.ts";
import { scripts } from "./scripts.ts";
import { runWithErrorHint, waitUntil } from "./session.ts";
import { waitUntilWithdrawn } from "./withdraw.ts";

export interface RebootRequest extends MaintenanceContext {
  readonly names: readonly string[] | "all";
  readonly allowQuorumLoss: boolean;
  /** A shell command that runs as root on each host, between its drain and its reboot. */
  readonly command?: string | undefined;
}

/**
 * A node label that is set during a reboot, so that an interrupted command can finish the reboot when it is run again.
 * The value has the form "AVAILABILITY BOOT_ID". Both parts are recorded before the reboot.
 */
const rebootLabel = "skein.reboot";

/** The command of --run has failed, and the node has its previous availability again. */
class HostCommandError extends CliError {}

export async function rebootNodes(request: RebootRequest): Promise<void> {
  const { session, names } = request;
  const nodes = await listNodes(request.api);
  const { found, problems } = names === "all" ? { found: nodes, problems: [] } : resolveNodes(nodes, names);
  const results = await Promise.all(found.map((node) => connectNode(request, node)));
  const primaryNodes = await listPrimaryNodes(request.api);
  const getRank = (member: Member): number => getRebootRank(member, primaryNodes);
  const members = results
    .filter((result) => typeof result !== "string")
    .sort((left, right) => getRank(left) - getRank(right) || left.name.localeCompare(right.name));
  // In the quorum check, treat a manager as reachable if an earlier command was interrupted while rebooting it. This is
  // safe, because that reboot is completed before any other reboot starts.
  const nodesAfterRecovery = withManagersMarkedReachable(
    nodes,
    members.map(({ node }) => node).filter((node) => readInterruptedReboot(node) !== undefined),
  );
  throwIfProblems([
    ...problems,
    ...results.filter((result) => typeof result === "string"),
    ...found.flatMap(({ ID }) => findRestartQuorumProblem(nodesAfterRecovery, ID, request.allowQuorumLoss) ?? []),
  ]);
  session.log(`Reboot order: ${members.map(({ name }) => name).join(", ")}`);
  for (const { node, name } of members) {
    for (const problem of await describeImmovableServices(request.api, node))
      session.log(`Warning: while ${name} reboots, ${problem}`);
  }
  if (request.isDryRun) return;

  // Prefer the manager that will be rebooted last, because each request to a host that is rebooting has to time out.
  const cluster = connectManagers(request, nodes, members.toReversed(), request.api);
  const runOption = request.command === undefined ? "" : ` --run ${quote(request.command)}`;
  const command = `skein machine reboot${request.allowQuorumLoss ? " --allow-quorum-loss" : ""}${runOption}`;
  await withLock(session, cluster, "reboot", async (lock) => {
    for (const [index, member] of members.entries()) {
      const remainingNames = members.slice(index).map(({ name }) => name);
      const continuation = `To continue, run \`${command} ${remainingNames.join(" ")}\`.`;
      const runningTaskCounts = await runWithErrorHint(
        (error) =>
          error instanceof HostCommandError
            ? `${member.name} was not rebooted, and has its previous availability again. ${continuation}`
            : `${continuation} To return ${member.name} to service instead, run \`skein node update --availability active ${member.name}\`.`,
        () => rebootNode(request, cluster, lock, member),
      );
      // Leave this node out of the suggested command. The node is back in service, so including it would reboot it
      // again.
      const next = remainingNames.slice(1).join(" ");
      await runWithErrorHint(
        () =>
          `${member.name} has rebooted. Repair the services${next === "" ? "" : `, and then run \`${command} ${next}\``}.`,
        () => waitForServices(request, cluster, runningTaskCounts),
      );
      session.log(`${member.name}: ready`);
    }
  });
}

/** Reboots one node. Returns the number of running tasks to wait for in each service after the reboot. */
async function rebootNode(
  request: RebootRequest,
  cluster: NodeApi,
  lock: Lock,
  member: Member,
): Promise<RunningTaskCounts | "all"> {
  const { session, timeoutMs } = request;
  const { host, name } = member;
  const readBootId = async (): Promise<string> => (await host.run(scripts.readBootId)).trim();
  await host.run(scripts.waitForJob, [], { isRepeatable: true });
  const node = await cluster.get<Node>(`/nodes/${member.node.ID}`);
  const { availability, bootId } = readInterruptedReboot(node) ?? {
    availability: node.Spec.Availability,
    bootId: await readBootId(),
  };
  const unlockKey = await readUnlockKey(cluster);
  // When resuming an interrupted reboot, the task counts from before the drain are unknown, so wait for all tasks.
  const runningTaskCounts = readInterruptedReboot(node) === undefined ? await countRunningTasks(cluster) : "all";
  const restoreAvailability = (): Promise<unknown> =>
    updateNode(cluster, node.ID, ({ Labels: { [rebootLabel]: _, ...Labels }, ...spec }) => ({
      ...spec,
      Labels,
      Availability: availability,
    }));

  if ((await readBootId()) === bootId) {
    const immovable = await countImmovableTasks(cluster, node);
    await lock.confirm();
    session.log(`${name}: draining`);
    await updateNode(cluster, node.ID, (spec) => ({
      ...spec,
      Availability: "drain",
      Labels: { ...spec.Labels, [rebootLabel]: `${availability} ${bootId}` },
    }));
    // A node that is down cannot report that its tasks have stopped.
    if (node.Status.State === "ready") await waitUntilDrained(request, cluster, node, immovable);
    await waitUntilWithdrawn(request, cluster, node);
    const waitForSafeMoment = async (): Promise<void> => {
      await waitUntil(session, `a safe moment to reboot ${name}`, timeoutMs, async () =>
        findRestartQuorumProblem(await listNodes(cluster), node.ID, request.allowQuorumLoss),
      );
      await lock.confirm();
    };
    if (request.command !== undefined) {
      // An update of packages can restart skeind, so the command needs the same quorum as the reboot.
      await waitForSafeMoment();
      session.log(`${name}: running the command`);
      const script = scripts.beforeUserCommand + quote(request.command);
      const output = await runJob(host, script, [bootId]).catch(async (error: unknown) => {
        // Without a result, the command may still be running.
        if (!(error instanceof CliError) || error instanceof SshError || session.signal.aborted) throw error;
        // The tasks that could not move are down for as long as the node is drained.
        await restoreAvailability();
        throw new HostCommandError(`the command of --run failed on ${error.message}`);
      });
      for (const line of output.split(/[\r\n]+/)) if (line !== "") session.log(`${name}: | ${escapeLine(line)}`);
    }
    await waitForSafeMoment();
    session.log(`${name}: rebooting`);
    await host.run(scripts.reboot, [bootId], { isRepeatable: true });
    await waitUntil(session, `${name} to boot`, timeoutMs, async () => {
      // Disconnect now, because an open SSH connection would hang until its timeout when the host goes down.
      host.disconnect();
      return (await readBootId()) === bootId ? "it has not shut down yet" : undefined;
    });
  }
  await waitUntilHealthy(request, cluster, member, unlockKey);
  await restoreAvailability();
  return runningTaskCounts;
}

function quote(text: string): string {
  return `'${text.replaceAll("'", `'\\''`)}'`;
}

/**
 * Returns the saved state of an interrupted reboot. Returns undefined if the node is no longer drained, because
 * changing the node's availability is how a user cancels the reboot.
 */
function readInterruptedReboot({ Spec }: Node) {
  const [text, bootId] = Spec.Labels?.[rebootLabel]?.split(" ") ?? [];
  const availability = (["active", "pause", "drain"] as const).find((known) => known === text);
  return Spec.Availability !== "drain" || availability === undefined || bootId === undefined
    ? undefined
    : { availability, bootId };
}

/**
 * Sorts the leader after the other managers, so that the reboots cause only one election. The node of a primary comes
 * last, because a failover of a database takes longer than an election.
 */
function getRebootRank({ node }: Member, primaryNodes: ReadonlySet<string>): number {
  if (readInterruptedReboot(node) !== undefined) return 0;
  if (describeHealthProblem(node) !== undefined) return 1;
  if (primaryNodes.has(node.ID)) return 5;
  if (!isManager(node)) return 4;
  return node.ManagerStatus?.Leader === true ? 3 : 2;
}
