import { ignoreNotFound } from "../../client/api/api.ts";
import { CliError } from "../../client/error.ts";
import { isCurrentCopy } from "../../client/volume.ts";
import type { Info, Network, SecretOrConfig, Service, Swarm } from "../../model/api/responses.ts";
import { takeoverLabel } from "../../model/labels/takeover.ts";
import { requestsEncryption } from "../../model/network/encryption.ts";
import type { ServiceSpec } from "../../model/service/spec.ts";
import { overlaps } from "../../model/shared/ipv4.ts";
import { describeHealthProblem, getNodeName, listNodes, sshLabel, updateNode } from "../machine/cluster.ts";
import { createNodeApi } from "../machine/node-api.ts";
import { getCliMessage, waitUntil } from "../machine/session.ts";
import { type Plan, ports } from "./plan.ts";
import { readSecrets } from "./secrets.ts";
import { getUserNetworks, listIpv4Subnets, type Snapshot } from "./snapshot.ts";
import { getPublishedPorts, toNetworkRequest, toStoppedSkeinSpec, translateSpec } from "./specs.ts";
import type { Member, Takeover } from "./takeover.ts";

/* The steps that prepare Skein while Swarm still runs the services. */

const joinTimeoutMs = 120_000;

/** Creates a Skein cluster with the Swarm's nodes, roles and labels. */
export async function createCluster(takeover: Takeover, { cluster, nodes }: Snapshot): Promise<void> {
  const { session, skein, manager, members } = takeover;
  const ids: Record<string, string> = {};
  // Managers join one at a time, because each join changes the quorum.
  for (const member of members) {
    const api = createNodeApi(member.host);
    const readInfo = async () => (await api.get<Info>("/info")).Swarm;
    const addresses = {
      ListenAddr: formatAddress(member.address.includes(":") ? "::" : "0.0.0.0"),
      AdvertiseAddr: formatAddress(member.address),
    };
    if ((await readInfo()).LocalNodeState === "inactive") {
      if (member === manager) {
        const { DefaultAddrPool, SubnetSize } = cluster;
        await api.post("/swarm/init", { ...addresses, DataPathPort: ports.dataPath, DefaultAddrPool, SubnetSize });
      } else {
        const { JoinTokens } = await skein.get<Swarm>("/swarm");
        const JoinToken = member.isManager ? JoinTokens.Manager : JoinTokens.Worker;
        await api.post("/swarm/join", { ...addresses, RemoteAddrs: [formatAddress(manager.address)], JoinToken });
      }
    }
    await waitUntil(session, `${member.hostname} to join`, joinTimeoutMs, async () => {
      ids[member.id] = (await readInfo()).NodeID;
      return ids[member.id] === "" ? "the node has no ID yet" : undefined;
    });
    const spec = nodes.find(({ ID }) => ID === member.id)?.Spec;
    const Labels = { ...spec?.Labels, [sshLabel]: member.host.name };
    // Pause the node, because Skein must not start any task while Swarm is still running the services.
    const Availability = spec?.Availability === "drain" ? "drain" : "pause";
    await updateNode(skein, ids[member.id] ?? "", (current) => ({ ...current, ...spec, Labels, Availability }));
  }
  await waitUntil(session, "the nodes", joinTimeoutMs, async () => {
    // Skein may still list a node that has left the Swarm since an earlier attempt.
    const joined = (await listNodes(skein)).filter(({ ID }) => Object.values(ids).includes(ID));
    const node = joined.find((node) => describeHealthProblem(node) !== undefined);
    return node && `${getNodeName(node)} is ${describeHealthProblem(node)}`;
  });
  await takeover.save({ ids: { ...takeover.state.ids, ...ids } });
}

function formatAddress(address: Member["address"]): string {
  return `${address.includes(":") ? `[${address}]` : address}:${ports.cluster}`;
}

/**
 * Throws if the nodes cannot reach each other on Skein's ports. Without this check, a firewall could cause an outage
 * later in the takeover.
 */
export async function checkNetwork({ skein, members, state }: Takeover): Promise<void> {
  const Nodes = members.flatMap(({ id }) => state.ids[id] ?? []);
  const { Findings } = await skein.post("/skein/v1/doctor", { Nodes });
  const errors = Findings.filter(
    ({ Severity, To }) => Severity === "error" && members.some(({ hostname }) => hostname === To),
  );
  const lines = errors.map(({ Node, To, Cause, Remedy }) => `${Node} → ${To}: ${Cause}; ${Remedy}`);
  if (lines.length > 0) throw new CliError(`the nodes cannot reach each other:\n${lines.join("\n")}`);
}

export type ServiceCreator = (spec: ServiceSpec) => Promise<unknown>;

/**
 * Copies networks, secrets, configs and services to Skein, replacing any that were copied earlier. The services are
 * created in the stopped state.
 */
export async function importObjects(
  takeover: Takeover,
  snapshot: Snapshot,
  plan: Plan,
  create: ServiceCreator,
): Promise<void> {
  const { skein, session } = takeover;
  const ids = { ...takeover.state.ids };
  const contents = await readSecrets(takeover, snapshot.secrets);
  const names = new Set(plan.services.map(({ spec }) => spec.Name));
  for (const { ID, Spec } of await skein.get<readonly Service[]>("/services")) {
    const isRemoved = !names.has(Spec.Name) && takeover.state.services.some(({ spec }) => spec.Name === Spec.Name);
    if (names.has(Spec.Name) || isRemoved) await skein.delete(`/services/${ID}`);
    if (isRemoved) session.log(`Removed service ${Spec.Name} from Skein, because it was removed from Swarm`);
  }

  const networks = await skein.get<readonly Network[]>("/networks");
  // The predefined networks have the same names in Skein.
  for (const { Id, Name } of snapshot.networks) ids[Id] = Name;
  const ingress = networks.find(({ Ingress }) => Ingress);
  const keepsIngress = ingress !== undefined && canKeepIngressNetwork(ingress, snapshot);
  if (ingress !== undefined && !keepsIngress)
    await withErrorPrefix("the ingress network", () => skein.delete(`/networks/${ingress.Id}`));
  for (const network of getUserNetworks(snapshot)) {
    const old = networks.find(({ Name }) => Name === network.Name);
    ids[network.Id] = await withErrorPrefix(`network ${network.Name}`, async () => {
      if (old?.Labels[takeoverLabel] === network.Id) return old.Id;
      if (old !== undefined) await skein.delete(`/networks/${old.Id}`);
      return (await skein.post<{ Id: string }>("/networks/create", toNetworkRequest(network))).Id;
    });
  }
  if (!keepsIngress) {
    // The request specifies no subnet, so Skein chooses one that does not overlap the imported networks.
    const Options = hasEncryptedIngress(snapshot.networks) ? { encrypted: "" } : {};
    const Name = snapshot.networks.find(({ Ingress }) => Ingress)?.Name ?? "ingress";
    const request = { Name, Driver: "overlay", Ingress: true, Options };
    await withErrorPrefix("the ingress network", () => skein.post("/networks/create", request));
  }

  const secrets = snapshot.secrets.map((secret, index) => ({
    ...secret,
    Spec: { ...secret.Spec, Data: contents[index] },
  }));
  for (const [kind, objects] of [
    ["secret", secrets],
    ["config", snapshot.configs],
  ] as const) {
    const existing = await skein.get<readonly SecretOrConfig[]>(`/${kind}s`);
    for (const { ID, Spec } of objects) {
      const old = existing.find((other) => other.Spec.Name === Spec.Name);
      ids[ID] = await withErrorPrefix(`${kind} ${Spec.Name}`, async () => {
        if (old !== undefined) await ignoreNotFound(skein.delete(`/${kind}s/${old.ID}`));
        return (await skein.post<{ ID: string }>(`/${kind}s/create`, Spec)).ID;
      });
    }
  }

  const swarmPorts = getPublishedPorts(plan.services);
  for (const { spec } of plan.services)
    await withErrorPrefix(`service ${spec.Name}`, () =>
      create(toStoppedSkeinSpec(translateSpec(spec, ids), swarmPorts)),
    );
  await takeover.save({ ids });
  session.log(
    `Imported ${plan.services.length} services, ${secrets.length} secrets and ${snapshot.configs.length} configs`,
  );
}

/**
 * Makes Skein ignore unused volume copies. Swarm leaves a copy of a volume on every node where a task has run, and
 * Skein must use only the copies that are currently mounted.
 */
export async function abandonUnusedCopies({ skein, state, session }: Takeover, { volumes }: Plan): Promise<void> {
  const all = await skein.get("/skein/v1/volumes?size=false");
  for (const [name, nodes] of volumes) {
    const mountingNodeIds = [...nodes].map((id) => state.ids[id]);
    const copies = all.filter(({ Name, Content }) => Name === name && Content !== "remote");
    const unusedCopies = copies.filter((copy) => !mountingNodeIds.includes(copy.NodeID) && isCurrentCopy(copy));
    const path = `/skein/v1/volumes/${encodeURIComponent(name)}` as const;
    const isUsedCopyAbandoned = copies.some((copy) => mountingNodeIds.includes(copy.NodeID) && !isCurrentCopy(copy));
    if (mountingNodeIds.length === 1 && isUsedCopyAbandoned)
      await skein.post(`${path}/use?node=${mountingNodeIds[0]}&empty=true`);
    else for (const { NodeID } of unusedCopies) await skein.post(`${path}/forget?node=${NodeID}&accept=*`);
    for (const { Hostname } of unusedCopies)
      session.log(`Volume ${name}: Skein ignores the unused copy on ${Hostname}`);
  }
}

/**
 * Whether Skein's ingress network can be kept. By default, that network uses the first subnet of the address pool. One
 * of the Swarm's networks may already use this subnet if the Swarm has an older or a custom ingress network.
 */
function canKeepIngressNetwork(ingress: Network, snapshot: Snapshot): boolean {
  const importedSubnets = getUserNetworks(snapshot).flatMap(listIpv4Subnets);
  const hasOverlap = listIpv4Subnets(ingress).some((own) => importedSubnets.some((other) => overlaps(own, other)));
  return !hasOverlap && (hasEncryptedIngress([ingress]) || !hasEncryptedIngress(snapshot.networks));
}

function hasEncryptedIngress(networks: readonly Network[]): boolean {
  return networks.some(({ Ingress, Options }) => Ingress && requestsEncryption(Options ?? {}));
}

async function withErrorPrefix<Result>(subject: string, work: () => Promise<Result>): Promise<Result> {
  try {
    return await work();
  } catch (error) {
    throw new CliError(`failed to import ${subject}: ${getCliMessage(error)}`);
  }
}
