import { stateFormat } from "../../../model/cluster/cluster.ts";
import type { Command, CommandResult, SeedCommand } from "../../../model/cluster/command.ts";
import { newMeta } from "../../../model/cluster/meta.ts";
import type { NetworkSpec } from "../../../model/network/network.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import type { NetworkId } from "../../../model/shared/id.ts";
import { chooseMeshPool } from "../../../overlay-net/ipam/node-index.ts";
import { allocateSubnet, chooseGateway, type SubnetRequest } from "../../../overlay-net/ipam/subnet.ts";
import { ingressVni } from "../../../overlay-net/ipam/vni.ts";
import type { Draft } from "../../store/draft.ts";
import { done, getCluster, requireCurrentVersion } from "../check.ts";
import type { Context } from "../context.ts";
import { updateEncryption } from "../network/encryption.ts";
import { applyRootChange } from "./ca-rotation.ts";
import { withoutRevokedTokens } from "./join-token.ts";
import { getLatestCertificateExpiry, joinNode, setManager } from "./node.ts";
import { keepOmittedSettings } from "./settings.ts";
import { getUpdatedUnlockKeys } from "./unlock-keys.ts";

/**
 * Runs the first command of a new cluster, which creates the cluster object, the default networks and the first node.
 */
export function seedCluster(draft: Draft, command: SeedCommand, context: Context): CommandResult {
  if (draft.cluster() !== undefined) throw new SkeinError("ALREADY_IN_SWARM", {});
  const { clusterId, spec, rootCa, joinTokens, defaultAddressPool, subnetSize, dataPathPort, node } = command;
  const { unlockKey } = command;
  const meta = newMeta(context.now);
  const hostNetworks = node.description?.networks ?? [];
  const meshPool = chooseMeshPool(hostNetworks);
  draft.put("cluster", {
    id: clusterId,
    meta,
    format: stateFormat,
    spec,
    rootCa,
    joinTokens,
    defaultAddressPool,
    subnetSize,
    dataPathPort,
    meshPool,
    removedNodes: [],
    ...(unlockKey !== undefined && { unlockKeys: [unlockKey], toldUnlockKey: unlockKey }),
  });
  seedIngress(draft, context, {
    pools: defaultAddressPool,
    size: subnetSize,
    taken: [meshPool],
    avoided: hostNetworks,
  });
  for (const [name, driver] of Object.entries(predefinedNetworkDrivers))
    seedPredefinedNetwork(draft, context, name, driver);
  joinNode(draft, node, context);
  setManager(draft, { kind: "setManager", nodeId: node.nodeId, manager: node.manager });
  updateEncryption(draft, context);
  return { ...done, id: node.nodeId };
}

export function updateCluster(
  draft: Draft,
  command: Command & { kind: "updateCluster" },
  context: Context,
): CommandResult {
  const cluster = getCluster(draft);
  requireCurrentVersion(draft, "cluster", cluster, command.version);
  if (command.spec.Name !== cluster.spec.Name) {
    throw new SkeinError("INVALID", { reason: "modification of cluster name is not allowed" });
  }
  const joinTokens = { ...cluster.joinTokens, ...command.newTokens };
  const isExpiryShortened = command.spec.CAConfig.NodeCertExpiry < cluster.spec.CAConfig.NodeCertExpiry;
  const olderCertificatesField = isExpiryShortened
    ? { olderCertificatesUntil: getLatestCertificateExpiry(cluster, context.now) }
    : {};
  const spec = { ...command.spec, Labels: keepOmittedSettings(command.spec.Labels, cluster.spec.Labels) };
  const { markKey } = command;
  const changed = withoutRevokedTokens(
    {
      ...(markKey !== undefined && { markKey }),
      ...cluster,
      ...olderCertificatesField,
      ...getUpdatedUnlockKeys(draft, command),
      spec,
      joinTokens,
    },
    cluster.joinTokens,
  );
  draft.put("cluster", command.root === undefined ? changed : applyRootChange(draft, changed, command.root));
  updateEncryption(draft, context);
  return done;
}

/** The networks that exist on every engine. Services can refer to these networks by name. */
const predefinedNetworkDrivers = { bridge: "bridge", host: "host", none: "null" } as const;

function seedIngress(draft: Draft, context: Context, request: SubnetRequest): void {
  const subnet = allocateSubnet(request);
  draft.put("network", {
    id: context.mint<"network">(),
    meta: newMeta(context.now),
    spec: buildNetworkSpec("ingress", "overlay", true),
    kind: "ingress",
    vni: ingressVni,
    subnet,
    gateway: chooseGateway(subnet),
    nextHost: 2,
  });
}

function seedPredefinedNetwork(draft: Draft, context: Context, name: string, driver: string): void {
  const id: NetworkId = context.mint<"network">();
  const spec = buildNetworkSpec(name, driver, false);
  draft.put("network", {
    id,
    meta: newMeta(context.now),
    spec,
    kind: "predefined",
    vni: 0,
    subnet: "",
    gateway: "",
    nextHost: 0,
  });
}

function buildNetworkSpec(name: string, driver: string, ingress: boolean): NetworkSpec {
  return {
    Name: name,
    Labels: {},
    Driver: driver,
    EnableIPv4: true,
    EnableIPv6: false,
    Internal: false,
    Attachable: false,
    Ingress: ingress,
    Options: {},
    IPAM: { Driver: "default", Config: [] },
  };
}
