import type { VolumeCopy, VolumeDetails } from "../../../../model/api/volume-responses.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { type Volume, type VolumeUsage, volumeId } from "../../../../model/cluster/volume.ts";
import { getNodeName } from "../../../../model/node/description.ts";
import { findNodesByHostname } from "../../../../model/node/rejoin.ts";
import { volumeUsageQuery } from "../../../../model/parse/node-queries.ts";
import { formatTaskName } from "../../../../model/service/service.ts";
import { precondition, SkeinError } from "../../../../model/shared/error.ts";
import type { NodeId } from "../../../../model/shared/id.ts";
import {
  attractsTasks,
  getOldCopy,
  getReservation,
  getRetirementTime,
  isChosenCopy,
  isDeletedCopy,
  mayBeMounted,
  mayHoldLocalData,
} from "../../../../model/volume/copy-state.ts";
import { isHostPath } from "../../../../model/volume/data-mount.ts";
import { createUserLookup, findMountingTasks, getAvailability } from "../../../volume/copies.ts";
import { describeStandbyOf, findRecoveryHint } from "../../../volume/recovery.ts";
import type { ManagerBackend, ReadBackend } from "../../backend.ts";
import { type ApiResponse, type Call, type ClusterRoute, json } from "../../call.ts";
import { formatRfc3339 } from "../../convert/meta.ts";
import { parseStrictBoolean } from "../../http/query.ts";
import { findNode } from "../../rows.ts";

/** Routes for the named volumes of all nodes. In contrast, Docker's `/volumes` lists only the volumes of one engine. */
export function clusterVolumeRoutes(): readonly ClusterRoute[] {
  return [
    { method: "GET", path: "/skein/v1/volumes", role: "view", handle: listVolumes },
    { method: "GET", path: "/skein/v1/volumes/:id", role: "view", handle: inspectVolume },
  ];
}

/** A node spends at most eight seconds measuring volume sizes. */
const usageTimeoutMs = 10_000;

/**
 * Lists the volume copies on all nodes. The `node` parameter selects a single node, and `size=true` requests the sizes
 * from the nodes.
 */
async function listVolumes(manager: ManagerBackend, { query, signal }: Call): Promise<ApiResponse> {
  const includesSize = parseStrictBoolean(query, "size");
  const all = [...manager.view().volumes()];
  const node = query.get("node") ?? "";
  const copies = node === "" ? all : filterCopiesOnCurrentNode(manager.view(), all, node);
  const usage = includesSize ? await requestUsage(manager, copies, { withContainers: false, signal }) : new Map();
  return json(200, convertCopies(manager, copies, usage));
}

async function inspectVolume(manager: ManagerBackend, { params, caller, signal }: Call): Promise<ApiResponse> {
  const name = params["id"] ?? "";
  const copies = requireCopies(manager, name);
  // Omit the containers for a caller limited to certain stacks, because containers of other stacks may also mount the
  // volume.
  const usage = await requestUsage(manager, copies, { withContainers: caller.stacks === undefined, signal });
  const details: VolumeDetails = { Name: name, Copies: convertCopies(manager, copies, usage) };
  return json(200, details);
}

type CopyReference = Pick<Volume, "name" | "nodeId">;

export function parseUseVolume(
  { params, query }: Call,
  rows: ReadBackend,
): CopyReference & { readonly allowEmpty: boolean } {
  const allowEmpty = parseStrictBoolean(query, "empty");
  return { name: params["id"] ?? "", nodeId: findNode(rows.view(), requireNode(query)).id, allowEmpty };
}

export function parseForgetVolume({ params, query }: Call, manager: ReadBackend): CopyReference {
  const name = params["id"] ?? "";
  const node = requireNode(query);
  const found = filterCopiesOnNode(manager.view(), requireCopies(manager, name), node);
  // A new host may have the same hostname as a removed host, so the hostname can match two copies of the volume. Prefer
  // the copy that is unavailable.
  const lostCopies = found.filter(
    (copy) => mayHoldLocalData(copy) && getAvailability(manager.view(), copy) !== "available",
  );
  return requireSingleCopy(manager.view(), lostCopies.length > 0 ? lostCopies : found, name, node);
}

function requireSingleCopy(view: View, [copy, other]: readonly Volume[], name: string, node: string): CopyReference {
  if (copy === undefined) {
    const standby = describeStandbyOf(view, name, ({ to }) => to.startsWith(node) || getNodeName(view, to) === node);
    if (standby !== undefined) throw precondition(`${standby}, or delete it by removing the label skein.standby`);
    throw new SkeinError("NOT_FOUND", { kind: "volume", name: `${name} on node ${node}` });
  }
  if (other !== undefined) {
    const reason = `several nodes named ${node} have volume ${name}: use a node id from "skein volume inspect ${name}"`;
    throw new SkeinError("BAD_REQUEST", { reason });
  }
  return { name, nodeId: copy.nodeId };
}

/** Unlike `parseForgetVolume`, prefers the node that has the hostname now. */
export function parseExistingCopy({ params, query }: Call, manager: ReadBackend): CopyReference {
  const [name, node] = [params["id"] ?? "", requireNode(query)];
  return requireSingleCopy(
    manager.view(),
    filterCopiesOnCurrentNode(manager.view(), requireCopies(manager, name), node),
    name,
    node,
  );
}

function requireNode(query: URLSearchParams): string {
  const node = query.get("node") ?? "";
  if (node === "") throw new SkeinError("BAD_REQUEST", { reason: "node: a hostname or node id is required" });
  return node;
}

function requireCopies(manager: ReadBackend, name: string): readonly Volume[] {
  const copies = [...manager.view().volumes()].filter((copy) => copy.name === name);
  if (copies.length === 0) throw new SkeinError("NOT_FOUND", { kind: "volume", name });
  return copies;
}

/**
 * Returns the volume copies on the given node. If the hostname belongs to a node that is in the swarm now, copies on
 * earlier nodes with the same hostname are omitted.
 */
function filterCopiesOnCurrentNode(view: View, copies: readonly Volume[], node: string): readonly Volume[] {
  const nodeIds = new Set(findNodesByHostname(view.nodes(), node).map(({ id }) => id));
  return nodeIds.size === 0
    ? filterCopiesOnNode(view, copies, node)
    : copies.filter(({ nodeId }) => nodeIds.has(nodeId));
}

/**
 * Returns the volume copies on the given node. The node may have been removed, so `node` is first compared with the
 * node ID and hostname that are stored in each copy.
 */
function filterCopiesOnNode(view: View, copies: readonly Volume[], node: string): readonly Volume[] {
  const found = copies.filter(({ nodeId, hostname }) => nodeId === node || hostname === node);
  if (found.length > 0) return found;
  const { id } = findNode(view, node);
  return copies.filter(({ nodeId }) => nodeId === id);
}

/** Returns volume usage by volume ID. Sizes change constantly, so they are requested on demand and never stored. */
async function requestUsage(
  manager: ManagerBackend,
  copies: readonly Volume[],
  { withContainers, signal }: { readonly withContainers: boolean; readonly signal: AbortSignal },
): Promise<ReadonlyMap<string, VolumeUsage>> {
  const usage = new Map<string, VolumeUsage>();
  const request = async ([nodeId, onNode]: readonly [NodeId, readonly Volume[]]): Promise<void> => {
    const body = { names: onNode.map(({ name }) => name), withContainers };
    const timeoutSignal = AbortSignal.any([signal, AbortSignal.timeout(usageTimeoutMs)]);
    const reply = await volumeUsageQuery.send(manager.queryClientOf(nodeId), body, timeoutSignal);
    for (const candidate of reply) usage.set(volumeId(nodeId, candidate.name), candidate);
  };
  const availableCopies = copies.filter((copy) => getAvailability(manager.view(), copy) === "available");
  // Failures are ignored. If a node does not respond, its volumes are listed without a size.
  await Promise.allSettled([...Map.groupBy(availableCopies, ({ nodeId }) => nodeId)].map(request));
  return usage;
}

function convertCopies(
  manager: ReadBackend,
  copies: readonly Volume[],
  usage: ReadonlyMap<string, VolumeUsage>,
): VolumeCopy[] {
  const view = manager.view();
  const findMountingServices = createUserLookup(view);
  return copies.map((copy) => {
    const { bytes, containers } = usage.get(copy.id) ?? {};
    const users = findMountingServices(copy);
    const tasks = users.length === 0 ? [] : findMountingTasks(view, copy);
    const recovery = findRecoveryHint(view, copy, users);
    const ageMs = manager.now() - (getRetirementTime(copy) ?? copy.meta.createdAt);
    const old = getOldCopy(copy);
    return {
      Name: copy.name,
      NodeID: copy.nodeId,
      Hostname: copy.hostname,
      Availability: getAvailability(view, copy),
      ...(isDeletedCopy(copy) && { Deleted: true }),
      // Clients must not treat the leftover of a move or a restore as data that a service needs.
      State: copy.isStaging === true ? "abandoned" : copy.state.kind,
      AgeSeconds: Math.max(0, Math.floor(ageMs / 1_000)),
      ...(recovery !== undefined && { Recovery: recovery }),
      Content: copy.content,
      Stale: !attractsTasks(copy) || copy.isStaging === true,
      ...(!mayBeMounted(copy) && { [getReservation(copy) === undefined ? "Superseded" : "Reserved"]: true }),
      ...(old?.expiry !== undefined &&
        old.keptFor === undefined &&
        !isHostPath(copy.name) && { ExpiresAt: formatRfc3339(old.expiry.at) }),
      Chosen: isChosenCopy(copy),
      ...(bytes !== undefined && { Size: bytes }),
      ...(copy.stack !== undefined && { Stack: copy.stack }),
      Services: users.map(({ spec }) => spec.Name).sort(),
      Tasks: tasks.map(({ id, serviceName, slot, nodeId }) => ({
        ID: id,
        Name: formatTaskName(serviceName, slot, nodeId, id),
      })),
      ...(containers !== undefined && { Containers: containers }),
    };
  });
}
