import { CliError } from "../../client/error.ts";
import type { Node, Swarm } from "../../model/api/responses.ts";
import { isOlderMinor } from "../../model/shared/supported-versions.ts";
import { findNoVoteProblem } from "../../model/shared/voter-label.ts";
import {
  chooseAddresses,
  controlPort,
  type Destination,
  isPublicAddress,
  parseDestination,
  type Subnet,
} from "./addresses.ts";
import { areVersionsCompatible, checkHostnames, checkInstallation, checkNewNode, throwIfProblems } from "./checks.ts";
import { getNodeName, isManager, isReachable, listNodes } from "./cluster.ts";
import { inspectHosts, type Machine } from "./facts.ts";
import type { Host } from "./host.ts";
import { createNodeApi, type NodeApi } from "./node-api.ts";
import { describePackage, type PackageCatalog } from "./package.ts";
import { type PackageSource, resolvePackages } from "./package-source.ts";
import { describeEvenManagerCount, hasNoVoteLabel } from "./quorum.ts";
import type { RebuildRequest } from "./rebuild.ts";
import { readRebuildStatus } from "./rebuild-data.ts";
import { getCliMessage } from "./session.ts";

export interface JoinRequest {
  readonly hosts: readonly Host[];
  /** The number of managers. The first hosts in the list become the managers. */
  readonly managerCount: number;
  /** Whether the last of these managers has no vote. It must be the cluster's second manager. */
  readonly noVote?: boolean;
  /**
   * The cluster to join. If undefined, a new cluster is created on the first host, unless an earlier run has already
   * created one there.
   */
  readonly cluster: NodeApi | undefined;
  readonly packages: PackageSource;
  readonly subnet: Subnet | undefined;
  /** Whether to encrypt cluster traffic. By default, the managers decide. */
  readonly encrypt: boolean | undefined;
  /** Set if the cluster is restored from a backup target. */
  readonly rebuild?: RebuildRequest | undefined;
  /** Problems that the caller has already found. They are reported together with the problems found on the hosts. */
  readonly problems: readonly string[];
}

export interface JoinStep {
  readonly machine: Machine;
  readonly role: "manager" | "worker";
  readonly noVote: boolean;
  readonly address: string;
  /** Set if the host has already joined. */
  readonly node: Node | undefined;
}

export interface JoinPlan {
  readonly steps: readonly JoinStep[];
  /** Undefined if the first step creates the cluster. */
  readonly cluster: NodeApi | undefined;
  readonly catalog: PackageCatalog;
  /** The encryption setting to store in the cluster. */
  readonly encrypt: boolean | undefined;
  readonly needsWireguard: boolean;
  readonly notes: readonly string[];
  readonly rebuild: RebuildRequest | undefined;
}

/** Checks all hosts without changing anything. Throws a single error that lists every problem. */
export async function planJoin(request: JoinRequest): Promise<JoinPlan> {
  const { hosts, subnet, rebuild } = request;
  const { machines, problems: loginProblems } = await inspectHosts(hosts);
  const problems = [...request.problems, ...loginProblems];
  const first = machines.find(({ host }) => host === hosts[0]);
  const hasCreatedCluster = first !== undefined && first.status?.Node.Role === "manager";
  const cluster = request.cluster ?? (hasCreatedCluster ? createNodeApi(first.host) : undefined);
  const state = cluster === undefined ? undefined : await readCluster(cluster, rebuild).catch(getCliMessage);
  if (typeof state === "string") problems.push(`failed to read the cluster's state: ${state}`);
  const { nodes = [], swarm } = (typeof state === "string" ? undefined : state) ?? {};
  // If the first manager is unavailable, it is impossible to check the cluster membership and addresses of the other
  // hosts.
  const isClusterKnown = swarm !== undefined || (cluster === undefined && first !== undefined);

  const findNode = ({ facts }: Machine): Node | undefined => nodes.find(({ ID }) => ID === facts.nodeId);
  const isNewManager = ({ host }: Machine): boolean => hosts.indexOf(host) < request.managerCount;
  const newMachines = machines.filter(({ facts }) => facts.nodeId === "");
  // Without the cluster's state, the version to install is unknown.
  if (request.cluster !== undefined && swarm === undefined) throwIfProblems(problems);
  const clusterVersion = request.cluster === undefined ? undefined : getClusterVersion(nodes);
  const catalog = await resolvePackages(request.packages, { machines: newMachines, clusterVersion }, problems);
  const dataPort = swarm?.DataPathPort ?? 4789;
  for (const machine of machines) {
    if (newMachines.includes(machine)) {
      const ports = [...(isNewManager(machine) ? [`${controlPort}/tcp`] : []), `${dataPort}/udp`];
      problems.push(...checkInstallation(machine, catalog), ...checkNewNode(machine, ports));
      problems.push(...checkVersion(machine, catalog, nodes));
    } else if (isClusterKnown && findNode(machine) === undefined) {
      problems.push(
        `${machine.host.name}: the host is already a node of a Skein cluster. If that cluster no longer needs it, run \`skein swarm leave --force\` on the host first`,
      );
    }
  }
  problems.push(...checkHostnames(newMachines, nodes.map(getNodeName)));
  const nonVoter =
    request.noVote === true ? machines.find(({ host }) => host === hosts[request.managerCount - 1]) : undefined;
  if (nonVoter !== undefined) {
    const others = nodes.filter((node) => node.Spec.Role === "manager" && node !== findNode(nonVoter));
    const newManagers = newMachines.filter((machine) => machine !== nonVoter && isNewManager(machine));
    const problem = findNoVoteProblem(Math.max(others.length + newManagers.length, request.managerCount - 1));
    if (problem !== undefined) problems.push(problem);
  }

  const canProbe = isClusterKnown && (cluster !== undefined || newMachines[0] === first);
  const { addresses, problems: addressProblems } = await chooseAddresses({
    machines: canProbe ? newMachines : [],
    newManagers: new Set(newMachines.filter(isNewManager)),
    managers: listManagerAddresses(nodes),
    subnet,
    dataPort,
  });
  const publicAddress = [...addresses.values()].find(isPublicAddress);
  const storedSetting = swarm?.Spec.Labels?.["skein.encrypt"];
  const hasPublicNode = nodes.some(({ Status }) => Status.Addr !== "" && isPublicAddress(Status.Addr));
  // Adding a host never turns encryption off for the existing nodes.
  const mayBeEncrypted = storedSetting === undefined ? hasPublicNode && nodes.length > 1 : storedSetting === "true";
  const encrypt = request.encrypt === false && mayBeEncrypted ? undefined : request.encrypt;
  const setting = encrypt?.toString() ?? storedSetting;
  const needsWireguard = setting === undefined ? hasPublicNode || publicAddress !== undefined : setting === "true";
  if (needsWireguard && !mayBeEncrypted && swarm !== undefined && isOlderMinor(getClusterVersion(nodes)))
    problems.push(
      "the cluster's version cannot encrypt its existing networks. Run `skein machine upgrade` first, or pass --encrypt=false",
    );
  throwIfProblems([...problems, ...addressProblems]);

  const steps = machines.map((machine): JoinStep => {
    const node = findNode(machine);
    const role = isNewManager(machine) || node?.Spec.Role === "manager" ? "manager" : "worker";
    return {
      machine,
      role,
      noVote: machine === nonVoter,
      node,
      address: addresses.get(machine) ?? node?.Status.Addr ?? "",
    };
  });
  const addedManagers = steps.filter(
    ({ role, node }) => role === "manager" && (node === undefined || !isManager(node)),
  );
  const managerCount = nodes.filter(isManager).length + addedManagers.length;
  const isPairWithWorker = nodes.length + newMachines.length === 2 && managerCount === 1;
  const notes = [
    isPairWithWorker
      ? "With two servers, --no-vote is recommended. The second server then has a copy of the cluster state, so it can take over without a backup. You can also run this command again later with that flag."
      : undefined,
    publicAddress === undefined
      ? undefined
      : needsWireguard
        ? "The nodes use public addresses, so their traffic is encrypted with WireGuard."
        : `Warning: the nodes use public addresses without encryption. Allow ${dataPort}/udp only between the nodes.`,
    addedManagers.length === 0
      ? undefined
      : describeEvenManagerCount(managerCount, nonVoter !== undefined || nodes.some(hasNoVoteLabel)),
  ];
  return {
    steps,
    cluster,
    catalog,
    encrypt,
    needsWireguard,
    rebuild,
    notes: notes.filter((note) => note !== undefined),
  };
}

/** Formats the plan as table rows with tab-separated columns. */
export function formatJoinPlan({ steps, cluster, catalog, rebuild }: JoinPlan): readonly string[] {
  const rows = steps.map(({ machine: { host, facts }, role, noVote, address, node }, index) => {
    const found = catalog.get(facts.architecture);
    const actions =
      node === undefined
        ? [
            facts.engineVersion === "" && "install Docker Engine",
            found !== undefined && found.build !== facts.build && `install ${describePackage(found)}`,
            cluster === undefined && index === 0 ? `${rebuild ? "restore" : "create"} the cluster` : "join",
          ]
        : [
            node.Spec.Role !== role
              ? "promote"
              : noVote && !hasNoVoteLabel(node)
                ? "remove the vote"
                : "none (already a node)",
          ];
    return [
      host.name,
      facts.hostname,
      noVote ? "manager (no vote)" : role,
      address,
      actions.filter((action) => action !== false).join(", "),
    ].join("\t");
  });
  return ["HOST\tHOSTNAME\tROLE\tADDRESS\tACTIONS", ...rows];
}

export function listManagerAddresses(nodes: readonly Node[]): readonly Destination[] {
  return nodes.filter(isReachable).map((node) => parseDestination(node.ManagerStatus?.Addr ?? ""));
}

/** A rebuild replaces the lost nodes, so their hostnames and addresses are free. */
async function readCluster(
  api: NodeApi,
  rebuild: RebuildRequest | undefined,
): Promise<{ readonly nodes: readonly Node[]; readonly swarm: Swarm }> {
  const { InProgress = true, PreviousNodes = [] } = rebuild ? await readRebuildStatus(api) : {};
  if (!InProgress) throw new CliError("the first host already has a cluster, which --restore never replaces");
  const nodes = (await listNodes(api)).filter(
    ({ ID, Status }) => !PreviousNodes.includes(ID) || Status.State === "ready",
  );
  return { nodes, swarm: await api.get<Swarm>("/swarm") };
}

/** Returns the leader's version, because the nodes can have two versions during an upgrade. */
function getClusterVersion(nodes: readonly Node[]): string {
  const leader = nodes.find(({ ManagerStatus }) => ManagerStatus?.Leader === true);
  return leader?.Description.Engine?.Labels?.["skein.version"] ?? "";
}

function checkVersion({ host, facts }: Machine, catalog: PackageCatalog, nodes: readonly Node[]): readonly string[] {
  const version = catalog.get(facts.architecture)?.version ?? facts.version;
  const versions = nodes.flatMap((node) => node.Description.Engine?.Labels?.["skein.version"] ?? []);
  const other = versions.find((candidate) => !areVersionsCompatible(candidate, version));
  if (version === "" || other === undefined) return [];
  return [
    `${host.name}: version ${version} cannot join a cluster that runs ${other}. Pass the cluster's package with --package`,
  ];
}
