import type { CommandResult } from "../../../model/cluster/command.ts";
import { newMeta } from "../../../model/cluster/meta.ts";
import { getOwner } from "../../../model/cluster/nested-stacks.ts";
import { requestsEncryption } from "../../../model/network/encryption.ts";
import { localDrivers } from "../../../model/network/local.ts";
import type { NetworkSpec } from "../../../model/network/network.ts";
import { getServingService } from "../../../model/release/hold.ts";
import type { Service } from "../../../model/service/service.ts";
import { isSame } from "../../../model/service/spec-equality.ts";
import { invalid, notImplemented, precondition, SkeinError } from "../../../model/shared/error.ts";
import type { NetworkId } from "../../../model/shared/id.ts";
import { isStoppedContainer } from "../../../model/task/standalone.ts";
import { compareStates, isDesiredAlive, type Task } from "../../../model/task/task.ts";
import { mtuOption } from "../../../overlay-net/container-networking.ts";
import { getBlocksInUse } from "../../../overlay-net/ipam/node-index.ts";
import { allocateSubnet, chooseGateway } from "../../../overlay-net/ipam/subnet.ts";
import { ingressVni, meshVni } from "../../../overlay-net/ipam/vni.ts";
import type { Draft } from "../../store/draft.ts";
import { nameKey } from "../../store/index.ts";
import { isReleasable, releaseContainer } from "../../store/stopped-containers.ts";
import { done, getCluster, requireRow } from "../check.ts";
import type { Context } from "../context.ts";
import { isSameStackObject } from "../service/stack.ts";
import { NetworkAllocations } from "./allocations.ts";
import { getMissingEncryptionWarnings, updateEncryption, withSwarmEncryption } from "./encryption.ts";
import { allocateSubnets, rejectHostNetworkOverlap, rejectRangeOutsideSubnet } from "./subnets.ts";

/**
 * Creates a network. The subnet and VNI of an overlay network are allocated immediately. An overlap is then reported as
 * an error, instead of producing a broken network.
 */
export function createNetwork(draft: Draft, requested: NetworkSpec, context: Context): CommandResult {
  const spec = withSwarmEncryption(draft, requested);
  rejectUnsupportedDrivers(spec);
  if (draft.stack(getOwner(spec.Labels))?.preview !== undefined && spec.IPAM.Config.some(({ Subnet }) => Subnet))
    throw invalid("IPAM.Config: a preview cannot have a fixed subnet, which production may need; omit the subnet");
  const [existing] = draft.find("network", "name", nameKey(spec.Name));
  // A concurrent deploy may have created the same network first. With other settings, the network is a duplicate.
  if (existing !== undefined && isSameStackObject(existing.spec, spec) && isSame(existing.spec, spec))
    return { id: existing.id, warnings: [] };
  rejectDuplicate(draft, spec);
  const used = context.networkAllocations ?? new NetworkAllocations(draft);
  if (localDrivers.includes(spec.Driver)) {
    const created = createLocalNetwork(draft, spec, used, context);
    return { ...created, warnings: [...created.warnings, ...getMissingEncryptionWarnings(draft, spec)] };
  }
  const subnets = allocateSubnets(draft, spec, used);
  const id = context.mint<"network">();
  const freeVni = chooseVni(used, spec);
  used.addVni(freeVni);
  const vni = requestsEncryption(spec.Options) ? -freeVni : freeVni;
  const kind = spec.Ingress ? "ingress" : "overlay";
  draft.put("network", { id, meta: newMeta(context.now), spec, kind, vni, ...subnets, nextHost: 2 });
  updateEncryption(draft, context);
  return { id, warnings: getIgnoredOptionWarnings(spec) };
}

/**
 * Removes a network unless a service or an active task uses it. Tasks that are shutting down may still use the network.
 * It is therefore hidden immediately, but deleted only after those tasks have exited.
 */
export function removeNetwork(draft: Draft, id: NetworkId, context: Context): CommandResult {
  const network = requireRow(draft, "network", id);
  const name = network.spec.Name;
  if (network.kind === "predefined") throw forbiddenError(`${name} is a pre-defined network and cannot be removed`);
  if (network.kind === "ingress") rejectIngressInUse(draft);
  // As in Docker, stopped containers do not keep a network in use.
  for (const task of draft.find("task", "network", id)) {
    const owner = draft.service(task.serviceId);
    const isSafeToDelete = isReleasable(draft, task) || owner?.standalone?.bindings.length === 0;
    if (isStoppedContainer(owner, task) && isSafeToDelete) releaseContainer(draft, task);
  }
  const service = draft.find("service", "network", id).find((user) => user.removedAt === undefined);
  if (service?.attachedTo !== undefined) {
    const hostname = draft.get("node", service.attachedTo)?.description?.hostname ?? service.attachedTo;
    throw precondition(`network ${name} is in use by ${describeContainer(service, id)} on node ${hostname}`);
  }
  if (service !== undefined) throw precondition(`network ${id} is in use by service ${service.id}`);
  const task = draft.find("task", "network", id).find(usesNetwork);
  if (task !== undefined) throw precondition(`network ${id} is in use by task ${task.id}`);
  draft.put("network", { ...network, removedAt: context.now });
  updateEncryption(draft, context);
  return done;
}

/**
 * Describes the standalone container that a hidden service represents. The container's name is its first network alias.
 */
function describeContainer(service: Service, id: NetworkId): string {
  const { spec } = getServingService(service);
  const name = spec.TaskTemplate.Networks?.find(({ Target }) => Target === id)?.Aliases?.[0];
  return name === undefined ? "a container" : `container ${name}`;
}

function rejectUnsupportedDrivers(spec: NetworkSpec): void {
  const { Driver, IPAM } = spec;
  if (Driver !== "" && Driver !== "overlay" && (spec.Ingress || !localDrivers.includes(Driver))) {
    const code = spec.Ingress ? "NOT_IMPLEMENTED" : "INVALID";
    throw new SkeinError(code, { reason: `network driver ${Driver} has no cluster scope: use overlay` });
  }
  if (IPAM.Driver !== "" && IPAM.Driver !== "default") {
    throw notImplemented(`IPAM driver ${IPAM.Driver} is not supported by this version`);
  }
}

function rejectDuplicate(draft: Draft, spec: NetworkSpec): void {
  const [existing] = draft.find("network", "name", nameKey(spec.Name));
  if (existing?.kind === "predefined") {
    throw forbiddenError(`${spec.Name} is a pre-defined network and cannot be created`);
  }
  if (existing !== undefined) throw new SkeinError("NETWORK_EXISTS", { name: spec.Name });
  if (!spec.Ingress) return;
  const ingress = [...draft.networks()].find(
    (network) => network.kind === "ingress" && network.removedAt === undefined,
  );
  if (ingress !== undefined) {
    throw new SkeinError("CONFLICT", { reason: `ingress network (${ingress.id}) is already present` });
  }
}

function rejectIngressInUse(draft: Draft): void {
  const user = draft.find("service", "trait", "ingress")[0];
  if (user !== undefined) {
    throw precondition(`ingress network cannot be removed because service ${user.id} depends on it`);
  }
}

function usesNetwork(task: Task): boolean {
  return isDesiredAlive(task) && compareStates(task.status.state, "running") <= 0;
}

/**
 * Creates a node-local network. Each node implements such a network with a Docker Engine driver such as macvlan. If the
 * network has a subnet, the managers allocate its addresses. This prevents two nodes on the same physical network from
 * using the same address.
 */
function createLocalNetwork(
  draft: Draft,
  spec: NetworkSpec,
  used: NetworkAllocations,
  context: Context,
): CommandResult {
  const [{ Subnet = "", Gateway, IPRange = "" } = {}] = spec.IPAM.Config;
  const row = {
    id: context.mint<"network">(),
    meta: newMeta(context.now),
    spec,
    kind: "local",
    vni: 0,
    nextHost: 2,
  } as const;
  const hasParentInterface = spec.Driver !== "bridge" && Object.hasOwn(spec.Options, "parent");
  if (Subnet === "") {
    draft.put("network", { ...row, subnet: "", gateway: "" });
    return {
      id: row.id,
      warnings: hasParentInterface ? ["without --subnet, tasks on different nodes may get the same address"] : [],
    };
  }
  const { meshPool, subnetSize: size } = getCluster(draft);
  const meshSubnets = getBlocksInUse(meshPool, (block) => draft.has("node", "block", `${block}`));
  const subnet = allocateSubnet({
    pools: [],
    size,
    taken: meshSubnets,
    networks: used.active.ipv4,
    requested: Subnet,
  });
  if (spec.Driver === "bridge") rejectHostNetworkOverlap(draft, subnet);
  rejectRangeOutsideSubnet(subnet, IPRange);
  used.addIpv4(subnet);
  draft.put("network", { ...row, subnet, gateway: chooseGateway(subnet, Gateway) });
  const warning = `without --ip-range, tasks may get addresses in ${subnet} that other hosts already use`;
  return { id: row.id, warnings: hasParentInterface && IPRange === "" ? [warning] : [] };
}

const vniOption = "com.docker.network.driver.overlay.vxlanid_list";

/** Returns warnings about Docker Swarm options that have no effect in Skein. */
function getIgnoredOptionWarnings({ Ingress, Options }: NetworkSpec): readonly string[] {
  if (Ingress) {
    const ignoredOptions = [mtuOption, vniOption].filter((option) => Object.hasOwn(Options, option));
    return ignoredOptions.map(
      (option) => `${option} has no effect on the ingress network: the routing mesh sets this value automatically`,
    );
  }
  const hasMultipleVnis = Options[vniOption]?.includes(",") === true;
  return hasMultipleVnis
    ? ["vxlanid_list: each network uses a single VXLAN, so only the first identifier is used"]
    : [];
}

/** Returns the requested VNI, or the next free VNI. */
function chooseVni(used: NetworkAllocations, spec: NetworkSpec): number {
  const requested = spec.Options[vniOption];
  if (spec.Ingress) return ingressVni;
  if (requested === undefined || requested === "") return used.findFreeVni();
  const vni = Number.parseInt(requested, 10);
  const isValidVni = requested.split(",").every((candidate) => /^\d+$/.test(candidate)) && vni >= 1 && vni < 2 ** 24;
  if (!isValidVni)
    throw invalid(`vxlanid_list "${requested}" is not a valid VXLAN identifier from 1 to ${2 ** 24 - 1}`);
  if (vni === meshVni || vni === ingressVni || used.active.vnis.has(vni))
    throw invalid(`VXLAN identifier ${vni} is used by another network`);
  return vni;
}

function forbiddenError(reason: string): SkeinError<"FORBIDDEN"> {
  return new SkeinError("FORBIDDEN", { reason });
}
