import type { Node } from "../../model/api/responses.ts";
import { findVersionProblem, isOlderMinor, oldestPeerVersion } from "../../model/shared/supported-versions.ts";
import {
  areVersionsCompatible,
  checkInstallation,
  describeMissingPackage,
  prefixProblemsWithHostName,
} from "./checks.ts";
import { describeHealthProblem, isManager } from "./cluster.ts";
import type { Machine } from "./facts.ts";
import type { Member } from "./members.ts";
import { describePackage, type PackageCatalog, shortenBuild } from "./package.ts";
import { findRestartQuorumProblem, withManagersMarkedReachable } from "./quorum.ts";

/** The packages to install, or "previous" for a rollback. */
export type UpgradeTarget = PackageCatalog | "previous";

export function getTargetBuild({ facts }: Machine, target: UpgradeTarget): string {
  return target === "previous" ? facts.previousBuild : (target.get(facts.architecture)?.build ?? "");
}

export function getTargetVersion({ facts }: Machine, target: UpgradeTarget): string {
  return target === "previous" ? facts.previousVersion : (target.get(facts.architecture)?.version ?? "");
}

export function needsInstallation(machine: Machine, target: UpgradeTarget): boolean {
  return machine.facts.build !== getTargetBuild(machine, target);
}

export function describeTarget({ facts }: Machine, target: UpgradeTarget): string {
  const found = target === "previous" ? undefined : target.get(facts.architecture);
  return found === undefined ? `the previous build ${shortenBuild(facts.previousBuild)}` : describePackage(found);
}

/**
 * Sorts the nodes into upgrade order. Unhealthy nodes come first, because restarting them is safe and may repair them.
 * Next are the nodes that already have the new build, so that a resumed upgrade verifies them before it changes
 * anything. The followers, the leader and the workers come last, in that order.
 */
export function sortForUpgrade(
  members: readonly Member[],
  nodes: readonly Node[],
  target: UpgradeTarget,
): readonly Member[] {
  const getUpgradeRank = (member: Member): number => {
    const node = nodes.find(({ ID }) => ID === member.node.ID) ?? member.node;
    if (describeHealthProblem(node) !== undefined || member.status?.Node.State !== "active") return 0;
    if (!needsInstallation(member, target)) return 1;
    if (!isManager(node)) return 4;
    return node.ManagerStatus?.Leader === true ? 3 : 2;
  };
  return members.toSorted(
    (left, right) => getUpgradeRank(left) - getUpgradeRank(right) || left.name.localeCompare(right.name),
  );
}

export function checkUpgrade(
  members: readonly Member[],
  nodes: readonly Node[],
  target: UpgradeTarget,
  allowQuorumLoss: boolean,
): readonly string[] {
  const outdated = nodes.flatMap((node) => checkTooOld(node, members, target));
  if (outdated.length > 0) return outdated;
  // In the quorum check, treat every manager that will be upgraded as reachable. This is safe, because the upgrade
  // stops if one of these managers does not become healthy.
  const nodesAfterRecovery = withManagersMarkedReachable(
    nodes,
    members.map(({ node }) => node),
  );
  const membersToRestart = members.filter((member) => needsInstallation(member, target));
  return [
    ...members.flatMap((member) => checkTarget(member, members, target)),
    ...membersToRestart.flatMap(
      ({ node }) => findRestartQuorumProblem(nodesAfterRecovery, node.ID, allowQuorumLoss) ?? [],
    ),
  ];
}

export function checkTarget(member: Member, members: readonly Member[], target: UpgradeTarget): readonly string[] {
  if (target !== "previous") return checkPackage(member, target);
  return [
    ...checkRollback(member),
    ...(needsInstallation(member, target) ? checkIncludedInLastUpgrade(member, members) : []),
  ];
}

/**
 * This CLI cannot use a manager that is too old. It can upgrade such a worker, but only to the oldest supported version.
 * Skipped nodes are checked too, unless they are down.
 */
function checkTooOld(node: Node, members: readonly Member[], target: UpgradeTarget): readonly string[] {
  const member = members.find((candidate) => candidate.node.ID === node.ID);
  if (member === undefined && node.Status.State === "down") return [];
  const version = member?.facts.version || node.Description.Engine?.Labels?.["skein.version"];
  const skipsVersion =
    target !== "previous" && [...target.values()].some((found) => !found.version.startsWith(`${oldestPeerVersion}.`));
  const problem = findVersionProblem(node.Description.Hostname ?? node.ID, version);
  return problem !== undefined && (isManager(node) || skipsVersion) ? [problem] : [];
}

export function formatUpgradePlan(members: readonly Member[], target: UpgradeTarget): readonly string[] {
  const rows = members.map((member) => {
    const { name, node, host, facts } = member;
    const role = node.ManagerStatus?.Leader === true ? "leader" : node.Spec.Role;
    const installedVersion = facts.build === "" ? "incomplete" : `${facts.version} (${shortenBuild(facts.build)})`;
    const action = needsInstallation(member, target) ? `install ${describeTarget(member, target)}` : "none";
    return [name, host.name, role, installedVersion, action].join("\t");
  });
  return ["NODE\tHOST\tROLE\tINSTALLED\tACTION", ...rows];
}

function checkPackage(member: Member, catalog: PackageCatalog): readonly string[] {
  const { name, node, facts } = member;
  const found = catalog.get(facts.architecture);
  if (found?.build === facts.build) return [];
  // An upgraded leader reports an older manager as unreachable, because that manager cannot read the log.
  const isLeftBehind =
    node.Status.State === "ready" && found !== undefined && isOlderMinor(facts.version, found.version);
  const healthProblem = isLeftBehind ? undefined : describeHealthProblem(node);
  const isInterrupted = facts.isBusy || facts.build === "" || member.status?.Node.State === "locked";
  return [
    ...checkInstallation(member, catalog),
    ...prefixProblemsWithHostName(name, [
      found === undefined && facts.build !== "" && describeMissingPackage(facts.architecture),
      found !== undefined &&
        facts.version !== "" &&
        !areVersionsCompatible(facts.version, found.version) &&
        `version ${facts.version} cannot be upgraded directly to ${found.version}. Upgrade by one minor version at a time`,
      healthProblem !== undefined &&
        !isInterrupted &&
        `the node is ${healthProblem}. Recover it, or pass --skip ${name}`,
    ]),
  ];
}

/**
 * Checks that the last upgrade included this node. If that upgrade skipped the node, the node's saved rollback package
 * comes from an earlier upgrade and is too old.
 */
function checkIncludedInLastUpgrade({ name, facts }: Member, members: readonly Member[]): readonly string[] {
  const wasSkippedByLastUpgrade =
    facts.build !== "" && members.some((other) => other.facts.previousBuild === facts.build);
  return prefixProblemsWithHostName(name, [
    wasSkippedByLastUpgrade &&
      facts.previousBuild !== "" &&
      `the node already runs the build that the other nodes would roll back to, so rolling it back would replace that build with ${shortenBuild(facts.previousBuild)}. Pass --skip ${name}`,
  ]);
}

export function checkRollback({ facts }: Machine): readonly string[] {
  const name = facts.hostname;
  return prefixProblemsWithHostName(name, [
    facts.previousBuild === "" &&
      `the host has no previous package, because \`skein machine upgrade\` has not upgraded it or the stored package is damaged. Pass --skip ${name}, or replace --rollback with --version or --package to install the older version`,
  ]);
}
