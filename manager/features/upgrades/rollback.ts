import { omit } from "../../../base/collections.ts";
import type { View } from "../../../model/cluster/view.ts";
import { type Volume, volumeId } from "../../../model/cluster/volume.ts";
import { isCacheOnlyImage } from "../../../model/image/image.ts";
import { volumeAffinityLabel } from "../../../model/labels/volume-affinity.ts";
import { getHostname } from "../../../model/node/description.ts";
import { listOperations } from "../../../model/operation/operation.ts";
import { getRequestedService, isReplica } from "../../../model/release/hold.ts";
import { isScratchPath } from "../../../model/service/mount-paths.ts";
import { formatVolumeIgnoreLabel, omitIgnoredData } from "../../../model/service/outside-data.ts";
import type { Service } from "../../../model/service/service.ts";
import { isSame } from "../../../model/service/spec-equality.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import type { Task } from "../../../model/task/task.ts";
import { mayHoldLocalData, servesTasks } from "../../../model/volume/copy-state.ts";
import { listSpecMounts } from "../../../model/volume/data-mount.ts";
import { locksReplica } from "../../volume/replicas.ts";

/* Compares the state that a manager kept before an upgrade with the current state. */

/** Lists the objects of one kind as [ID, name, the part that users change]. */
type Lister = (view: View) => readonly (readonly [string, string, unknown?])[];

const listers: Readonly<Record<string, Lister>> = {
  service: (view) => listServices(view).map(({ id, spec }) => [id, spec.Name, spec]),
  secret: (view) => [...view.secrets()].map(({ id, spec }) => [id, spec.Name, spec.Labels]),
  // `skein machine` holds its lock during the upgrade, and records the nodes' SSH addresses.
  config: (view) =>
    [...view.configs()].flatMap(({ id, spec }) =>
      spec.Name === "skein-machine-lock" ? [] : [[id, spec.Name, spec.Labels] as const],
    ),
  node: (view) =>
    [...view.nodes()].map((node) => [
      node.id,
      getHostname(node),
      { ...node.spec, Labels: omit(node.spec.Labels, ["skein.ssh"]) },
    ]),
  network: (view) => [...view.networks()].map(({ id, spec }) => [id, spec.Name]),
  "access for": (view) => [...view.grants()].map(({ id, name, role, stacks }) => [id, name, { role, stacks }]),
  "backup target": (view) =>
    [...view.backupTargets()].map(({ id, url, credentials }) => [id, id, { url, credentials }]),
  "alert webhook": (view) => [...view.alerts()].map(({ id }) => [id, id]),
  image: (view) =>
    [...view.images()].flatMap((image) => (isCacheOnlyImage(image) ? [] : [[image.id, image.id] as const])),
  certificate: (view) => [...view.certificates()].map(({ id }) => [id, id]),
  cluster: (view) => [
    ["spec", "settings", view.cluster()?.spec],
    ["tokens", "join tokens", [view.cluster()?.joinTokens, view.cluster()?.derivedTokens]],
    ["oidc", "sign-in", view.cluster()?.oidc],
    ["encryption", "encryption", view.cluster()?.encryption],
    ["ingress", "proxy settings", view.ingress()?.settings],
  ],
};

export function listRollbackLosses(kept: View, current: View): readonly string[] {
  const changes = Object.entries(listers).flatMap(([kind, list]) => {
    const [before, after] = [kept, current].map((view) => new Map(list(view).map((item) => [item[0], item])));
    return [...new Map([...(after ?? []), ...(before ?? [])])].flatMap(([id, [, name, content]]) => {
      const later = after?.get(id);
      if (before?.has(id) !== true) return `${kind} ${name} was added, and is removed`;
      if (later === undefined) return `${kind} ${name} was removed, and returns`;
      return isSame(content, later[2]) ? [] : `${kind} ${name}: the changes are undone`;
    });
  });
  return [...changes, ...listServices(kept).flatMap((service) => describeReplacedTasks(service, kept, current))];
}

/** The kept state lacks the newer tasks, so the nodes remove their containers. */
function describeReplacedTasks({ id, spec }: Service, kept: View, current: View): readonly string[] {
  const hasNewer = [...current.tasksOfService(id)].some((task) => isRunning(task) && kept.task(task.id) === undefined);
  return hasNewer ? [`service ${spec.Name}: newer tasks are replaced`] : [];
}

function isRunning(task: Task | undefined): boolean {
  return task?.status.state === "running" && task.desiredState === "running";
}

export function listRollbackObstacles(kept: View, current: View): readonly string[] {
  return [
    ...listClusterObstacles(kept, current),
    ...new Set(listServices(kept).flatMap((service) => listDataObstacles(service, kept, current))),
    ...listServices(kept).flatMap((service) => listAnonymousVolumeObstacles(service, kept, current)),
  ];
}

const restoreHint = "Restore the cluster backup from before the upgrade instead";

/** The nodes keep their certificates, keys and Raft IDs, which the kept state must still accept. */
function listClusterObstacles(kept: View, current: View): readonly string[] {
  const [before, after] = [kept.cluster(), current.cluster()];
  const changes = [
    before?.rootCa.certificate !== (after?.nextRoot ?? after?.rootCa)?.certificate && "the root CA was rotated",
    !isSame(before?.unlockKeys?.[0], after?.unlockKeys?.[0]) && "the unlock key has changed",
    !isSame(before?.generation, after?.generation) && "the cluster was recovered",
  ].flatMap((change) => (change ? `${change} after the upgrade. ${restoreHint}` : []));
  const nodes = [...current.nodes()].flatMap((node) => {
    const [name, earlier] = [getHostname(node), kept.node(node.id)];
    if (earlier === undefined) return `node ${name} joined after the upgrade. Remove it first`;
    if (node.manager === undefined || node.manager.raftId === earlier.manager?.raftId) return [];
    return `${name} became a manager after the upgrade. Demote it first`;
  });
  const voters = [...kept.nodes()].filter(({ manager }) => manager !== undefined && manager.isNonVoter !== true);
  const remaining = voters.filter(({ id, manager }) => current.node(id)?.manager?.raftId === manager?.raftId);
  const quorum =
    remaining.length * 2 > voters.length ? [] : [`too few of the earlier managers remain for a quorum. ${restoreHint}`];
  // The previous version cannot take over the tunnels of networks that were created without encryption.
  const encryption =
    after?.encryption?.phase === undefined
      ? []
      : [
          "the cluster has encrypted its networks since the upgrade, which the previous version cannot continue. Return to plaintext first, with `skein swarm update --encrypt=false`",
        ];
  return [...changes, ...nodes, ...quorum, ...encryption];
}

/** The kept state starts each replica where it was, with the mounts that it had. Its data must still be there. */
function listDataObstacles(service: Service, kept: View, current: View): readonly string[] {
  const { Name: name, Labels, TaskTemplate } = getRequestedService(service).spec;
  const later = current.service(service.id) ?? current.serviceByName(name);
  const findSwitch = (view: View, row: Service | undefined) =>
    row && listOperations(view, row).find(({ kind }) => kind === "move" || kind === "restore");
  const [unfinished, running] = [findSwitch(kept, service), findSwitch(current, later)];
  if (unfinished)
    return [`service ${name} would repeat ${unfinished.name}, which was running during the upgrade. ${restoreHint}`];
  if (running) return [`service ${name}: ${running.name} is running. Wait until it has finished`];

  const mounts = listSpecMounts(TaskTemplate, Labels).filter(({ target }) => !isScratchPath(target));
  const laterMounts = later === undefined ? [] : listSpecMounts(getRequestedService(later).spec.TaskTemplate);
  const outdated = `service ${name} would start on outdated data`;
  const remounted = mounts.flatMap(({ name: source, target }) => {
    const other = laterMounts.find((mount) => mount.target === target && mount.name !== source);
    return other === undefined
      ? []
      : `${outdated}: its data at ${target} is in ${other.name} instead of ${source}. Copy the data back, and mount ${source} again`;
  });
  if (Labels[volumeAffinityLabel] === "off") return remounted;

  const getName = (id: NodeId): string => getHostname(kept.node(id) ?? current.node(id) ?? {});
  const fix = later === undefined ? "Deploy the service again, and move it back" : "Move it back first";
  const describeMove = (from: NodeId, to: string): string =>
    `${outdated} on ${getName(from)}: the data is on ${to}. ${fix}, with \`skein service move ${name} --to ${getName(from)}\``;
  const replacedCopies = mounts.flatMap(({ name: source }) =>
    [...kept.volumesNamed(source)].filter(isInService).flatMap(({ id, nodeId }) => {
      const copy = current.volume(id);
      if (copy !== undefined && servesTasks(copy)) return [];
      const successor = [...current.volumesNamed(source)].find((other) => other.id !== id && isInService(other));
      // A copy that was only deleted cannot be mistaken for the current data.
      return copy === undefined && successor === undefined
        ? []
        : describeMove(nodeId, successor?.hostname ?? "another node");
    }),
  );
  const laterNodes = getReplicaNodes(current, later);
  const movedReplicas = [...getReplicaNodes(kept, service)].flatMap(([slot, from]) => {
    const to = laterNodes.get(slot) ?? from;
    const isLocal = mounts.some(({ name: source }) => current.volume(volumeId(to, source))?.content !== "remote");
    return to !== from && isLocal ? describeMove(from, getName(to)) : [];
  });
  return [...remounted, ...replacedCopies, ...movedReplicas];
}

function isInService(copy: Volume): boolean {
  return mayHoldLocalData(copy) && servesTasks(copy);
}

/** The previous version gives every container new anonymous volumes, so only a task that still runs keeps its files. */
function listAnonymousVolumeObstacles({ id, spec: earlier }: Service, kept: View, current: View): readonly string[] {
  const row = current.service(id) ?? current.serviceByName(earlier.Name);
  if (row === undefined || row.removedAt !== undefined) return [];
  const service = getRequestedService(row);
  const { Name: name, TaskTemplate } = service.spec;
  return [...current.replicasOf(row.id)].flatMap(({ slot, nodeId, mounts, released }) => {
    const tasks = [...kept.tasksOfService(id)].filter((task) => task.slot === slot && isReplica(task));
    if (tasks.some((task) => isRunning(current.task(task.id))) || !tasks.some(isRunning)) return [];
    const lost = [...mounts, ...released]
      .filter((mount) => mount.kind === "anonymous" && locksReplica(current, service, mount, nodeId))
      .map((mount) => ({ ...mount, path: mount.target }));
    const [label, host] = [formatVolumeIgnoreLabel(lost, service.spec), getHostname(current.node(nodeId) ?? {})];
    return omitIgnoredData(lost, service.spec).map((mount) => {
      const source = (listSpecMounts(TaskTemplate).find(({ target }) => target === mount.target) ?? mount).name;
      return `replica ${name}.${slot} would start with an empty anonymous volume at ${mount.target}: its data is in ${source} on ${host}. Save the files, and accept the empty volume with \`skein service update --label-add ${label} ${name}\``;
    });
  });
}

function getReplicaNodes(view: View, service: Service | undefined): ReadonlyMap<number, NodeId> {
  const replicas = service === undefined ? [] : [...view.replicasOf(service.id)];
  return new Map(replicas.map(({ slot, nodeId }) => [slot, nodeId]));
}

function listServices(view: View): readonly Service[] {
  return [...view.services()].filter(({ removedAt, attachedTo }) => (removedAt ?? attachedTo) === undefined);
}
