import { compareVersions } from "../../base/release.ts";
import { CliError } from "../../client/error.ts";
import type { Node } from "../../model/api/responses.ts";
import { parseSshAddress, type SshAddress } from "../ssh/address.ts";
import { type BackupOptions, downloadBackup } from "./backup.ts";
import { throwIfProblems } from "./checks.ts";
import { addLabels, isManager, listNodes, sshLabel } from "./cluster.ts";
import { inspectHost, inspectHosts, type Machine, readStatus } from "./facts.ts";
import { runJob, uploadPackage } from "./install.ts";
import { type Lock, withLock } from "./lock.ts";
import {
  connectManagers,
  connectNode,
  type MaintenanceContext,
  type Member,
  readUnlockKey,
  resolveNodes,
  toMember,
  waitUntilHealthy,
} from "./members.ts";
import { createNodeApi, type NodeApi, withFailover } from "./node-api.ts";
import type { PackageCatalog } from "./package.ts";
import { type PackageSource, resolvePackages } from "./package-source.ts";
import { describePinnedServices } from "./pinned-services.ts";
import { findRestartQuorumProblem } from "./quorum.ts";
import { scripts } from "./scripts.ts";
import { getCliMessage, printTable, runForAllItems, runWithErrorHint, waitUntil } from "./session.ts";
import { needsStateRollback, rollBackState, type StateRollback } from "./state-rollback.ts";
import {
  checkRollback,
  checkTarget,
  checkUpgrade,
  describeTarget,
  formatUpgradePlan,
  getTargetBuild,
  getTargetVersion,
  needsInstallation,
  sortForUpgrade,
  type UpgradeTarget,
} from "./upgrade-plan.ts";

export interface UpgradeRequest extends MaintenanceContext {
  /** The source of the packages to install, or "previous" for a rollback. */
  readonly source: PackageSource | "previous";
  /** These addresses take precedence over the nodes' labels. */
  readonly addresses: readonly SshAddress[];
  /** The SSH addresses in the current context. */
  readonly contextManagers?: readonly SshAddress[];
  /** The names of the nodes that are not upgraded. */
  readonly skip: readonly string[];
  readonly allowQuorumLoss: boolean;
  readonly backup: BackupOptions;
  /** Throws unless the user accepts the losses of a rollback. */
  readonly confirm: () => Promise<void>;
}

export async function upgradeCluster(request: UpgradeRequest): Promise<void> {
  const { session, source } = request;
  session.log("Checking the nodes");
  const specifiedHosts = await inspectEntryHosts(request);
  const { machines, problems } = specifiedHosts;
  const isStopped = machines.some(({ facts }) => facts.rollbackStep !== "");
  const target =
    source === "previous"
      ? source
      : isStopped
        ? await resolvePackages(source, { machines, isUpgrade: true }, problems)
        : undefined;
  if (
    target !== undefined &&
    machines.some((machine) => needsStateRollback(machine, target)) &&
    (await isClusterDown(request, machines))
  ) {
    throwIfProblems(problems);
    await rollBackState({
      ...request,
      target,
      machines,
      nodes: undefined,
      unlockKey: "",
      prepare: async () => undefined,
    });
    if (request.isDryRun) return;
    return rollOut(request, await inspectHosts(machines.map(({ host }) => host)), true);
  }
  const hasNoLeader = specifiedHosts.machines.every(({ status }) => status?.Cluster === undefined);
  const failedMachines = specifiedHosts.machines.filter(
    (machine) => machine.status === undefined && machine.facts.nodeId !== "",
  );
  if (
    source === "previous" &&
    hasNoLeader &&
    failedMachines.length > 0 &&
    (await isClusterDown(request, specifiedHosts.machines))
  ) {
    throwIfProblems([...specifiedHosts.problems, ...failedMachines.flatMap(checkRollback)]);
    await restoreFailedHosts(request, failedMachines);
    if (request.isDryRun) return;
    return rollOut(request, await inspectHosts(specifiedHosts.machines.map(({ host }) => host)));
  }
  return rollOut(request, specifiedHosts);
}

type InspectedHosts = Awaited<ReturnType<typeof inspectHosts>>;

/** Inspects the specified hosts. If an interrupted rollback has left the cluster down, adds that rollback's managers. */
async function inspectEntryHosts(request: UpgradeRequest): Promise<InspectedHosts> {
  const { addresses, contextManagers = [], createHost } = request;
  const specified = await inspectHosts(addresses.map(createHost));
  if (!(await isClusterDown(request, specified.machines))) return specified;
  const { machines } = addresses.length > 0 ? specified : await inspectHosts(contextManagers.map(createHost));
  const recorded = machines.find(({ facts }) => facts.rollbackManagers.length > 0)?.facts.rollbackManagers ?? [];
  // The user may have specified every manager, because the recorded addresses do not work from here.
  if (specified.machines.length >= recorded.length) return specified;
  const found = await inspectHosts(recorded.map((address) => createHost(parseSshAddress(address))));
  const added = found.machines.filter(({ facts }) =>
    specified.machines.every((other) => other.facts.nodeId !== facts.nodeId),
  );
  return { machines: [...specified.machines, ...added], problems: [...specified.problems, ...found.problems] };
}

async function rollOut(
  request: UpgradeRequest,
  specifiedHosts: InspectedHosts,
  hasRolledBackState = false,
): Promise<void> {
  const { session, source } = request;
  const entry = selectClusterApi(request, specifiedHosts.machines);
  const nodes = await listNodes(entry).catch(getCliMessage);
  if (typeof nodes === "string") {
    const hint = "If the context does not work, specify the SSH addresses of the managers";
    return throwIfProblems([...specifiedHosts.problems, `failed to list the nodes: ${nodes}. ${hint}`]);
  }
  const { members, problems } = await findMembers(request, nodes, specifiedHosts.machines);
  const hostProblems = [...specifiedHosts.problems, ...problems];
  const target =
    source === "previous"
      ? source
      : await resolvePackages(source, { machines: members, isUpgrade: true }, hostProblems);
  if (members.some((member) => needsStateRollback(member, target))) {
    throwIfProblems([...hostProblems, ...members.flatMap((member) => checkTarget(member, members, target))]);
    await rollBackManagers(request, connectManagers(request, [], members, entry), { machines: members, nodes, target });
    if (request.isDryRun) return;
    return rollOut(request, await inspectHosts(members.map(({ host }) => host)), true);
  }
  const isRollback =
    hasRolledBackState ||
    target === "previous" ||
    members.some((member) => compareVersions(getTargetVersion(member, target), member.facts.version) < 0);
  throwIfProblems([...hostProblems, ...checkUpgrade(members, nodes, target, request.allowQuorumLoss)]);
  printTable(session, formatUpgradePlan(sortForUpgrade(members, nodes, target), target));
  if (request.isDryRun) return;

  const cluster = connectManagers(request, [], members, entry);
  await withLock(session, cluster, target === "previous" ? "upgrade --rollback" : "upgrade", async (lock) => {
    // Inspect the hosts again, now that this command holds the lock. The previous lock holder may have modified them,
    // or an interrupted command may have left an installation running.
    const current = await Promise.all(members.map(refreshMember));
    const unlockKey = await readUnlockKey(cluster);
    for (const { node, host } of current)
      if (node.Spec.Labels?.[sshLabel] === undefined) await addLabels(cluster, node.ID, { [sshLabel]: host.name });
    const rollout = { request, target, cluster, lock, unlockKey };
    if (target !== "previous") {
      await runWithErrorHint(
        () => "No node was upgraded.",
        () => prepareRollout(rollout, current, target),
      );
    }
    await runWithErrorHint(
      () => getResumeHint(isRollback),
      () => installOnAllMembers(rollout, current),
    );
  });
  if (!isRollback) for (const line of await describePinnedServices(cluster)) session.log(line);
  session.log(isRollback ? "The rollback is complete." : "The upgrade is complete.");
}

async function rollBackManagers(
  request: UpgradeRequest,
  cluster: NodeApi,
  rollback: Pick<StateRollback, "machines" | "nodes" | "target">,
): Promise<void> {
  const { target } = rollback;
  const prepare = (managers: readonly Machine[]): Promise<void> =>
    runForAllItems(managers, async ({ host, facts }) => {
      const found = target === "previous" ? undefined : target.get(facts.architecture);
      if (found === undefined) return;
      await uploadPackage(host, found, (line) => request.session.log(`${facts.hostname}: ${line}`));
      await runJob(host, scripts.prepareUpgrade, [found.build]);
    });
  const run = async (): Promise<void> =>
    rollBackState({ ...request, ...rollback, unlockKey: await readUnlockKey(cluster), prepare });
  await (request.isDryRun ? run() : withLock(request.session, cluster, "upgrade --rollback", run));
}

interface Rollout {
  readonly request: UpgradeRequest;
  readonly target: UpgradeTarget;
  readonly cluster: NodeApi;
  readonly lock: Lock;
  readonly unlockKey: string;
}

/**
 * Does all uploads and downloads, and creates the backup. These steps run before the first installation, so that the
 * cluster is unchanged if one of them fails.
 */
async function prepareRollout(rollout: Rollout, members: readonly Member[], catalog: PackageCatalog): Promise<void> {
  const { request, cluster } = rollout;
  const { session } = request;
  const outdatedMembers = members.filter((member) => needsInstallation(member, catalog));
  await runForAllItems(outdatedMembers, async ({ host, facts, name }) => {
    const found = catalog.get(facts.architecture);
    if (found === undefined) return;
    await uploadPackage(host, found, (line) => session.log(`${name}: ${line}`));
    await runJob(host, scripts.prepareUpgrade, [found.build]);
  });
  if (outdatedMembers.some(({ node }) => isManager(node))) {
    const sortedMembers = sortForUpgrade(members, await listNodes(cluster), catalog);
    await backUp(
      rollout,
      sortedMembers.filter(({ node, status }) => isManager(node) && status?.Node.State === "active"),
    );
  }
  await rollout.lock.confirm();
  await runForAllItems(outdatedMembers, (member) =>
    member.host.run(scripts.recordPrevious, [getTargetBuild(member, catalog)], { isRepeatable: true }),
  );
}

async function backUp(rollout: Rollout, managers: readonly Member[]): Promise<void> {
  const { session, backup } = rollout.request;
  if (managers[0] === undefined) throw new CliError("failed to back up the cluster state: no manager is running");
  await downloadBackup(session, managers[0], backup);
}

async function installOnAllMembers(rollout: Rollout, members: readonly Member[]): Promise<void> {
  const { request, target, cluster, unlockKey } = rollout;
  const { session } = request;
  // The order is computed again for each node, because the leader can change.
  for (let remainingMembers = members; ; ) {
    const [member, ...rest] =
      remainingMembers.length === 0 ? [] : sortForUpgrade(remainingMembers, await listNodes(cluster), target);
    if (member === undefined) return;
    remainingMembers = rest;
    if (needsInstallation(member, target)) {
      await restart(rollout, member, async () => {
        session.log(`${member.name}: installing ${describeTarget(member, target)}`);
        await runJob(member.host, scripts.install, [getTargetBuild(member, target)]);
      });
    } else await waitUntilHealthy(request, cluster, member, unlockKey);
    session.log(`${member.name}: ready (${members.length - remainingMembers.length} of ${members.length})`);
  }
}

/**
 * Waits until the node can restart without loss of quorum, runs an action that interrupts skeind, and then waits until
 * the node is healthy again.
 */
async function restart(
  { request, cluster, lock, unlockKey }: Rollout,
  member: Member,
  action: () => Promise<void>,
): Promise<void> {
  await waitUntil(request.session, `a safe moment to restart ${member.name}`, request.timeoutMs, async () =>
    findRestartQuorumProblem(await listNodes(cluster), member.node.ID, request.allowQuorumLoss),
  );
  await lock.confirm();
  await action();
  await waitUntilHealthy(request, cluster, member, unlockKey);
}

async function findMembers(request: UpgradeRequest, nodes: readonly Node[], specifiedHosts: readonly Machine[]) {
  const skippedNodes = resolveNodes(nodes, request.skip);
  const results = await Promise.all(
    nodes
      .filter((node) => !skippedNodes.found.includes(node))
      .map(async (node) => {
        const machine = specifiedHosts.find(({ facts }) => facts.nodeId === node.ID);
        const result = machine === undefined ? await connectNode(request, node) : toMember(machine, node);
        return typeof result === "string"
          ? `${result}. You can also pass its address as an argument, or use --skip`
          : result;
      }),
  );
  const nonMemberHosts = specifiedHosts.filter(({ facts }) => !nodes.some(({ ID }) => ID === facts.nodeId));
  return {
    members: results.filter((result) => typeof result !== "string"),
    problems: [
      ...skippedNodes.problems,
      ...nonMemberHosts.map(
        ({ host }) => `${host.name}: the host is not a node of this cluster. Add it with \`skein machine add\``,
      ),
      ...results.filter((result) => typeof result === "string"),
    ],
  };
}

/**
 * Returns the API of the cluster to upgrade. If managers are specified on the command line, connects to those managers,
 * so that no Docker context is needed.
 */
function selectClusterApi({ api }: UpgradeRequest, specifiedHosts: readonly Machine[]): NodeApi {
  const managers = specifiedHosts.filter(({ status }) => status?.Node.Role === "manager");
  const [first] = managers;
  if (first === undefined) return api;
  const sameClusterManagers = managers.filter(({ status }) => status?.Node.ClusterID === first.status?.Node.ClusterID);
  return withFailover(sameClusterManagers.map(({ host }) => createNodeApi(host)));
}

async function isClusterDown(request: UpgradeRequest, specifiedHosts: readonly Machine[]): Promise<boolean> {
  const nodes = await listNodes(selectClusterApi(request, specifiedHosts)).catch(getCliMessage);
  return typeof nodes === "string";
}

/**
 * Restores the hosts whose skeind is down, for use when the cluster has no leader. Does not take the lock or check
 * quorum, because both steps require a leader.
 */
async function restoreFailedHosts(
  { session, isDryRun, timeoutMs }: UpgradeRequest,
  failedMachines: readonly Machine[],
): Promise<void> {
  for (const { host, facts } of failedMachines) {
    session.log(`${facts.hostname}: skeind is down and the cluster has no leader, so this node is rolled back first`);
    if (!isDryRun) await runJob(host, scripts.install, [facts.previousBuild]);
  }
  if (isDryRun) return;
  await runForAllItems(failedMachines, ({ host, facts }) =>
    waitUntil(session, `skeind on ${facts.hostname}`, timeoutMs, async () => {
      const { Node, ClusterError } = await readStatus(host);
      if (Node.State === "locked") return "the manager is locked. Run `skein swarm unlock` on the host";
      return Node.State === "active" ? ClusterError : `its state is ${Node.State}`;
    }),
  );
}

async function refreshMember({ host, node }: Member): Promise<Member> {
  await host.run(scripts.waitForJob, [], { isRepeatable: true });
  return toMember(await inspectHost(host), node);
}

function getResumeHint(isRollback: boolean): string {
  return isRollback
    ? "The rollback has stopped. Run the same command again to continue."
    : "The upgrade has stopped. Run the same command again to continue, or run `skein machine upgrade --rollback`.";
}
