import { ignoreNotFound } from "../../client/api/api.ts";
import { CliError } from "../../client/error.ts";
import { describeStandbyCopies } from "../../client/standby.ts";
import { hasCurrentData } from "../../client/volume.ts";
import type { Node } from "../../model/api/responses.ts";
import { prefixProblemsWithHostName, throwIfProblems } from "./checks.ts";
import { getNodeName, isManager, isReachable, listNodes, updateNode } from "./cluster.ts";
import { countRunningTasks, describeImmovableServices, waitForServices, waitUntilDrained } from "./drain.ts";
import { readStatus } from "./facts.ts";
import { type Lock, withLock } from "./lock.ts";
import { connectManagers, connectNode, type MaintenanceContext, type Member, resolveNodes } from "./members.ts";
import { createNodeApi, type NodeApi } from "./node-api.ts";
import { describeEvenManagerCount, findRemovalQuorumProblem, hasNoVoteLabel } from "./quorum.ts";
import { getCliMessage, runWithErrorHint, waitUntil } from "./session.ts";
import { waitUntilWithdrawn } from "./withdraw.ts";

export interface RemoveRequest extends MaintenanceContext {
  readonly names: readonly string[];
  /**
   * If true, removes the node even if its host is unreachable, or if it has data or tasks that cannot be moved. The
   * command still rejects a removal that would cause loss of quorum.
   */
  readonly force: boolean;
  /** Throws unless the user accepts the risks that the command has printed. */
  readonly confirmRisks: (losesData: boolean) => Promise<void>;
  readonly onRemoved: (node: Node) => void;
}

export async function removeNodes(request: RemoveRequest): Promise<void> {
  const { session, api, force } = request;
  const nodes = await listNodes(api);
  const { found, problems } = resolveNodes(nodes, request.names);
  // Remove unreachable managers first. That reduces the quorum size for the remaining removals.
  const targets = found.toSorted((left, right) => Number(isReachable(left)) - Number(isReachable(right)));
  const results = await Promise.all(targets.map((node) => connectNode(request, node)));
  const members = results.filter((result) => typeof result !== "string");
  const lostData = (await Promise.all(targets.map((node) => describeLostData(api, node)))).flat();
  const risks = [
    ...results.filter((result) => typeof result === "string"),
    ...lostData,
    ...(await Promise.all(targets.map((node) => describeLostTasks(api, node)))).flat(),
  ];
  throwIfProblems([
    ...problems,
    ...targets.flatMap(
      ({ ID }, index) => findRemovalQuorumProblem(excludeNodes(nodes, targets.slice(0, index)), ID) ?? [],
    ),
    ...(force ? [] : risks.map(withForceHint)),
  ]);
  const remainingNodes = excludeNodes(nodes, targets);
  session.log(`Removal order: ${targets.map(getNodeName).join(", ")}`);
  for (const risk of risks) session.log(`Warning: ${risk}`);
  const note = targets.some(isManager)
    ? describeEvenManagerCount(remainingNodes.filter(isManager).length, remainingNodes.some(hasNoVoteLabel))
    : undefined;
  if (note !== undefined) session.log(note);
  if (request.isDryRun) return;
  if (risks.length > 0) await request.confirmRisks(lostData.length > 0);

  const cluster = connectManagers(request, remainingNodes, [], api);
  await withLock(session, cluster, "rm", async (lock) => {
    for (const [index, node] of targets.entries()) {
      const member = members.find((candidate) => candidate.node === node);
      await runWithErrorHint(
        () =>
          `To continue, run \`skein machine rm ${force ? "--force " : ""}${targets.slice(index).map(getNodeName).join(" ")}\`.`,
        () => removeNode(request, cluster, lock, node, member),
      );
    }
  });
}

async function removeNode(
  request: RemoveRequest,
  cluster: NodeApi,
  lock: Lock,
  node: Node,
  member: Member | undefined,
): Promise<void> {
  const { session, timeoutMs } = request;
  const name = getNodeName(node);
  // Check again for data and tasks that would be lost. The earlier check assumed that tasks could move to any other
  // node, but this command may have removed some of those nodes in the meantime.
  const lossDescriptions = request.force
    ? []
    : [...(await describeLostData(cluster, node)), ...(await describeLostTasks(cluster, node))];
  if (lossDescriptions.length > 0) throw new CliError(lossDescriptions.map(withForceHint).join("\n"));
  const runningTaskCounts = await countRunningTasks(cluster);
  await lock.confirm();
  session.log(`${name}: draining`);
  await updateNode(cluster, node.ID, (spec) => ({ ...spec, Availability: "drain" }));
  if (node.Status.State === "ready") await waitUntilDrained(request, cluster, node);
  if (!request.force) await waitForServices(request, cluster, runningTaskCounts);
  // The leader also withdraws the address of a removed node, so a forced removal need not fail or wait for a dead host.
  if (!request.force) await waitUntilWithdrawn(request, cluster, node);
  else if (node.Status.State !== "down")
    await waitUntilWithdrawn(request, cluster, node).catch((error: unknown) =>
      session.log(`Warning: ${getCliMessage(error)}`),
    );

  if (isManager(node) || node.Spec.Role === "manager") {
    await waitUntil(session, `a safe moment to demote ${name}`, timeoutMs, async () =>
      findRemovalQuorumProblem(await listNodes(cluster), node.ID),
    );
    await lock.confirm();
    session.log(`${name}: demoting`);
    await updateNode(cluster, node.ID, (spec) => ({ ...spec, Role: "worker" }));
    await waitUntil(session, `${name} to become a worker`, timeoutMs, async () =>
      isManager(await cluster.get<Node>(`/nodes/${node.ID}`)) ? "it is still a member of the Raft cluster" : undefined,
    );
  }
  if (member?.status !== undefined && (await readStatus(member.host)).Node.State !== "inactive") {
    // Force the node to leave, because it may not have been notified of its demotion yet. This is safe, because the
    // node is no longer a Raft member.
    await createNodeApi(member.host).post("/swarm/leave?force=1");
  }
  // After a restore or a reinstallation, the host is another node, which may be the only manager.
  const hasSuccessor = (await listNodes(cluster)).some((other) => other.ID !== node.ID && getNodeName(other) === name);
  await ignoreNotFound(cluster.delete(`/nodes/${node.ID}?force=1&accept=*`));
  request.onRemoved(node);
  const hasLeft = member !== undefined && (member.status !== undefined || member.facts.nodeId === "");
  const hint = `. If \`skein info\` on its host still shows the node ID ${node.ID}, run \`skein swarm leave --force\` there before you reuse the host`;
  session.log(`${name}: removed${hasLeft || hasSuccessor ? "" : hint}`);
}

/** Describes the data that would be lost. The leader's gate would refuse only the last step, after the node has left. */
async function describeLostData(api: NodeApi, node: Node): Promise<readonly string[]> {
  const copies = await api.get(`/skein/v1/volumes?node=${node.ID}`);
  const volumes = copies.filter(
    (copy) => hasCurrentData(copy) && copy.State !== "outdated" && copy.Services.length > 0,
  );
  const fix =
    node.Status.State === "down"
      ? ["Bring the node back online", ...new Set(volumes.flatMap(({ Recovery }) => Recovery ?? []))].join("; ")
      : "Move the data with `skein service move`";
  const standbys = await ignoreNotFound(api.get("/skein/v1/standby-copies"));
  return prefixProblemsWithHostName(getNodeName(node), [
    ...describeStandbyCopies(standbys ?? [], node.ID).map(
      (copy) => `the node stores ${copy}. Drain the node, and wait until \`skein volume ls\` shows the copy elsewhere`,
    ),
    volumes.length > 0 &&
      `services still use these volumes on the node: ${volumes.map(({ Name }) => Name).join(", ")}. ${fix}`,
  ]);
}

async function describeLostTasks(api: NodeApi, node: Node): Promise<readonly string[]> {
  return prefixProblemsWithHostName(getNodeName(node), await describeImmovableServices(api, node));
}

function withForceHint(risk: string): string {
  return `${risk}. To remove the node anyway, pass --force`;
}

function excludeNodes(nodes: readonly Node[], removed: readonly Node[]): readonly Node[] {
  return nodes.filter((node) => !removed.includes(node));
}
