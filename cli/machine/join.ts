import { CliError } from "../../client/error.ts";
import type { Node, Swarm } from "../../model/api/responses.ts";
import { checklistChecks, type Finding } from "../../model/network/doctor.ts";
import { voterLabel } from "../../model/shared/voter-label.ts";
import { emptySwarmSpec } from "../swarm/spec-flags.ts";
import { controlPort, formatDestination } from "./addresses.ts";
import {
  addLabels,
  describeHealthProblem,
  getNodeName,
  isManager,
  isReachable,
  isVoter,
  listNodes,
  sshLabel,
  updateNode,
} from "./cluster.ts";
import { readStatus } from "./facts.ts";
import { installSkein } from "./install.ts";
import { type JoinPlan, type JoinStep, listManagerAddresses } from "./join-plan.ts";
import { createNodeApi, type NodeApi } from "./node-api.ts";
import { hasNoVoteLabel } from "./quorum.ts";
import { restoreState } from "./rebuild.ts";
import { runForAllItems, type Session, waitUntil } from "./session.ts";

const startTimeoutMs = 120_000;

/** Installs and joins the hosts, and waits until they are ready. Returns the cluster's API. */
export async function applyJoin(
  session: Session,
  plan: JoinPlan,
  labels: Readonly<Record<string, string>>,
): Promise<NodeApi> {
  const { steps, catalog, encrypt, rebuild } = plan;
  // The restored settings are not known yet, and may require encryption.
  const needsWireguard = plan.needsWireguard || (rebuild !== undefined && encrypt !== false);
  await runForAllItems(
    steps.filter(({ node }) => node === undefined),
    async ({ machine }) => {
      await installSkein(machine, catalog, { encrypt: needsWireguard }, session.log);
      await waitUntil(session, `skeind on ${machine.facts.hostname}`, startTimeoutMs, async () => {
        await readStatus(machine.host);
        return undefined;
      });
    },
  );
  const cluster = plan.cluster ?? (await createCluster(session, plan));
  if ((plan.cluster ?? rebuild) !== undefined && encrypt !== undefined) await setEncryption(cluster, encrypt);
  const ids = new Set<string>();
  const join = async (step: JoinStep): Promise<void> => {
    const id = await joinHost(session, cluster, step);
    ids.add(id);
    await addLabels(cluster, id, {
      ...labels,
      ...(step.noVote && { [voterLabel]: "false" }),
      [sshLabel]: step.machine.host.name,
    });
    if (step.role === "manager") await updateNode(cluster, id, (spec) => ({ ...spec, Role: "manager" }));
  };
  // Join the managers one at a time, because Raft adds only one member at a time.
  for (const step of steps.filter(({ role }) => role === "manager")) await join(step);
  await runForAllItems(
    steps.filter(({ role }) => role === "worker"),
    join,
  );
  await waitUntil(session, "the nodes to be ready", startTimeoutMs, async () => {
    const nodes = await listNodes(cluster);
    const unhealthyNode = nodes.find((node) => ids.has(node.ID) && describeHealthProblem(node) !== undefined);
    if (unhealthyNode !== undefined) return `${getNodeName(unhealthyNode)} is ${describeHealthProblem(unhealthyNode)}`;
    const votes = steps.some(({ role }) => role === "manager") ? describePendingVotes(nodes) : undefined;
    if (votes === undefined) return undefined;
    // After a failed join, a closed port withholds the vote. The count is still true if the cause cannot be read.
    const encryption = await cluster.get("/skein/v1/encryption").catch(() => undefined);
    return [votes, ...(encryption?.WaitingFor ?? [])].join(": ");
  });
  return cluster;
}

/** The leader changes the votes after a manager has joined. It cannot do so while a manager is unreachable. */
function describePendingVotes(nodes: readonly Node[]): string | undefined {
  const managers = nodes.filter(isManager);
  const expected = managers.length === 2 && managers.some(hasNoVoteLabel) ? 1 : managers.length;
  const actual = managers.filter(isVoter).length;
  return actual === expected || !managers.every(isReachable)
    ? undefined
    : `${actual} managers have a vote instead of ${expected}`;
}

/** Returns the findings about the servers. A new cluster cannot have backups or alerts yet, so those are left out. */
export async function runDoctor(cluster: NodeApi, nodeIds: readonly string[] = []): Promise<readonly Finding[]> {
  const { Findings } = await cluster.post("/skein/v1/doctor", { Nodes: nodeIds });
  return Findings.filter(({ Check }) => !checklistChecks.some((name) => name === Check));
}

async function createCluster(session: Session, { steps: [first], encrypt, rebuild }: JoinPlan): Promise<NodeApi> {
  if (first === undefined) throw new CliError("specify at least one host");
  const api = createNodeApi(first.machine.host);
  if (rebuild !== undefined) return await restoreState(session, api, rebuild, getAddressFields(first)).then(() => api);
  const Spec = { ...emptySwarmSpec, Labels: encrypt === undefined ? null : { "skein.encrypt": `${encrypt}` } };
  await api.post("/swarm/init", { ...getAddressFields(first), Spec });
  session.log(`${first.machine.facts.hostname}: created the cluster`);
  return api;
}

async function setEncryption(cluster: NodeApi, encrypt: boolean): Promise<void> {
  const { Spec, Version } = await cluster.get<Swarm>("/swarm");
  const Labels = { ...Spec.Labels, "skein.encrypt": `${encrypt}` };
  await cluster.post(`/swarm/update?version=${Version.Index}`, { ...Spec, Labels });
}

/** Joins the host to the cluster, and returns its node ID. */
async function joinHost(session: Session, cluster: NodeApi, step: JoinStep): Promise<string> {
  const { host, facts } = step.machine;
  if (step.node !== undefined) return step.node.ID;
  const { Node: before } = await readStatus(host);
  if (before.NodeID !== "") return before.NodeID;
  const { JoinTokens } = await cluster.get<Swarm>("/swarm");
  const RemoteAddrs = listManagerAddresses(await listNodes(cluster)).map(formatDestination);
  const JoinToken = step.role === "manager" ? JoinTokens.Manager : JoinTokens.Worker;
  try {
    await createNodeApi(host).post("/swarm/join", {
      ...getAddressFields(step),
      RemoteAddrs,
      JoinToken,
      ...(step.noVote && { NoVote: true }),
    });
  } catch (error) {
    throw error instanceof CliError
      ? new CliError(`${host.name}: failed to join the cluster: ${error.message}`)
      : error;
  }
  session.log(`${facts.hostname}: joined as a ${step.role}${step.noVote ? " without a vote" : ""}`);
  return (await readStatus(host)).Node.NodeID;
}

function getAddressFields({ address }: JoinStep): { readonly ListenAddr: string; readonly AdvertiseAddr: string } {
  return {
    ListenAddr: formatDestination({ address: address.includes(":") ? "::" : "0.0.0.0", port: controlPort }),
    AdvertiseAddr: formatDestination({ address, port: controlPort }),
  };
}
